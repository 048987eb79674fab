package monitor

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/internal/timeline"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	MaxMergedEvents = 2 * timeline.Capacity
	maxEventField   = 1024 // bytes
)

// EventLog merges the replies of many nodes to CLUSTER EVENTS, and keeps one account of each event. The zero value is
// empty. It is not safe for concurrent use.
type EventLog struct {
	cursors map[string]int64 // by node ID: the latest update that the node has reported
	byID    map[string]*mergedEvent
	added   int64
	sorted  []*mergedEvent // the oldest first; nil after a change
}

type mergedEvent struct {
	timeline.Entry
	reporter string
	order    int64 // keeps a cause before its effect within one millisecond
}

// Command returns the command that asks a node for what is new.
func (l *EventLog) Command(nodeID string) []string {
	if since := l.cursors[nodeID]; since > 0 {
		return []string{"CLUSTER", "EVENTS", "SINCE", strconv.FormatInt(since, 10)}
	}
	return []string{"CLUSTER", "EVENTS"}
}

// Add takes a node's reply to command. It ignores errors and malformed events.
func (l *EventLog) Add(nodeID string, reply resp.Value) {
	if reply.Type != '*' {
		return
	}
	if l.byID == nil {
		l.cursors, l.byID = map[string]int64{}, map[string]*mergedEvent{}
	}
	if len(l.cursors) > slots.MaxNodes { // most belong to nodes that have gone
		clear(l.cursors)
	}
	// SINCE is inclusive, so only a node that has lost its events replies with none. It is then asked from the
	// beginning, because its clock may have gone back.
	var cursor int64
	for _, v := range reply.Elems[max(len(reply.Elems)-MaxMergedEvents, 0):] {
		if e, ok := parseEvent(v); ok {
			cursor = max(cursor, e.Updated)
			l.merge(nodeID, e)
		}
	}
	l.cursors[nodeID] = cursor
	if len(l.byID) > MaxMergedEvents {
		l.trim()
	}
}

// merge keeps the account with the highest rank, and the earliest of those. A node may update its own account.
func (l *EventLog) merge(reporter string, e timeline.Entry) {
	switch old := l.byID[e.ID]; {
	case old == nil:
		l.added++
		l.byID[e.ID] = &mergedEvent{e, reporter, l.added}
	case old.Entry == e:
		return
	case e.Rank > old.Rank, e.Rank == old.Rank && (e.Time < old.Time || e.Time == old.Time && reporter == old.reporter):
		old.Entry, old.reporter = e, reporter
	default:
		return
	}
	l.sorted = nil
}

func (l *EventLog) trim() {
	all := l.oldestFirst()
	l.sorted = timeline.Trim(all, MaxMergedEvents, func(e *mergedEvent) overview.Event { return e.Event })
	clear(l.byID)
	for _, e := range l.sorted {
		l.byID[e.ID] = e
	}
}

func (l *EventLog) oldestFirst() []*mergedEvent {
	if l.sorted == nil {
		l.sorted = slices.SortedFunc(maps.Values(l.byID), func(a, b *mergedEvent) int {
			return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.order, b.order))
		})
	}
	return l.sorted
}

// Newest returns up to n events, the newest first, in a new slice that is not nil.
func (l *EventLog) Newest(n int) []overview.Event {
	all := l.oldestFirst()
	events := make([]overview.Event, min(max(n, 0), len(all)))
	for i := range events {
		events[i] = all[len(all)-1-i].Event
	}
	return events
}

// parseEvent reads one element of the reply. It skips unknown fields and accepts unknown kinds, which later releases may add.
func parseEvent(v resp.Value) (e timeline.Entry, ok bool) {
	for fields := v.Elems; len(fields) >= 2; fields = fields[2:] {
		value := fields[1].Str
		if len(value) > maxEventField {
			value = value[:maxEventField] + "..."
		}
		value = safetext.Line(value)
		switch fields[0].Str {
		case "id":
			e.ID = value
		case "time":
			e.Time = eventNumber(value)
		case "updated":
			e.Updated = eventNumber(value)
		case "rank":
			e.Rank = timeline.Rank(eventNumber(value))
		case "kind":
			e.Kind = overview.EventKind(value)
		case "node":
			e.Node = value
		case "text":
			e.Text = value
		case "cause":
			e.Cause = value
		}
	}
	return e, e.ID != "" && e.Time > 0 && e.Updated > 0 && e.Kind != "" && e.Text != ""
}

// eventNumber returns 0 for text that is not an integer.
func eventNumber(text string) int64 {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	return 0
}
