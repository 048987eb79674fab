package timeline

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"clusternode/internal/overview"
)

// Capacity is the number of changes that a node keeps, and also that of its other events.
const Capacity = 1000

// keptChanges is how many changes remain when there are too many. A client may hold the global lock while it adds one, so
// only a few of them must pay for the trimming.
const keptChanges = Capacity * 9 / 10

// Rank orders the accounts of one event by how much their nodes know about its cause. The values appear in replies.
type Rank int64

const (
	Observed Rank = iota // the node saw only the result
	Involved             // it took part, or saw the cause
	Acted                // it made the decision
)

// Entry is one node's account of an event.
type Entry struct {
	overview.Event
	ID      string // the same on all nodes
	Rank    Rank
	Updated int64 // Unix milliseconds
}

// Log is a node's recent events. The zero value is empty. It is safe for concurrent use, and takes no other lock.
type Log struct {
	mu      sync.Mutex
	entries []Entry // ordered by Updated
	changes int     // how many of them are changes
}

// Record adds an entry at a time in Unix milliseconds, which is also its Time unless it has one. It replaces an entry with
// the same ID, but keeps that one's Time.
func (l *Log) Record(now int64, e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.entries); n > 0 { // a reader must miss nothing when the clock goes back
		now = max(now, l.entries[n-1].Updated)
	}
	e.Time = cmp.Or(e.Time, now)
	e.Updated = now
	isNew := true
	for i := len(l.entries) - 1; i >= 0; i-- {
		if l.entries[i].ID == e.ID {
			e.Time = l.entries[i].Time
			l.entries = slices.Delete(l.entries, i, i+1)
			isNew = false
			break
		}
	}
	l.entries = append(l.entries, e)
	if isNew && e.IsChange() {
		l.changes++
	}
	if l.changes > Capacity {
		l.changes = keptChanges
	} else if len(l.entries)-l.changes <= Capacity {
		return
	}
	l.entries = trim(l.entries, l.changes, Capacity, func(e Entry) overview.Event { return e.Event })
}

// Since returns the entries that were recorded or updated at or after a time, in that order.
func (l *Log) Since(time int64) []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	first := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].Updated >= time })
	return slices.Clone(l.entries[first:])
}

// Clear removes all entries.
func (l *Log) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
	l.changes = 0
}
