package server

import (
	"sync"
	"time"

	"clusternode/command"
	"clusternode/keyspace"
	"clusternode/slots"
)

// On a replica nothing expires by itself: its primary deletes what has expired. But
// of the keys that clients write to a writable replica the primary knows nothing, so
// the node remembers to which of them clients gave a time to live, and removes those
// itself, as Redis does.

// ownExpiries are those keys.
type ownExpiries struct {
	mu      sync.Mutex
	keys    map[ownKey]struct{} // guarded by mu
	working bool                // guarded by mu: a goroutine looks after them
}

type ownKey struct {
	db  int
	key string
}

const (
	ownExpiryPeriod = 100 * time.Millisecond
	ownExpiryKeys   = 1000 // looked at in one period
)

// watchedKeys is of how many keys a command may change the time to live.
const watchedKeys = 4

// writeOnReplica runs the bound command, which a client sent to a writable replica.
func (w *worker) writeOnReplica(spec *command.Spec) {
	var before [watchedKeys]int64
	keys := w.cx.Keys[:min(len(w.cx.Keys), watchedKeys)]
	for i := range keys {
		before[i] = expiryOf(&keys[i])
	}
	spec.Handler(&w.cx)
	for i := range keys {
		if at := expiryOf(&keys[i]); at != 0 && at != before[i] {
			w.s.expiries.add(w.s, ownKey{keys[i].DB, string(keys[i].Bytes)})
		}
	}
}

// expiryOf is when a key expires, 0 if never. Its slot is locked.
func expiryOf(k *command.Key) int64 {
	if k.Part == nil {
		return 0
	}
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.HasExpire() {
		return e.ExpireAt()
	}
	return 0
}

func (o *ownExpiries) add(s *Server, k ownKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.keys == nil {
		o.keys = map[ownKey]struct{}{}
	}
	o.keys[k] = struct{}{}
	if !o.working {
		o.working = true
		s.tasks.Go(s.expireOwn)
	}
}

// clear is for data that was replaced by the primary's.
func (o *ownExpiries) clear() {
	o.mu.Lock()
	clear(o.keys)
	o.mu.Unlock()
}

func (o *ownExpiries) forget(k ownKey) {
	o.mu.Lock()
	delete(o.keys, k)
	o.mu.Unlock()
}

// some returns a part of the keys, in any order. If there are none, or the node is
// no replica any more, nobody looks after them from now on.
func (o *ownExpiries) some(replica bool) (list []ownKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !replica {
		clear(o.keys)
	}
	o.working = len(o.keys) > 0
	for k := range o.keys {
		if list = append(list, k); len(list) == ownExpiryKeys {
			break
		}
	}
	return list
}

// expireOwn removes what has expired, until nothing is left that could.
func (s *Server) expireOwn() {
	every := time.NewTicker(ownExpiryPeriod)
	defer every.Stop()
	for {
		select {
		case <-every.C:
		case <-s.life.stopping:
			return
		}
		list := s.expiries.some(s.repl.Replica.Load())
		if len(list) == 0 {
			return
		}
		w := s.pool.get()
		for _, k := range list {
			w.expireOne(k)
			w.x.Yield()
		}
		s.pool.put(w)
	}
}

// expireOne removes a key if its time has passed, and forgets it if it has none.
func (w *worker) expireOne(k ownKey) {
	s, key := w.s, []byte(k.key)
	slot, hash := slots.Of(key), s.ks.Hash(key)
	w.x.LockSlot(slot)
	defer s.ks.Unlock(slot)
	p := s.ks.Part(k.db, slot)
	switch e := p.Find(hash, key); {
	case !e.Exists() || !e.HasExpire():
	case e.ExpireAt() >= w.unixMillis() || s.env.Settings.KeepExpired.Load() || !s.repl.Replica.Load():
		return
	default:
		s.keyGone(w, k.db, slot, key, keyspace.CauseExpired)
		p.RemoveExpired(hash, key)
		w.keyStats.Expired++
		s.keyRemoved(k.db, slot, key)
	}
	s.expiries.forget(k)
}
