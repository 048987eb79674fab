package datasync

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/encoding/safetext"
	"clusternode/slots"
)

// Reporter connects a [Syncer] to its user.
type Reporter interface {
	// Warning reports a risk that Prepare has found.
	Warning(text string)
	// Notice reports an event during Run. It is called concurrently.
	Notice(text string)
	// Step is a Notice about something that goes as planned.
	Step(text string)
	// Progress is called after each poll, and may show [Syncer.Progress]. asking is true while AskCutover is unanswered.
	Progress(asking bool)
	// Synced says that all shards have caught up for the first time.
	Synced()
	// Outage says for how long a cutover with a comparison will probably need writes to be stopped.
	Outage(estimate time.Duration)
	// AskCutover asks whether to cut over, and does not wait for the answer. Unless sync pauses the source, the user
	// must stop the writers first.
	AskCutover(pauses bool) <-chan bool
	// OutputLost reports whether the user can no longer be told when to switch clients, which prevents the cutover.
	OutputLost() bool
}

// ShardProgress is the state of a shard, as sync --json prints it.
type ShardProgress struct {
	Name   string `json:"-"` // its first slot range
	Source string `json:"source"`
	Slots  string `json:"slots"`
	State  State  `json:"state"`
	Keys   int64  `json:"keys_copied"`
	Total  int64  `json:"keys_total"`
	Offset int64  `json:"offset"`
	Lag    int64  `json:"lag_bytes"`
	Copies int    `json:"copies"`

	Method   Method `json:"method"`
	Pending  int64  `json:"keys_pending"`
	Compared int64  `json:"keys_compared"`
}

// Progress returns the state of each shard. It is safe for concurrent use after Prepare.
func (y *Syncer) Progress() (all []ShardProgress) {
	for _, sh := range y.shards {
		st := sh.engine.Status()
		sh.mu.Lock()
		source := sh.source.addr
		sh.mu.Unlock()
		all = append(all, ShardProgress{
			Name: shortSlots(&sh.slots), Source: source, Slots: sh.slots.String(), State: st.State(), Keys: st.Keys, Total: max(sh.keys, st.Keys),
			Offset: st.Applied, Lag: sh.lag(st), Copies: st.Copies, Method: y.from.Method, Pending: st.Pending, Compared: sh.compared.Load(),
		})
		if st.State() == Streaming {
			all[len(all)-1].Total = st.Keys
		}
	}
	return all
}

// Warnings returns the warnings so far that should be repeated when sync ends.
func (y *Syncer) Warnings() []string {
	y.mu.Lock()
	defer y.mu.Unlock()
	return slices.Clone(y.warnings)
}

// warn reports a warning of Prepare, and keeps it for Warnings.
func (y *Syncer) warn(text string) {
	y.mu.Lock()
	y.warnings = append(y.warnings, safetext.HideCredentials(text))
	y.mu.Unlock()
	y.report.Warning(text)
}

// differs reports the first key with each kind of difference, and keeps it for Warnings.
func (y *Syncer) differs(why Difference, key []byte) {
	y.mu.Lock()
	if slices.Contains(y.differences, why) {
		y.mu.Unlock()
		return
	}
	text := fmt.Sprintf("Key %.100q and later ones may differ: %s.", key, why)
	y.differences, y.warnings = append(y.differences, why), append(y.warnings, text)
	y.mu.Unlock()
	y.report.Notice(text)
}

// leftOut reports the first use of each command that is not applied, and keeps it for Warnings.
func (y *Syncer) leftOut(command, why string) {
	const mostReported = 100
	use := [2]string{command, why}
	y.mu.Lock()
	if slices.Contains(y.skipped, use) || len(y.skipped) == mostReported {
		y.mu.Unlock()
		return
	}
	text := fmt.Sprintf("Sync copies keys again instead of applying %s: %s.", safetext.Line(strings.ToUpper(string(shown([]byte(command))))), why)
	y.skipped, y.warnings = append(y.skipped, use), append(y.warnings, text)
	y.mu.Unlock()
	y.report.Notice(text)
}

// shortSlots names a shard by its first slot range.
func shortSlots(set *slots.Set) string {
	first, _, more := strings.Cut(set.String(), " ")
	if more {
		return first + ",..."
	}
	return first
}
