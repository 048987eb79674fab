package timeline

import (
	"slices"
	"sort"
	"sync"

	"clusternode/internal/overview"
)

// Capacity is the number of events that a node keeps.
const Capacity = 1000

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
}

// Record adds an entry at a time in Unix milliseconds. It replaces an entry with the same ID, but keeps that one's Time.
func (l *Log) Record(now int64, e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.entries); n > 0 { // a reader must miss nothing when the clock goes back
		now = max(now, l.entries[n-1].Updated)
	}
	e.Time, e.Updated = now, now
	for i := len(l.entries) - 1; i >= 0; i-- {
		if l.entries[i].ID == e.ID {
			e.Time = l.entries[i].Time
			l.entries = slices.Delete(l.entries, i, i+1)
			break
		}
	}
	l.entries = Trim(append(l.entries, e), Capacity, func(e Entry) overview.Event { return e.Event })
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
}

// fairShare is how many events of one kind about one node are kept in preference to older events.
const fairShare = 50

// Trim shortens a list, which has the oldest event first, in place to at most limit. It first drops the oldest events of
// nodes that exceed their fair share, so that a flapping node does not displace everything else.
func Trim[E any](list []E, limit int, event func(E) overview.Event) []E {
	excess := len(list) - limit
	if excess <= 0 {
		return list
	}
	type subject struct {
		node string
		kind overview.EventKind
	}
	subjectOf := func(e E) subject { return subject{event(e).Node, event(e).Kind} }
	counts := map[subject]int{}
	for _, e := range list {
		counts[subjectOf(e)]++
	}
	kept := list[:0]
	for _, e := range list {
		if s := subjectOf(e); excess > 0 && counts[s] > fairShare {
			counts[s]--
			excess--
		} else {
			kept = append(kept, e)
		}
	}
	clear(list[len(kept):])
	return slices.Delete(kept, 0, excess)
}
