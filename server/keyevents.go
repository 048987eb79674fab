package server

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/slots"
)

// keyEvents implements core.Events: what commands do to keys becomes
// messages for those who listen.
type keyEvents struct{ s *Server }

// Changed implements core.Events.
func (e keyEvents) Changed(x *core.Ctx, k *core.Key) {
	e.s.tracking.Changed(workerOf(x).invalidator(), &connOf(x).track, k)
}

// Flushed implements core.Events.
func (e keyEvents) Flushed(x *core.Ctx) {
	e.s.repl.archive.Flushing()
	e.s.search.Definitions.Flushed(x)
	workerOf(x).invalidateFlushed(connOf(x))
	if x.FlushesTenant() {
		return
	}
	if len(x.Keys) == 0 { // a pinned database affects only its own slot
		e.s.slotMoves.Flushed()
	}
	if x.Spec.Name == "flushall" {
		if !e.s.aof.replays.Load() { // the RDB file may be newer than a FLUSHALL in the AOF
			e.s.snaps.FlushedAll()
		}
	}
}

// Swapped implements core.Events.
func (e keyEvents) Swapped(x *core.Ctx) { workerOf(x).invalidateFlushed(connOf(x)) }

// Expired implements core.Events.
func (e keyEvents) Expired(x *core.Ctx, k *core.Key) {
	e.s.keyGone(workerOf(x), k.DB, k.Bytes, keyspace.CauseExpired)
}

// Notify implements core.Events.
func (e keyEvents) Notify(x *core.Ctx, class core.NotifyClass, event string, db int, key []byte) {
	if !x.C.Has(core.ClientImports) { // the source does
		e.s.notify(workerOf(x), class, event, db, key)
	}
}

// keyGone is called for every key that expires or is evicted, just before it
// is removed, with its slot locked. w is nil for housekeeping.
func (s *Server) keyGone(w *worker, db int, key []byte, why keyspace.Cause) {
	if t := s.env.Tenants.OfDB(db); t != nil && why == keyspace.CauseExpired {
		t.Stats.Expired.Add(1)
	} else if t != nil {
		t.Stats.Evicted.Add(1)
	}
	s.propagateRemoval(w, db, key, why)
	if why == keyspace.CauseExpired {
		s.notify(w, core.NotifyExpired, "expired", db, key)
	}
	if s.tracking.Active() {
		s.tracking.Removed(w.invalidator(), db, key, why == keyspace.CauseExpired)
	}
	if why == keyspace.CauseEvicted {
		s.notify(w, core.NotifyEvicted, "evicted", db, key)
	}
}

// housekeepingRemoved is told of the keys that active expiry removes.
func (s *Server) housekeepingRemoved(db int, slot slots.Slot, key []byte) {
	s.keyGone(nil, db, key, keyspace.CauseExpired)
	s.keyRemoved(db, slot, key)
}

// hasExpiryListeners reports whether an expiration in a database may cause a notification or an invalidation.
func (s *Server) hasExpiryListeners(db int) bool {
	return s.tracking.Active() || s.hub.Notifies(core.NotifyExpired|core.NotifyHash|core.NotifyGeneric, db)
}

// housekeepingFields is told of hashes that have lost fields to active expiry,
// and of those that go with their last one.
func (s *Server) housekeepingFields(db int, slot slots.Slot, key []byte, fields [][]byte, gone bool) {
	s.propagateFields(db, key, fields)
	if s.tracking.Active() {
		s.tracking.Removed(nil, db, key, true)
	}
	s.notify(nil, core.NotifyHash, "hexpired", db, key)
	if gone {
		s.notify(nil, core.NotifyGeneric, "del", db, key)
		s.keyRemoved(db, slot, key)
	}
}

// linkChanged invalidates a key whose replies may depend on another key that has come or gone, as those of LATEST do.
func (s *Server) linkChanged(db int, name []byte) { s.tracking.Removed(nil, db, name, false) }

// slotLost is called before the keys of a slot that another node serves now are
// dropped, with the slot locked: clients that keep copies are told. It is no
// event: the keys are not deleted, they are elsewhere.
func (s *Server) slotLost(db int, p *keyspace.Part) {
	if !s.tracking.Active() {
		return
	}
	p.Each(func(e keyspace.Entry) bool {
		s.tracking.Removed(nil, db, e.Key(), false)
		return true
	})
}
