package compression

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Dictionaries may take one byte in budgetShare of the node's data, or minBudget bytes if that is more. A kind
	// with largeKind bytes of values gets its first one in any case, because that saves many times its size.
	budgetShare = 16
	minBudget   = 4 << 20
	largeKind   = 2 << 20
	// maxDictionaries bounds them on a large node.
	maxDictionaries = 8192
	// keepUnused is how long a current dictionary stays without a value.
	keepUnused = time.Minute
)

// A Library has the dictionaries of one node. The zero value is usable, and it is safe for concurrent use.
type Library struct {
	bytes    atomic.Int64 // of all dictionaries
	data     atomic.Int64 // see SetDataSize
	training atomic.Int32 // goroutines that train
	_        [64]byte     // commands read bytes

	mu       sync.Mutex
	all      []*dictionary
	learners []*kindState // the kinds that are sampling or training, oldest first
	observed int64        // plain bytes of all attempts
	closed   bool

	oneAtATime sync.Mutex // held while training, which takes a whole CPU
}

// NewGroup returns the Group for a database. trained is called, on any goroutine, when one of its kinds gets a
// dictionary after having none. The values that were tried before should then be tried again.
func (l *Library) NewGroup(trained func()) *Group { return &Group{library: l, trained: trained} }

// Bytes returns the memory of the dictionaries.
func (l *Library) Bytes() int64 { return l.bytes.Load() }

// Len returns the number of dictionaries.
func (l *Library) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.all)
}

// SetDataSize tells how many bytes the node's data takes, which determines the budget for dictionaries.
func (l *Library) SetDataSize(bytes int64) { l.data.Store(bytes) }

// hasRoomLocked reports whether a kind may get another dictionary.
func (l *Library) hasRoomLocked(k *kindState) bool {
	withinBudget := l.bytes.Load() < max(l.data.Load()/budgetShare, minBudget)
	firstOfLargeKind := k.current.Load() == nil && k.seen >= largeKind
	return !l.closed && len(l.all) < maxDictionaries && (withinBudget || firstOfLargeKind)
}

// Collect frees the dictionaries that no value needs. No snapshot may be open or begin meanwhile, because it can have
// copies of values that are gone.
func (l *Library) Collect(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.freeLocked(func(d *dictionary) bool {
		if d.users.Load() > 0 {
			d.unusedSince = time.Time{}
			return false
		}
		if d.unusedSince.IsZero() {
			d.unusedSince = now
		}
		for i := range d.group.kinds {
			if k := &d.group.kinds[i]; k.current.Load() == d {
				if now.Sub(d.unusedSince) < keepUnused {
					return false
				}
				l.resetLocked(k)
			}
		}
		return d.users.CompareAndSwap(0, -1)
	})
}

// Close frees all dictionaries. A training that is under way ends by itself, and its result is dropped.
func (l *Library) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.freeLocked(func(*dictionary) bool { return true })
}

func (l *Library) freeLocked(unneeded func(*dictionary) bool) {
	l.all = slices.DeleteFunc(l.all, func(d *dictionary) bool {
		if !unneeded(d) {
			return false
		}
		unregister(d)
		l.bytes.Add(-int64(d.codec.Size()))
		return true
	})
}
