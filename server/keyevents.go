package server

import (
	"strconv"

	"clusternode/command"
	"clusternode/config"
	"clusternode/keyspace"
	"clusternode/pubsub"
	"clusternode/slots"
)

// keyEvents implements command.Events: what commands do to keys becomes
// messages for those who listen.
type keyEvents struct{ s *Server }

// Changed implements command.Events.
func (e keyEvents) Changed(x *command.Ctx, k *command.Key) {
	e.s.trackingChanged(workerOf(x), connOf(x), k)
}

// Flushed implements command.Events.
func (e keyEvents) Flushed(x *command.Ctx) {
	e.s.repl.archive.Flushing()
	e.s.search.Definitions.Flushed(x)
	e.s.trackingFlushed(workerOf(x), connOf(x))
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

// Expired implements command.Events.
func (e keyEvents) Expired(x *command.Ctx, k *command.Key) {
	e.s.keyGone(workerOf(x), k.DB, k.Bytes, keyspace.CauseExpired)
}

// Notify implements command.Events.
func (e keyEvents) Notify(x *command.Ctx, class command.NotifyClass, event string, db int, key []byte) {
	if !x.C.Has(command.ClientImports) { // the source does
		e.s.notify(workerOf(x), class, event, db, key)
	}
}

// notify publishes a keyspace event, if its class is on, to the channels that
// notify-keyspace-events asks for: __keyspace@<db>__:<key> gets the event,
// __keyevent@<db>__:<event> the key. w is nil for housekeeping.
func (s *Server) notify(w *worker, class command.NotifyClass, event string, db int, key []byte) {
	on := s.env.NotifyClasses(db)
	if on&class == 0 {
		return
	}
	tenant, recording := slots.TenantOf(db), s.hub.replays.Recording()
	if !recording && !s.hub.Of(tenant).AnyEventReceivers() {
		return // nobody listens to anything
	}
	publish := func(channel, text []byte) {
		except := exclusion{proxied: s.Replica()}
		if recording && !except.proxied {
			except.logged = s.hub.replays.Record(tenant, s.env.Pinning.Of(db, key), pubsub.EventChannel, channel, text)
		}
		var few [8]*crowd
		if crowds := s.hub.Of(tenant).EventReceivers(channel, few[:0]); len(crowds) > 0 {
			s.post(w, crowds, channel, text, except)
		}
	}
	var name, text [128]byte
	if on&config.NotifyKeyspace != 0 {
		publish(append(eventChannel(name[:0], "__keyspace@", db), key...), append(text[:0], event...))
	}
	if on&config.NotifyKeyevent != 0 {
		publish(append(eventChannel(name[:0], "__keyevent@", db), event...), key)
	}
}

// eventChannel appends the beginning of a channel of keyspace events.
func eventChannel(b []byte, kind string, db int) []byte {
	return append(strconv.AppendInt(append(b, kind...), int64(slots.ShownDB(db)), 10), "__:"...)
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
		s.notify(w, command.NotifyExpired, "expired", db, key)
	}
	if command.Attention(s.env.Attention.Load())&command.AttendTracking != 0 {
		s.trackingRemoved(w, db, key, why == keyspace.CauseExpired)
	}
	if why == keyspace.CauseEvicted {
		s.notify(w, command.NotifyEvicted, "evicted", db, key)
	}
}

// housekeepingRemoved is told of the keys that active expiry removes.
func (s *Server) housekeepingRemoved(db int, slot slots.Slot, key []byte) {
	s.keyGone(nil, db, key, keyspace.CauseExpired)
	s.keyRemoved(db, slot, key)
}

// hasExpiryListeners reports whether an expiration in a database may cause a notification or an invalidation.
func (h *hub) hasExpiryListeners(env *command.Env, db int) bool {
	if command.Attention(env.Attention.Load())&command.AttendTracking != 0 {
		return true
	}
	const classes = command.NotifyExpired | command.NotifyHash | command.NotifyGeneric
	return env.NotifyClasses(db)&classes != 0 && (h.replays.Recording() || h.Of(slots.TenantOf(db)).AnyEventReceivers())
}

// housekeepingFields is told of hashes that have lost fields to active expiry,
// and of those that go with their last one.
func (s *Server) housekeepingFields(db int, slot slots.Slot, key []byte, fields [][]byte, gone bool) {
	s.propagateFields(db, key, fields)
	if command.Attention(s.env.Attention.Load())&command.AttendTracking != 0 {
		s.trackingRemoved(nil, db, key, true)
	}
	s.notify(nil, command.NotifyHash, "hexpired", db, key)
	if gone {
		s.notify(nil, command.NotifyGeneric, "del", db, key)
		s.keyRemoved(db, slot, key)
	}
}

// slotLost is called before the keys of a slot that another node serves now are
// dropped, with the slot locked: clients that keep copies are told. It is no
// event: the keys are not deleted, they are elsewhere.
func (s *Server) slotLost(db int, p *keyspace.Part) {
	if command.Attention(s.env.Attention.Load())&command.AttendTracking == 0 {
		return
	}
	p.Each(func(e keyspace.Entry) bool {
		s.trackingRemoved(nil, db, e.Key(), false)
		return true
	})
}
