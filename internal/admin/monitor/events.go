package monitor

import (
	"cmp"
	"slices"
	"strconv"

	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/internal/timeline"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	// MaxMergedEvents limits the changes, and also the other events.
	MaxMergedEvents = 2 * timeline.Capacity
	maxEventField   = 1024 // bytes
	// fanOutWindow is the time, in milliseconds, within which equal changes of different nodes count as one action. A
	// proxy, a cluster client and `cluster call` all send such a command to each node.
	fanOutWindow = 5000
)

// ScopeCommand asks a node whether the user gets its changes. Release 0.4.0, which has none, replies with a syntax error.
var ScopeCommand = []string{"CLUSTER", "EVENTS", "SCOPE"}

// EventLog merges the replies of many nodes to CLUSTER EVENTS, and keeps one account of each event. The zero value is
// empty. It is not safe for concurrent use.
type EventLog struct {
	cursors  map[string]int64 // by node ID: the latest update that the node has reported
	events   []*mergedEvent
	byID     map[string]*mergedEvent
	byAction map[action][]*mergedEvent
	added    int64
	sorted   bool // events has the oldest first
}

type mergedEvent struct {
	timeline.Entry
	reporter string
	order    int64    // keeps a cause before its effect within one millisecond
	ids      []string // of all accounts
	nodes    []string // that have recorded a change
}

// action is the same for the changes that one command causes on several nodes. A cluster client has another port for each.
type action struct{ user, host, text string }

func actionOf(e timeline.Entry) action { return action{e.User, e.ClientHost(), e.Text} }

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
		l.cursors = map[string]int64{}
		l.keep(nil)
	}
	if len(l.cursors) > slots.MaxNodes { // most belong to nodes that have gone
		clear(l.cursors)
	}
	// SINCE is inclusive, so only a node that has lost its events replies with none. It is then asked from the
	// beginning, because its clock may have gone back.
	var cursor int64
	added := l.added
	for _, v := range reply.Elems[max(len(reply.Elems)-MaxMergedEvents, 0):] {
		if e, ok := parseEvent(v); ok {
			cursor = max(cursor, e.Updated)
			l.merge(nodeID, e)
		}
	}
	l.cursors[nodeID] = cursor
	if l.added > added && len(l.events) > MaxMergedEvents {
		l.keep(timeline.Trim(l.oldestFirst(), MaxMergedEvents, (*mergedEvent).event))
	}
}

// ForgetChanges drops all changes, after the user's permissions have changed. Each node is then asked from the beginning.
func (l *EventLog) ForgetChanges() {
	if l.byID != nil {
		l.keep(slices.DeleteFunc(l.events, (*mergedEvent).IsChange))
		clear(l.cursors)
	}
}

// keep replaces the events.
func (l *EventLog) keep(events []*mergedEvent) {
	l.events = events
	l.byID = map[string]*mergedEvent{}
	l.byAction = map[action][]*mergedEvent{}
	for _, m := range events {
		l.index(m)
	}
}

func (l *EventLog) index(m *mergedEvent) {
	for _, id := range m.ids {
		l.byID[id] = m
	}
	if m.IsChange() && m.Kind != overview.EventRestore { // a restore has the same ID on all nodes
		l.byAction[actionOf(m.Entry)] = append(l.byAction[actionOf(m.Entry)], m)
	}
}

// merge keeps the account with the highest rank, and the earliest of those. A node may update its own account.
func (l *EventLog) merge(reporter string, e timeline.Entry) {
	m := l.byID[e.ID]
	if m == nil {
		m = l.place(reporter, e)
	}
	if e.IsChange() && !slices.Contains(m.nodes, e.Node) {
		m.nodes = append(m.nodes, e.Node)
	}
	isEarlier := e.Time < m.Time || e.Time == m.Time && reporter == m.reporter
	if m.Entry != e && (e.Rank > m.Rank || e.Rank == m.Rank && isEarlier) {
		m.Entry = e
		m.reporter = reporter
		l.sorted = false
	}
}

// place returns the event for an account with a new ID. That is the nearest equal change of other nodes, or a new event.
func (l *EventLog) place(reporter string, e timeline.Entry) *mergedEvent {
	distance := func(m *mergedEvent) int64 { return max(m.Time-e.Time, e.Time-m.Time) }
	var nearest *mergedEvent
	for _, m := range l.byAction[actionOf(e)] {
		fits := distance(m) <= fanOutWindow && !slices.Contains(m.nodes, e.Node)
		if fits && (nearest == nil || distance(m) < distance(nearest)) {
			nearest = m
		}
	}
	if nearest != nil {
		nearest.ids = append(nearest.ids, e.ID)
		l.byID[e.ID] = nearest
		return nearest
	}
	l.added++
	m := &mergedEvent{Entry: e, reporter: reporter, order: l.added, ids: []string{e.ID}}
	l.events = append(l.events, m)
	l.sorted = false
	l.index(m)
	return m
}

func (l *EventLog) oldestFirst() []*mergedEvent {
	if !l.sorted {
		slices.SortFunc(l.events, func(a, b *mergedEvent) int {
			return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.order, b.order))
		})
		l.sorted = true
	}
	return l.events
}

func (m *mergedEvent) event() overview.Event { return m.Event }

// Newest returns up to n changes and up to n other events, the newest first, in a new slice that is not nil. If there are
// more changes, it leaves out those of the busiest users first.
func (l *EventLog) Newest(n int) []overview.Event {
	var selected []*mergedEvent
	others := 0
	for _, m := range slices.Backward(l.oldestFirst()) {
		if !m.IsChange() {
			others++
		}
		if m.IsChange() || others <= n {
			selected = append(selected, m)
		}
	}
	slices.Reverse(selected)
	events := []overview.Event{}
	for _, m := range slices.Backward(timeline.Trim(selected, max(n, 0), (*mergedEvent).event)) {
		e := m.Event
		e.Nodes = len(m.nodes)
		if e.Nodes > 1 && e.Kind != overview.EventRestore {
			e.Cause += " It also ran on " + errtext.Count(e.Nodes-1, "other node") + "."
		}
		events = append(events, e)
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
		case "user":
			e.User = value
		case "tenant":
			e.Tenant = value
		case "client":
			e.Client = value
		case "via":
			e.Via = value
		case "repeats":
			e.Repeats = eventNumber(value)
		case "last-repeat":
			e.LastRepeat = eventNumber(value)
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
