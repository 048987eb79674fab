package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/datasync"
	"clusternode/internal/encoding/safetext"
	"clusternode/slots"
)

// syncEvent is one line of sync --json.
type syncEvent struct {
	Event     string          `json:"event"`
	Message   string          `json:"message,omitempty"`
	Error     string          `json:"error,omitempty"`
	DrainMS   *int64          `json:"drain_ms,omitempty"`
	PauseEnds time.Time       `json:"pause_ends,omitzero"`
	Warnings  []string        `json:"warnings,omitempty"`
	Shards    []shardProgress `json:"shards"`
}

type shardProgress struct {
	Source string         `json:"source"`
	Slots  string         `json:"slots"`
	State  datasync.State `json:"state"`
	Keys   int64          `json:"keys_copied"`
	Total  int64          `json:"keys_total"`
	Offset int64          `json:"offset"`
	Lag    int64          `json:"lag_bytes"`
	Copies int            `json:"copies"`
}

// syncReport prints the progress and events of sync. It is safe for concurrent use.
type syncReport struct {
	out    *printer
	shards []*syncShard

	mu     sync.Mutex // guards out and what follows
	shown  time.Time
	states string // as last shown

	differences []datasync.Difference
	warnings    []string // those of the checks, and one for each difference
}

func (r *syncReport) snapshot() (all []shardProgress) {
	for _, sh := range r.shards {
		st := sh.engine.Status()
		sh.mu.Lock()
		source := sh.source.addr
		sh.mu.Unlock()
		all = append(all, shardProgress{
			Source: source, Slots: sh.slots.String(), State: st.State(), Keys: st.Keys, Total: max(sh.keys, st.Keys),
			Offset: st.Applied, Lag: sh.lag(st), Copies: st.Copies,
		})
		if st.State() == datasync.Streaming {
			all[len(all)-1].Total = st.Keys
		}
	}
	return all
}

// emit prints an event as JSON, or calls text.
func (r *syncReport) emit(e syncEvent, text func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.out.json {
		e.Shards = r.snapshot()
		r.out.record(e, "")
	} else {
		text()
	}
}

// progress prints the state of the shards if that is due. While a question is open, only changes are printed as text.
func (r *syncReport) progress(asking bool) {
	shards := r.snapshot()
	var rows [][]string
	states, every := "", showElsewhere
	for i, p := range shards {
		states += string(p.State)
		if p.State == datasync.Copying && r.out.terminal {
			every = 2 * time.Second
		}
		rows = append(rows, []string{p.Source, shortSlots(&r.shards[i].slots), string(p.State), fmt.Sprintf("%d/%d", p.Keys, p.Total), byteSize(p.Lag), strconv.Itoa(p.Copies)})
	}
	if r.out.json {
		every, asking = time.Second, false
	}
	if states == r.states && (asking || time.Since(r.shown) < every) {
		return
	}
	r.states, r.shown = states, time.Now()
	r.emit(syncEvent{Event: "progress"}, func() { r.out.table("SOURCE SLOTS STATE KEYS LAG COPIES", rows) })
}

func (r *syncReport) notice(text string) {
	text = safetext.HideCredentials(text)
	r.emit(syncEvent{Event: "notice", Message: text}, func() { r.out.warning(text) })
}

// differs reports the first key with each kind of difference, at once and again at the end.
func (r *syncReport) differs(why datasync.Difference, key []byte) {
	r.mu.Lock()
	if slices.Contains(r.differences, why) {
		r.mu.Unlock()
		return
	}
	text := fmt.Sprintf("Key %.100q and later ones may differ: %s.", key, why)
	r.differences, r.warnings = append(r.differences, why), append(r.warnings, text)
	r.mu.Unlock()
	r.notice(text)
}

// finish emits the last event of a successful run. The shards must have stopped.
func (r *syncReport) finish(e syncEvent, text func()) {
	e.Warnings = r.warnings
	r.emit(e, func() {
		for _, warning := range r.warnings {
			r.out.warning(warning)
		}
		text()
	})
}

func (r *syncReport) prompt(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.out.prompt(text)
}

func (r *syncReport) synced() {
	r.emit(syncEvent{Event: "synced"}, func() { r.out.okf("All shards are copied. Replicating writes.") })
}

func (r *syncReport) stopped(text string) {
	r.finish(syncEvent{Event: "stopped", Message: text}, func() { r.out.sayf("%s", text) })
}

func (r *syncReport) failed(err error) {
	r.emit(syncEvent{Event: "error", Error: safetext.HideCredentials(err.Error())}, func() {})
}

func (r *syncReport) cutover(target string, drain time.Duration, pauseEnds time.Time) {
	ms := drain.Milliseconds()
	r.finish(syncEvent{Event: "cutover", DrainMS: &ms, PauseEnds: pauseEnds.UTC().Truncate(time.Millisecond)}, func() {
		r.out.okf("The target has every write of the source (drained in %v).", drain.Round(time.Millisecond))
		r.out.sayf("Switch the clients to %s now. Writes on the source are paused until %s (%v from now). Later writes to it are not copied.",
			target, clockTime(pauseEnds), time.Until(pauseEnds).Truncate(time.Second))
	})
}

func clockTime(t time.Time) string { return t.Format("15:04:05 MST") }

// shortSlots names a shard by its first slot range.
func shortSlots(set *slots.Set) string {
	first, _, more := strings.Cut(set.String(), " ")
	if more {
		return first + ",..."
	}
	return first
}

func byteSize(n int64) string {
	switch {
	case n < 1<<10:
		return fmt.Sprintf("%d B", n)
	case n < 1<<20:
		return fmt.Sprintf("%.1f KiB", float64(n)/(1<<10))
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
}
