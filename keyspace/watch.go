package keyspace

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// Watcher is one connection's interest in keys (WATCH). Once dirty it stays so;
// the owner makes a new one for its next transaction.
type Watcher struct {
	dirty atomic.Bool
	// Strict, set before Watch: the key counts as changed as soon as somebody opens its value
	// for changes. So it does by what is none for WATCH, as what consumers do with a stream.
	Strict bool
}

// Dirty reports whether a watched key was changed.
func (w *Watcher) Dirty() bool { return w.dirty.Load() }

// watchList holds the watchers of one partition, and those who wait for its
// keys, by key. The slot's lock guards it.
type watchList struct {
	keys    watchTable
	waiting map[string]*queue // may be nil
	crowded bool              // waiting has had many keys, and may be large
}

// emptied returns what an empty list keeps for its next use. A worker that waits for a queue needs it for each job.
func (l *watchList) emptied() watchList {
	if l.crowded {
		return watchList{}
	}
	return watchList{waiting: l.waiting}
}

type watch struct {
	key []byte
	w   *Watcher
	// expired: the key's time had passed already, so that its deletion is no
	// change.
	expired bool
}

// Watch lets w know when the key changes. The slot is locked.
func (ks *Keyspace) Watch(db int, s slots.Slot, hash uint64, key []byte, w *Watcher) {
	ks.Part(db, s).watch(key, w, false)
}

// WatchExpired is Watch of a key that exists but has expired already: removing
// it for that reason is not a change.
func (ks *Keyspace) WatchExpired(db int, s slots.Slot, hash uint64, key []byte, w *Watcher) {
	ks.Part(db, s).watch(key, w, true)
}

// WatchedExpired reports whether w has only known the key as expired: it had expired before Watch, or it came with
// another database in that state.
func (p *Part) WatchedExpired(key []byte, w *Watcher) bool {
	return p.watched != nil && slices.ContainsFunc(p.watched.keys.get(key), func(o watch) bool { return o.w == w && o.expired })
}

// WatchOnce is Watch, or WatchExpired, unless w watches the key already. It returns a read-only copy of the key.
func (p *Part) WatchOnce(key []byte, w *Watcher, expired bool) (kept []byte, added bool) {
	if p.watched != nil && indexOfWatcher(p.watched.keys.get(key), w) >= 0 {
		return nil, false
	}
	return p.watch(key, w, expired), true
}

// Unwatch ends Watch. The slot is locked.
func (ks *Keyspace) Unwatch(db int, s slots.Slot, hash uint64, key []byte, w *Watcher) {
	p := ks.Part(db, s)
	if p.watched == nil {
		return
	}
	p.watched.keys.remove(key, w)
	p.forgetEmpty()
}

// forgetEmpty gives up the lists when nobody is in them.
func (p *Part) forgetEmpty() {
	if p.watched.keys.empty() && len(p.watched.waiting) == 0 {
		*p.watched = p.watched.emptied()
		spareWatchLists.Put(p.watched)
		p.watched = nil
		p.db.watched.clear(p.slot)
	}
}

var spareWatchLists = sync.Pool{New: func() any { return new(watchList) }}

// lists returns the lists of the partition, made if need be.
func (p *Part) lists() *watchList {
	if p.watched == nil {
		p.watched = spareWatchLists.Get().(*watchList)
		p.db.watched.set(p.slot)
	}
	return p.watched
}

func (p *Part) watch(key []byte, w *Watcher, expired bool) (kept []byte) {
	kept = make([]byte, len(key))
	copy(kept, key)
	p.lists().keys.add(watch{kept, w, expired})
	return kept
}

// Changed tells the watchers of the key that it changed. It reports whether
// somebody waits for the key.
func (p *Part) Changed(hash uint64, key []byte) (waited bool) {
	return p.watched != nil && p.watched.changed(key)
}

func (l *watchList) changed(key []byte) (waited bool) {
	for _, o := range l.keys.get(key) {
		o.w.dirty.Store(true)
	}
	return l.waiting[string(key)] != nil
}

// opened tells the strict watchers of the key that its value may be about to change.
func (l *watchList) opened(key []byte) {
	for _, o := range l.keys.get(key) {
		if o.w.Strict {
			o.w.dirty.Store(true)
		}
	}
}

// expiredWatch tells the watchers that the key is removed because its time had
// passed. Those who came after that see no change, and from now on watch a
// missing key.
func (p *Part) expiredWatch(key []byte) {
	if p.watched == nil {
		return
	}
	list := p.watched.keys.get(key)
	for i := range list {
		if !list[i].expired {
			list[i].w.dirty.Store(true)
		}
		list[i].expired = false
	}
}

// replaced tells the watchers of p, whose keys are about to be replaced by
// those of q; nil means none. The world is stopped. Source for the cases:
// touchAllWatchedKeysInDb of Redis 7.2.
func (p *Part) replaced(q *Part, now int64) {
	if p.watched == nil {
		return
	}
	for key, list := range p.watched.keys.all {
		hash := hashString(key)
		was := p.findString(hash, key).Exists()
		var next Entry
		if q != nil {
			next = q.findString(hash, key)
		}
		if !was && !next.Exists() {
			continue
		}
		nextExpired := next.Exists() && next.HasExpire() && next.ExpireAt() < now
		for i := range list {
			switch {
			case list[i].expired && !next.Exists():
				list[i].expired = false // an expired key is gone: no change
			case list[i].expired && nextExpired:
				// it remains an expired key
			case !list[i].expired && !was && nextExpired:
				list[i].expired = true // no key, and now one that is none
			default:
				list[i].w.dirty.Store(true)
			}
		}
	}
}

// unixMillis is the wall clock.
func unixMillis() int64 { return time.Now().UnixMilli() }
