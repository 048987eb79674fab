package replica

import (
	"sync"
	"time"

	"clusternode/internal/command/core"
)

// On a replica nothing expires by itself: its primary deletes what has expired. But
// of the keys that clients write to a writable replica the primary knows nothing, so
// the node remembers to which of them clients gave a time to live, and removes those
// itself, as Redis does.

// ownExpiries are those keys.
type ownExpiries struct {
	mu      sync.Mutex
	keys    map[ExpiringKey]struct{} // guarded by mu
	working bool                     // guarded by mu: a goroutine looks after them
}

// ExpiringKey is a key to which a client of the replica gave a TTL.
type ExpiringKey struct {
	DB  int
	Key string
}

const (
	ownExpiryPeriod = 100 * time.Millisecond
	ownExpiryKeys   = 1000 // looked at in one period
)

// watchedKeys is of how many keys a command may change the time to live.
const watchedKeys = 4

// RunWrite runs the bound command, which a client sent to a writable replica. Its slots are locked.
func (l *Link) RunWrite(cx *core.Ctx, spec *core.Spec) {
	if spec.Blocks { // MIGRATE holds no slot lock here, and sets no TTL
		spec.Handler(cx)
		return
	}
	var before [watchedKeys]int64
	keys := cx.Keys[:min(len(cx.Keys), watchedKeys)]
	for i := range keys {
		before[i] = expiryOf(&keys[i])
	}
	spec.Handler(cx)
	for i := range keys {
		if at := expiryOf(&keys[i]); at != 0 && at != before[i] {
			l.expiries.add(l, ExpiringKey{keys[i].DB, string(keys[i].Bytes)})
		}
	}
}

// expiryOf is when a key expires, 0 if never. Its slot is locked.
func expiryOf(k *core.Key) int64 {
	if k.Part == nil {
		return 0
	}
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.HasExpire() {
		return e.ExpireAt()
	}
	return 0
}

func (o *ownExpiries) add(l *Link, k ExpiringKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.keys == nil {
		o.keys = map[ExpiringKey]struct{}{}
	}
	o.keys[k] = struct{}{}
	if !o.working {
		o.working = true
		l.tasks.Go(l.expireOwn)
	}
}

// clear is for data that was replaced by the primary's.
func (o *ownExpiries) clear() {
	o.mu.Lock()
	clear(o.keys)
	o.mu.Unlock()
}

// ForgetExpiry is for a key that is gone or has no TTL. Its slot is locked.
func (l *Link) ForgetExpiry(k ExpiringKey) {
	o := &l.expiries
	o.mu.Lock()
	delete(o.keys, k)
	o.mu.Unlock()
}

// Expiring reports whether any TTL that clients have set is still being watched.
func (l *Link) Expiring() bool {
	o := &l.expiries
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.working || len(o.keys) > 0
}

// some returns a part of the keys, in any order. If there are none, or the node is
// no replica any more, nobody looks after them from now on.
func (o *ownExpiries) some(replica bool) (list []ExpiringKey) {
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
func (l *Link) expireOwn() {
	every := time.NewTicker(ownExpiryPeriod)
	defer every.Stop()
	for {
		select {
		case <-every.C:
		case <-l.stopping:
			return
		}
		list := l.expiries.some(l.repl.Replica.Load())
		if len(list) == 0 {
			return
		}
		l.data.Expire(list)
	}
}
