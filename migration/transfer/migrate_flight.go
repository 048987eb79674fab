package transfer

import (
	"sync"
	"sync/atomic"
	"time"
)

// flights are the keys that MIGRATE has, each by one connection at a time. While one is on its way it counts as being here until the other side has
// the last word, even if it was deleted: whoever was sent on would find there what was sent before, and what he writes there would be deleted.
type flights struct {
	flying atomic.Int32
	mu     sync.Mutex
	keys   map[dbKey]bool // guarded by mu: true: on its way
	landed chan struct{}  // guarded by mu: closed when some have; nil: nobody waits
}

// dbKey identifies a key among all databases.
type dbKey struct {
	db   int
	name string
}

func (k *movingKey) id() dbKey { return dbKey{k.key.DB, string(k.key.Bytes)} }

// claim waits until no other MIGRATE has any of the keys. It reports false if that is not so when giveUp receives.
func (f *flights) claim(keys []movingKey, giveUp <-chan time.Time, stopping <-chan struct{}) bool {
	for {
		wait := f.tryClaim(keys)
		if wait == nil {
			return true
		}
		select {
		case <-wait:
		case <-giveUp:
			return false
		case <-stopping:
			return false
		}
	}
}

// tryClaim returns nil if it has them all, and otherwise a channel that is closed when that may be so.
func (f *flights) tryClaim(keys []movingKey) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range keys {
		if _, claimed := f.keys[keys[i].id()]; claimed {
			if f.landed == nil {
				f.landed = make(chan struct{})
			}
			return f.landed
		}
	}
	if f.keys == nil {
		f.keys = make(map[dbKey]bool)
	}
	for i := range keys {
		f.keys[keys[i].id()] = false
	}
	return nil
}

func (f *flights) release(keys []movingKey) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range keys {
		f.setLocked(keys[i].id(), false)
		delete(f.keys, keys[i].id())
	}
	if f.landed != nil {
		close(f.landed)
		f.landed = nil
	}
}

// set says whether a claimed key is on its way; its slot is locked.
func (f *flights) set(key dbKey, flies bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.setLocked(key, flies)
}

func (f *flights) setLocked(key dbKey, flies bool) {
	if f.keys[key] == flies {
		return
	}
	f.keys[key] = flies
	if flies {
		f.flying.Add(1)
	} else {
		f.flying.Add(-1)
	}
}

func (f *flights) has(db int, key []byte) bool {
	if f.flying.Load() == 0 {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.keys[dbKey{db, string(key)}]
}
