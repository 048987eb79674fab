package audit

import (
	"strings"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/overview"
	"clusternode/internal/redislog"
	"clusternode/internal/timeline"
)

// The limits apply to each window.
const (
	windowLength = time.Minute
	// maxSeparate is the number of equal changes that get an event and a line each. Further ones are only counted.
	maxSeparate = 10
	// maxLines limits the lines for one user's changes of one kind.
	maxLines = 100
	// maxAdminLines replaces maxLines for users, tenants and settings, which a script may create in bulk.
	maxAdminLines = 1000
	// maxSeries bounds the memory for finding equal changes.
	maxSeries       = 4096
	maxPendingLines = 256
)

// window has the counts since the first change after the previous window. The zero value is empty.
type window struct {
	series         map[seriesKey]*series
	lines          map[source]lineCount
	partialFlushes []partialFlush
}

// seriesKey is the same for equal changes. It lacks the client's port, because a client may reconnect for each command.
type seriesKey struct{ user, host, action, details string }

type series struct {
	calls int64
	last  timeline.Entry // the last separate event
}

// source is what the log is limited by.
type source struct {
	role, user string
	kind       overview.EventKind
}

type lineCount struct {
	logged, skipped int
	lastClient      string // of the skipped ones
}

func (w *window) seriesOf(c change) *series {
	key := seriesKey{c.User, c.ClientHost(), c.action, c.details}
	if s := w.series[key]; s != nil {
		return s
	}
	if w.series == nil || len(w.series) == maxSeries {
		w.series = map[seriesKey]*series{}
	}
	w.series[key] = new(series)
	return w.series[key]
}

func (c *change) source() source { return source{c.role(), c.User, c.kind} }

func (w *window) setLines(c change, n lineCount) {
	if w.lines == nil {
		w.lines = map[source]lineCount{}
	}
	w.lines[c.source()] = n
}

// skip counts a change that gets no line of its own.
func (w *window) skip(c change) {
	n := w.lines[c.source()]
	n.skipped++
	n.lastClient = c.Client
	w.setLines(c, n)
}

// log queues the line for a change. The caller holds mu.
func (r *Recorder) log(c change) {
	limit := maxLines
	administers := c.kind == overview.EventUser || c.kind == overview.EventTenant || c.kind == overview.EventSetting
	if administers && !c.byTenant {
		limit = maxAdminLines
	}
	n := r.window.lines[c.source()]
	if n.logged < limit {
		select {
		case r.lines <- c:
			n.logged++
			r.window.setLines(c, n)
			return
		default: // the log's disk is slow
		}
	}
	r.window.skip(c)
}

// Run writes the log and ends the windows, until stop is closed.
func (r *Recorder) Run(stop <-chan struct{}) {
	var end <-chan time.Time // nil until a window has a change
	for {
		select {
		case c := <-r.lines:
			r.write(c)
			if end == nil {
				end = time.After(windowLength)
			}
		case <-end:
			end = nil
			r.endWindow()
		case <-stop:
			for range len(r.lines) {
				r.write(<-r.lines)
			}
			r.endWindow()
			return
		}
	}
}

func (r *Recorder) write(c change) {
	var details any = ""
	if c.details != "" {
		c.action += " "
		details = redislog.UserData(strings.TrimPrefix(c.details, " "))
	}
	note := ""
	if c.note != "" {
		note = ". " + c.note
	}
	r.o.Log.Notice("%s %s %s%s, sent %s%s", c.role(), redislog.UserData(c.User), c.action, details, c.origin(), note)
}

func (r *Recorder) endWindow() {
	r.mu.Lock()
	ended := r.window
	r.window = window{}
	r.mu.Unlock()
	for from, n := range ended.lines {
		if n.skipped > 0 {
			r.o.Log.Notice("%s %s made %s of the kind '%s' in the last minute, the last one from %s",
				from.role, redislog.UserData(from.user), errtext.Count(n.skipped, "more change"), from.kind, n.lastClient)
		}
	}
}
