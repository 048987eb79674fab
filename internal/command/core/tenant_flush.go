package core

import (
	"clusternode/keyspace"
	"clusternode/slots"
)

// A tenant's flush must not abort an atomic slot migration, which also carries the keys of others. So the target keeps
// the keys of incoming slots, and the source forwards its own flush as FLUSHDB SLOTS start end [start end ...].

// FlushesTenant reports whether the bound FLUSHDB or FLUSHALL is about a tenant's keys.
func (c *Ctx) FlushesTenant() bool { return c.Spec.flushedTenant(c.C, c.C.DB) != 0 }

// flushedTenant returns the tenant whose keys a call in database db flushes, or 0.
func (s *Spec) flushedTenant(c *Client, db int) slots.Tenant {
	if db >= slots.FirstTenantDB && (s.full == "flushdb" || s.full == "flushall" && c.Has(ClientTenant)) {
		return slots.TenantOf(db)
	}
	return 0
}

// IsSlotFlush reports whether a call of FLUSHDB has the form that only the source of a migration may use.
func IsSlotFlush(c *Client, args [][]byte) bool {
	return c.Has(ClientImports) && len(args) > 2 && EqualFold(args[1], "slots")
}

// FlushTenant is FLUSHDB or FLUSHALL for a tenant. The caller holds the gate, or the slot of a pinned tenant.
func FlushTenant(c *Ctx, all bool) {
	t, first, end := slots.TenantOf(c.C.DB), c.C.DB, c.C.DB+1
	if all {
		first, end = t.DB(0), t.DB(slots.TenantDatabases)
	}
	kept, ok := c.slotsKeptByFlush(t)
	if !ok {
		c.W.Error("ERR FLUSHDB SLOTS needs ranges of slots that are being imported")
		return
	}
	c.PropagateNothing()
	for db := first; db < end; db++ {
		if db != c.C.DB && c.KS.DBSize(db) == 0 {
			continue // most are unused, and each FLUSHDB may take the global lock of a replica
		}
		if kept != nil && c.KS.HasKeysIn(db, kept) {
			end := c.KS.BeginPartialFlush(t) // a KEYS that is under way may have read some of the slots
			c.flushExcept(db, kept)
			end()
		} else {
			c.Stats.Dirty += int64(c.KS.FlushDB(db, true))
			c.Propagate(db, []byte("FLUSHDB"))
		}
		WakeBlockedClients(c, db)
	}
	if c.Env.Events != nil {
		c.Env.Events.Flushed(c)
	}
	c.W.OK()
}

// slotsKeptByFlush returns the slots whose keys the bound flush leaves, or nil.
func (c *Ctx) slotsKeptByFlush(t slots.Tenant) (kept *slots.Set, ok bool) {
	switch {
	case t.Pinned() || c.Env.Cluster == nil || c.C.Has(ClientPrimary):
		return nil, true
	case IsSlotFlush(c.C, c.Args):
		flushed, n, problem := ParseSlotRanges(c.Args[2:])
		incoming := c.Env.Cluster.View().Incoming
		kept, others := slots.Full(), flushed
		kept.Subtract(&flushed)
		if incoming != nil {
			others.Subtract(incoming)
		}
		return kept, problem == "" && n == len(c.Args)-2 && others.Empty()
	}
	return c.Env.Cluster.View().Incoming, true
}

// flushExcept empties the other slots of a database. It propagates the keys, because the replicas and the AOF do not
// know which slots were incoming at this point of the stream.
func (c *Ctx) flushExcept(db int, kept *slots.Set) {
	for s := range slots.Slot(slots.Count) {
		if !kept.Has(s) && c.KS.CountKeysIn(db, s) > 0 {
			c.flushPart(db, s)
		}
	}
}

func (c *Ctx) flushPart(db int, s slots.Slot) {
	effect, part := [][]byte{[]byte("DEL")}, c.KS.Part(db, s)
	for cursor, done := uint64(0), !c.Propagates(); !done; {
		effect = effect[:1]
		cursor, done = part.Scan(cursor, ScanStep, func(e keyspace.Entry) { effect = append(effect, e.Key()) })
		if len(effect) > 1 {
			c.Propagate(db, effect...)
		}
	}
	c.Stats.Dirty += int64(part.Len())
	part.Clear()
}

// FlushesKeyByKey reports whether the bound command is a valid flush that would have to name many keys in the
// replication stream. The caller should then call FlushTenantSlot for each slot before it takes the global lock.
func (c *Ctx) FlushesKeyByKey() bool {
	const manyKeys = 10_000
	t := c.Spec.flushedTenant(c.C, c.C.DB)
	if t == 0 {
		return false
	}
	hasMode := len(c.Args) == 2 && (EqualFold(c.Args[1], "sync") || EqualFold(c.Args[1], "async"))
	valid := len(c.Args) == 1 || hasMode || c.Spec.Name == "flushdb" && IsSlotFlush(c.C, c.Args)
	kept, ok := c.slotsKeptByFlush(t)
	return valid && ok && kept != nil && c.KS.TenantSize(t) > manyKeys
}

// FlushTenantSlot applies the bound flush to one slot, whose lock the caller holds.
func (c *Ctx) FlushTenantSlot(s slots.Slot) {
	t := slots.TenantOf(c.C.DB)
	for db := t.DB(0); db < t.DB(slots.TenantDatabases); db++ {
		if db != c.C.DB && c.Spec.Name != "flushall" || c.KS.CountKeysIn(db, s) == 0 {
			continue
		}
		if kept, ok := c.slotsKeptByFlush(t); ok && kept != nil && !kept.Has(s) {
			c.flushPart(db, s)
		}
	}
}
