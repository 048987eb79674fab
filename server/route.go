package server

import (
	"math/rand/v2"

	"clusternode/cluster"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// routeKeys returns the redirection or error for a command that may not run on this node, or "". The slots
// of its keys are locked, so the answer is still valid when the handler runs.
func (w *worker) routeKeys(c *conn, spec *core.Spec, t *slots.Table) string {
	if c.imports != nil {
		w.meter.stats.Imported++
		return w.s.slotMoves.Admit(c.imports, w.cx.Keys)
	}
	if spec == w.s.specs.exec {
		return w.routeQueued(c, t)
	}
	keys := w.cx.Keys
	if c.scope.routeKeyless != nil && (len(keys) == 0 || spec.Is(core.PubSub)) {
		if refusal, routed := c.scope.routeKeyless(w, c, spec, t); routed {
			return refusal
		}
	}
	if len(keys) == 0 {
		if callsFunction(spec) && !c.scope.standalone {
			if slot, redirect := slotForCall(&w.cx, c.scope.functions(), t); redirect {
				return w.verdict(c, t, slots.Request{Slot: slot}, noKeyMissing)
			}
		}
		return ""
	}
	if spec.Is(core.PubSub) {
		return w.routeChannels(c, t)
	}
	if t.Closed(keys[0].DB) {
		return core.ErrPinnedClosed
	}
	if spec.Is(core.AskingFlag) && w.s.slotMoves.open.Fenced(keys[0].Slot, c.ID) {
		return hangUp(&w.cx) // a source that is still the primary connects again
	}
	r := slots.Request{
		Slot: keys[0].Slot, Several: len(keys) > 1, Write: spec.Is(core.Write),
		Asking:   c.Has(core.ClientAsking) || spec.Is(core.AskingFlag),
		ReadOnly: c.Has(core.ClientReadOnly), Fenced: w.lease.fenced, Migrate: spec == w.s.specs.migrate,
	}
	for i := range keys {
		r.Cross = r.Cross || keys[i].Slot != r.Slot
	}
	if w.s.env.ClusterDatabases > 1 || keys[0].DB >= slots.FirstTenantDB {
		switch {
		case spec.CrossesDatabases(w.cx.Args, keys[0].DB-int(c.Tenant())):
			r.Several = true
			return w.verdict(c, t, r, someKeysMissing)
		case c.Has(core.ClientMulti): // a queued SELECT changes the database, so EXEC looks for the keys
			return w.verdict(c, t, r, noKeyMissing)
		}
	}
	return w.verdict(c, t, r, w.countKeys)
}

// slotForCall returns the slot to which an FCALL without keys is redirected, if this node is a primary that has neither
// slots nor the function. Some clients send such a call to any node, also to a witness or a spare, but libraries are
// loaded where the slots are.
func slotForCall(x *core.Ctx, functions *script.Registry, t *slots.Table) (slot slots.Slot, redirect bool) {
	inTransaction := x.C.Has(core.ClientMulti) // An earlier command of it may load the library.
	if inTransaction || functions.Function(x.Args[1]) != nil {
		return 0, false
	}
	var foreign []slots.Range
	for owned := range t.Owned() {
		if t.Mine(owned.First) {
			return 0, false
		}
		foreign = append(foreign, owned)
	}
	if len(foreign) == 0 {
		return 0, false
	}
	return foreign[rand.IntN(len(foreign))].First, true // The calls should not all go to one shard.
}

// alive reports whether an entry exists and has not expired.
func (w *worker) alive(e keyspace.Entry) bool {
	return e.Exists() && !(e.HasExpire() && e.ExpireAt() < w.cx.Now)
}

// countKeys counts the command's existing and missing keys. A key that MIGRATE is still sending counts as existing.
func (w *worker) countKeys() (existing, missing int) {
	if w.cx.Spec.Name == "clusterscan" { // its cursor says which side of a migration it scans
		if clustercmd.ScansImportingNode(w.cx.Args[1]) {
			return 0, 1
		}
		return 1, 0
	}
	w.cx.BindParts()
	for i := range w.cx.Keys {
		k := &w.cx.Keys[i]
		if linksSeparated(&w.cx, &w.s.keyMoves, w.cx.Spec, w.cx.Args, k) {
			return someKeysMissing()
		}
		if w.alive(k.Part.Find(k.Hash, k.Bytes)) || w.s.keyMoves.InFlight(k.DB, k.Bytes) {
			existing++
		} else {
			missing++
		}
	}
	return existing, missing
}

// routeQueued is routeKeys for EXEC. It routes all queued commands as one request.
func (w *worker) routeQueued(c *conn, t *slots.Table) string {
	r := slots.Request{Asking: c.Has(core.ClientAsking), ReadOnly: c.Has(core.ClientReadOnly), Fenced: w.lease.fenced}
	n := 0
	for _, s := range c.appendQueuedSlots(w.cx.Env, make([]slots.Slot, 0, 32)) {
		if n == 0 {
			r.Slot = s
		}
		n++
		r.Cross = r.Cross || s != r.Slot
	}
	if n == 0 {
		return ""
	}
	if !r.Cross && !c.queuedAny(accessesKeys) {
		return w.routeChannelSlot(c, t, r.Slot)
	}
	r.Write = c.queuedAny(func(s *core.Spec) bool { return s.Is(core.Write) })
	severalDBs := w.s.env.ClusterDatabases > 1 || max(c.DB, c.queueDB) >= slots.FirstTenantDB
	r.Several = n > 1 || severalDBs && c.queuedAny(func(s *core.Spec) bool { return s.Name == "move" })
	return w.verdict(c, t, r, func() (existing, missing int) {
		var pos []core.KeyPos
		db := c.DB
		for _, q := range c.multi {
			if severalDBs && q.spec.CrossesDatabases(q.args, db-int(c.Tenant())) {
				return someKeysMissing()
			}
			db = w.s.env.DBAfter(&c.Client, q.spec, q.args, db)
			pos, _ = q.spec.KeyPositions(q.args, pos[:0])
			for _, p := range pos {
				key := q.args[p.Arg]
				k := core.Key{Bytes: key, Slot: r.Slot, Hash: w.s.ks.Hash(key), DB: db, Part: w.s.ks.Part(db, r.Slot)}
				if linksSeparated(&w.cx, &w.s.keyMoves, q.spec, q.args, &k) {
					return someKeysMissing()
				}
				if w.alive(k.Part.Find(k.Hash, key)) || w.s.keyMoves.InFlight(db, key) {
					existing++
				} else {
					missing++
				}
			}
		}
		return existing, missing
	})
}

// These replace countKeys for a migrating or importing slot. The first forces TRYAGAIN, and the second
// prevents a redirection.
func someKeysMissing() (existing, missing int) { return 1, 1 }
func noKeyMissing() (existing, missing int)    { return 1, 0 }

// accessesKeys reports whether a command uses keys, as opposed to shard channels or neither.
func accessesKeys(spec *core.Spec) bool {
	return !spec.Is(core.PubSub) && (len(spec.Keys) > 0 || spec.Is(core.Write|core.ReadOnly))
}

// redirectError returns a MOVED or ASK error with the target's endpoint for a client with this listener and these flags.
func (k *clientKind) redirectError(v slots.Verdict, slot slots.Slot, to *slots.Node, listener int, flags core.ClientFlags) string {
	if k.redirection != nil {
		return k.redirection(v, slot, to)
	}
	var buf [64]byte
	by := cluster.Entrance{TLS: flags&core.ClientTLS != 0, Listener: listener, IPv6: flags&core.ClientIPv6 != 0}
	return string(slots.AppendRedirectTo(buf[:0], v, slot, by.Endpoint(to)))
}

// verdict looks a request up in the slot table. It returns the error reply, or "" if this node serves the request.
func (w *worker) verdict(c *conn, t *slots.Table, r slots.Request, keys slots.Missing) string {
	v, to := t.Route(r, keys)
	switch v {
	case slots.Serve:
		w.lease.needed = w.lease.needed || r.Write || !t.ReadsWhenDown() // with cluster-allow-reads-when-down, reads need no lease
		return ""
	case slots.Ask:
		w.noteAsk(r.Slot)
		fallthrough
	case slots.Moved:
		return c.scope.redirectError(v, r.Slot, t.Node(to), c.Listener, c.Flags)
	case slots.TryAgain:
		return resp.ErrTryAgain
	case slots.CrossSlot:
		return resp.ErrCrossSlot
	case slots.DownReadOnly:
		return resp.ErrDownReadOnly
	case slots.DownUnbound:
		return resp.ErrDownUnbound
	}
	return resp.ErrDownState
}
