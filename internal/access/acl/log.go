package acl

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Context says where a denied command came from.
type Context string

// The contexts, as ACL LOG shows them.
const (
	TopLevel Context = "toplevel"
	InMulti  Context = "multi"
	InScript Context = "lua"
)

// Event is a denial. Equal events that follow each other closely share an Entry.
type Event struct {
	Reason       Reason
	Context      Context
	Object, User string
}

// Entry is an entry of ACL LOG.
type Entry struct {
	Event
	ID, Count        int64
	Created, Updated int64  // Unix milliseconds
	Client           string // CLIENT INFO at the last occurrence
}

const (
	groupMillis  = 60_000 // an event joins an entry that was updated this recently,
	groupEntries = 10     // and that is among this many newest ones
	maxNameBytes = 4096   // of an object or user name in the log
)

// Log is ACL LOG and the counters of denials. Its zero value is empty.
type Log struct {
	denied [DeniedCertificate + 1]atomic.Int64

	mu      sync.Mutex
	entries []Entry // the oldest first
	nextID  int64
}

// Add records an event at now, in Unix milliseconds, and keeps at most maxLen entries.
func (l *Log) Add(e Event, client string, now, maxLen int64) {
	l.denied[e.Reason].Add(1)
	e.Object, e.User = shorten(e.Object), shorten(e.User)
	l.mu.Lock()
	defer l.mu.Unlock()
	entry := Entry{Event: e, ID: l.nextID, Created: now}
	for i := len(l.entries) - 1; i >= max(len(l.entries)-groupEntries, 0); i-- {
		if old := l.entries[i]; old.Event == e && now-old.Updated <= groupMillis {
			entry, l.entries = old, slices.Delete(l.entries, i, i+1)
			break
		}
	}
	if entry.Count == 0 && maxLen > 0 {
		l.nextID++
	}
	entry.Count, entry.Updated, entry.Client = entry.Count+1, now, client
	l.entries = append(l.entries, entry)
	if extra := int64(len(l.entries)) - maxLen; extra > 0 {
		clear(l.entries[:extra])
		l.entries = l.entries[extra:]
	}
}

func shorten(name string) string {
	if len(name) > maxNameBytes {
		return strings.Clone(name[:maxNameBytes])
	}
	return name
}

// Newest returns up to n entries, the newest first.
func (l *Log) Newest(n int64) []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	have := int64(len(l.entries))
	entries := slices.Clone(l.entries[have-min(max(n, 0), have):])
	slices.Reverse(entries)
	return entries
}

// Reset removes all entries. The counters stay.
func (l *Log) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
}

// ResetCounters is for CONFIG RESETSTAT.
func (l *Log) ResetCounters() {
	for i := range l.denied {
		l.denied[i].Store(0)
	}
}

// Denied returns how many events had this reason.
func (l *Log) Denied(r Reason) int64 { return l.denied[r].Load() }
