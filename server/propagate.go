package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/sys/bufpool"
	"clusternode/keyspace"
	"clusternode/replication"
)

// This file appends effects to the replication stream. An effect is the commands that represent a
// write. A worker collects effects and appends them before it releases the slot locks. The stream
// therefore has the changes of each key in order, and a batch takes the stream's lock only once. The
// stream is forwarded to the replicas and the AOF at the reply barrier (barrier.go).

// runHandler runs the bound command, which c sent, and collects its effects.
func (w *worker) runHandler(c *core.Client, spec *core.Spec, args [][]byte) {
	core.ReleaseValues(&w.cx)
	e := &w.cx.Effects
	e.Begin(w.propagates())
	before := w.meter.keys.Dirty
	if w.repl.applier != nil {
		spec.Handler(&w.cx)
		return
	}
	if from := w.current; from != nil && from.scope.forwarded {
		from.proxy.written.Note(w.s.repl.IDHash(), e.Wanted(), spec.Is(core.Write))
	}
	if !e.Wanted() {
		if spec.Is(core.Write) && w.s.repl.Replica.Load() && !runsScript(spec) {
			w.s.repl.link.RunWrite(&w.cx, spec)
		} else {
			spec.Handler(&w.cx)
		}
		if w.meter.keys.Dirty != before && w.s.repl.Replica.Load() && denial(w.s.denials.Load())&denyWrites == 0 {
			w.s.repl.Strayed.Store(true)
		}
		w.noteCommand(spec, false)
		if w.s.env.ImportWatches.Any() && w.meter.keys.Dirty != before {
			w.s.env.ImportWatches.Note(c, spec, args, len(w.cx.Keys) > 0)
		}
		return
	}
	outer, size := w.pubsub.writing, e.Size()
	w.pubsub.writing = spec.Is(core.Write)
	spec.Handler(&w.cx)
	w.pubsub.writing = outer
	if spec != w.s.specs.exec {
		e.End(c.DB, args, w.meter.keys.Dirty != before)
	}
	w.noteCommand(spec, e.Size() != size)
	if w.s.env.ImportWatches.Any() && w.meter.keys.Dirty != before {
		w.s.env.ImportWatches.Note(c, spec, args, len(w.cx.Keys) > 0)
	}
	if !c.Has(core.ClientInExec) {
		e.EndUnit()
		if w.s.env.Usage.Load() != nil {
			w.chargeEffects(spec, e.Size()-size)
		}
	}
}

// propagates reports whether the worker must collect effects. It collects none for commands from a
// primary, whose stream is forwarded unchanged.
func (w *worker) propagates() bool {
	return w.s.repl.Stream.Active() && w.repl.applier == nil && !w.s.repl.Replica.Load() && !w.scripts.run.unreplicated
}

// appendEffects appends the collected effects to the stream. The worker still holds the slot locks of
// their keys, or the global lock.
func (w *worker) appendEffects() {
	if w.repl.applier != nil {
		w.repl.applier.passOn()
		return
	}
	if w.cx.Effects.Any() {
		w.appendUnits()
	}
	w.sendPostponed()
}

func (w *worker) appendUnits() {
	stream, long := w.s.repl.Stream, w.cx.Effects.TakeLong()
	first, last, units := w.cx.Effects.Take()
	var offset int64
	w.s.repl.archive.Writing()
	if run, ok := long.Bytes.(*replication.Run); ok {
		offset = stream.AppendRun(first, last, units[:long.At], run, units[long.At:])
	} else {
		offset = stream.Move(first, last, units)
	}
	w.cx.Effects.Recycle(units)
	w.noteAppended(offset)
	if w.current != nil {
		w.current.wrote = offset
		w.current.scope.quota.Wrote(len(units), w.last)
	}
	w.repl.wakes = true
}

var (
	delWord    = []byte("DEL")
	unlinkWord = []byte("UNLINK")
	hdelWord   = []byte("HDEL")
)

// propagateRemoval replicates the expiration or eviction of a key, whose slot is locked. w is nil for
// background housekeeping.
func (s *Server) propagateRemoval(w *worker, db int, key []byte, why keyspace.Cause) {
	if !s.repl.feedsReplicas() {
		if why == keyspace.CauseEvicted && s.repl.Replica.Load() && !s.repl.Replaced.Load() {
			s.repl.Replaced.Store(true)
		}
		return
	}
	word := delWord
	if why == keyspace.CauseExpired && s.env.Settings.LazyExpire.Load() || why == keyspace.CauseEvicted && s.memory.rules.Load().Lazy {
		word = unlinkWord
	}
	if w != nil && why == keyspace.CauseExpired && w.cx.Effects.Wanted() {
		w.cx.Propagate(db, word, key)
		if w.cx.Spec.Lock == core.LockScan && !w.inGate && !w.scripts.unit.allSlots { // the slot is locked for this key only
			w.cx.Effects.EndUnit()
			w.appendEffects()
		}
		return
	}
	var e core.Effects
	e.Add(db, word, key)
	s.appendAloneFor(db, key, &e)
	if w != nil && w.l != nil {
		w.repl.wakes = true // the loop forwards it with its round's writes, and no writer has to wake up
	} else {
		s.repl.Stream.Wake()
	}
}

// feedsReplicas reports whether the node is a primary with a backlog, a replica or an AOF that needs its writes.
func (r *replicationState) feedsReplicas() bool {
	return r.Stream.Active() && !r.Replica.Load()
}

// propagateFields replicates the expiration of hash fields. The key's slot is locked.
func (s *Server) propagateFields(db int, key []byte, fields [][]byte) {
	if len(fields) == 0 || !s.repl.feedsReplicas() {
		return
	}
	var e core.Effects
	for _, field := range fields {
		e.Add(db, hdelWord, key, field)
	}
	s.appendAloneFor(db, key, &e)
	s.repl.Stream.Wake()
}

// appendAlone appends effects that belong to no command, and resets e.
func (s *Server) appendAlone(e *core.Effects) {
	s.appendAloneFor(0, nil, e)
	s.repl.Stream.Wake()
}

// appendAloneFor is appendAlone for effects on one key, whose slot is locked. The caller wakes the readers.
func (s *Server) appendAloneFor(db int, key []byte, e *core.Effects) {
	if s.scripting.abandoned.Load() { // a key may expire or be evicted because of discarded writes
		return
	}
	e.EndUnit()
	s.repl.archive.Writing()
	first, last, units := e.Take()
	s.noteAlone(db, key, s.repl.Stream.Append(first, last, units))
	*e = core.Effects{} // it may still refer to units
	bufpool.Put(units)
}
