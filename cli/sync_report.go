package cli

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/datasync"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/units"
)

// syncEvent is one line of sync --json.
type syncEvent struct {
	Event     string                   `json:"event"`
	Message   string                   `json:"message,omitempty"`
	Error     string                   `json:"error,omitempty"`
	DrainMS   *int64                   `json:"drain_ms,omitempty"`
	OutageMS  *int64                   `json:"outage_ms,omitempty"`
	PauseEnds time.Time                `json:"pause_ends,omitzero"`
	Allow     string                   `json:"allow_writes_command,omitempty"` // if the source refuses writes
	Warnings  []string                 `json:"warnings,omitempty"`
	Indexes   []string                 `json:"indexes_left_out,omitempty"`
	Shards    []datasync.ShardProgress `json:"shards"`
}

// syncReport prints the progress and events of sync, as its datasync.Reporter. It is safe for concurrent use.
type syncReport struct {
	out      *printer
	readLine func() (string, error)
	syncer   *datasync.Syncer

	mu     sync.Mutex // guards out and what follows
	shown  time.Time
	states string // as last shown
}

// emit prints an event as JSON, or calls text.
func (r *syncReport) emit(e syncEvent, text func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.out.json {
		e.Shards = r.syncer.Progress()
		r.out.record(e, "")
	} else {
		text()
	}
}

// Progress prints the state of the shards if that is due. While a question is open, only changes are printed as text.
func (r *syncReport) Progress(asking bool) {
	shards := r.syncer.Progress()
	var rows [][]string
	states, every, header := "", showElsewhere, "SOURCE SLOTS STATE KEYS LAG COPIES"
	for _, p := range shards {
		states += string(p.State)
		if p.State == datasync.Copying && r.out.terminal {
			every = 2 * time.Second
		}
		row := []string{p.Source, p.Name, string(p.State), fmt.Sprintf("%d/%d", p.Keys, p.Total), units.FormatSize(p.Lag), strconv.Itoa(p.Copies)}
		if p.Method == datasync.Scan {
			header, row[4] = "SOURCE SLOTS STATE KEYS CHANGED COPIES COMPARED", strconv.FormatInt(p.Pending, 10)
			row = append(row, strconv.FormatInt(p.Compared, 10))
		}
		if p.Method == datasync.PSYNC && p.Pending > 0 {
			row[4] += fmt.Sprintf(" (%d keys)", p.Pending)
		}
		rows = append(rows, row)
	}
	if r.out.json {
		every, asking = time.Second, false
	}
	if states == r.states && (asking || time.Since(r.shown) < every) {
		return
	}
	r.states, r.shown = states, time.Now()
	r.emit(syncEvent{Event: "progress"}, func() { r.out.table(header, rows) })
}

func (r *syncReport) Notice(text string) {
	text = safetext.HideCredentials(text)
	r.emit(syncEvent{Event: "notice", Message: text}, func() { r.out.warning(text) })
}

func (r *syncReport) Step(text string) {
	r.emit(syncEvent{Event: "notice", Message: text}, func() { r.out.sayf("%s", text) })
}

// finish emits the last event of a successful run. The shards must have stopped.
func (r *syncReport) finish(e syncEvent, text func()) {
	e.Warnings = r.syncer.Warnings()
	e.Indexes = r.syncer.MissingIndexes()
	for _, index := range e.Indexes {
		e.Warnings = append(e.Warnings, "The search index "+index+" is not copied.")
	}
	r.emit(e, func() {
		for _, warning := range e.Warnings {
			r.out.warning(warning)
		}
		text()
	})
}

// AskCutover is like session.confirm, but does not wait for the answer.
func (r *syncReport) AskCutover(pauses bool) <-chan bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if pauses {
		r.out.prompt("Pause writes on the source and cut over? (yes or no): ")
	} else {
		r.out.prompt("Stop all clients that write to the source. Have they stopped? (yes or no): ")
	}
	answer := make(chan bool, 1)
	go func() {
		line, _ := r.readLine() // The end of the input is not yes.
		word := strings.ToLower(strings.TrimSpace(line))
		answer <- word == "yes" || word == "y"
	}()
	return answer
}

func (r *syncReport) Warning(text string) { r.out.warning(text) }

func (r *syncReport) OutputLost() bool { return r.out.outLost.Load() }

func (r *syncReport) Synced() {
	r.emit(syncEvent{Event: "synced"}, func() { r.out.okf("All shards are copied. Replicating writes.") })
}

func (r *syncReport) Outage(estimate time.Duration) {
	ms := estimate.Milliseconds()
	r.emit(syncEvent{Event: "estimate", OutageMS: &ms}, func() {
		r.out.sayf("The cutover compares all keys while writes are stopped. That will take about %v, before you can switch the clients.", max(estimate.Round(time.Second), time.Second))
	})
}

func (r *syncReport) stopped(text string) {
	r.finish(syncEvent{Event: "stopped", Message: text}, func() { r.out.sayf("%s", text) })
}

func (r *syncReport) failed(err error) {
	r.emit(syncEvent{Event: "error", Error: safetext.HideCredentials(err.Error())}, func() {})
}

// cutover reports a successful cutover. allow is the command that lifts the source's refusal of writes.
func (r *syncReport) cutover(target string, c *datasync.Cutover, allow string) {
	pauseEnds := c.PauseEnds
	e := syncEvent{Event: "cutover", DrainMS: new(c.Drain.Milliseconds())}
	e.PauseEnds = pauseEnds.UTC().Truncate(time.Millisecond)
	if c.Refuses {
		e.Allow = strings.TrimSpace(allow)
	}
	r.finish(e, func() {
		r.out.okf("The target has every write of the source (drained in %v).", c.Drain.Round(time.Millisecond))
		if c.Refuses {
			r.out.sayf("Switch the clients to %s now. The source refuses writes until it restarts. "+
				"To abandon the move and let it accept them again, run:%s", target, allow)
			return
		}
		if pauseEnds.IsZero() {
			r.out.sayf("Start the clients on %s now. The source is not paused, and later writes to it are not copied.", target)
			return
		}
		r.out.sayf("Switch the clients to %s now. Writes on the source are paused until %s (%v from now). Later writes to it are not copied.",
			target, units.FormatLocalSecond(pauseEnds), time.Until(pauseEnds).Truncate(time.Second))
	})
}

// watchSource reports the watch that follows a cutover.
func (r *syncReport) watchSource(c *datasync.Cutover) error {
	r.Step("Watching the source for writes until " + units.FormatLocalSecond(c.WatchEnds) + ".")
	if err := r.syncer.WatchSource(c); err != nil {
		r.failed(err)
		return err
	}
	text := "Sync has seen no write to the copied data on the source since the cutover."
	if c.UnexplainedDeletions() {
		text = "The source has deleted keys or hash fields since the cutover. Sync cannot tell whether they have expired, " +
			"were evicted, or were deleted by a client. It has seen no other write to the copied data."
	}
	text += " The source is no longer watched."
	if !c.Refuses && time.Now().Before(c.PauseEnds) {
		text += " Its writes stay paused until " + units.FormatLocalSecond(c.PauseEnds) + "."
	}
	r.emit(syncEvent{Event: "stopped", Message: text}, func() { r.out.sayf("%s", text) })
	return nil
}
