package command

import (
	"bytes"

	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// Valkey's CLUSTER FLUSHSLOT and Redis' TRIMSLOTS delete the keys of slots. Both servers replicate them verbatim, so they also
// run outside cluster mode if they come from a primary or an AOF. This server replicates them as DEL or UNLINK, which every
// replica understands.

func clusterFlushSlot(c *Ctx) {
	if !c.canDeleteSlots() {
		return
	}
	if len(c.Args) > 4 {
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	}
	slot, ok := c.slotArg(c.Args[2])
	if !ok {
		return
	}
	async := c.Env.Settings.LazyUserFlush.Load()
	if len(c.Args) == 4 {
		if async = equalFold(c.Args[3], "async"); !async && !equalFold(c.Args[3], "sync") {
			c.W.Error(resp.ErrSyntax)
			return
		}
	}
	if c.refuseIncoming(slot) {
		return
	}
	var set slots.Set
	set.Add(slot)
	c.deleteSlots(&set, async, c.delete)
	c.W.OK()
}

// trimSlots is TRIMSLOTS RANGES numranges start end [start end ...].
func trimSlots(c *Ctx) {
	if !c.canDeleteSlots() {
		return
	}
	if !equalFold(c.Args[1], "ranges") {
		c.W.Error("ERR missing ranges argument")
		return
	}
	n, ok := c.intArg(c.Args[2])
	if !ok {
		return
	}
	bounds := c.Args[3:]
	if len(bounds)%2 != 0 || n != int64(len(bounds)/2) {
		c.W.Error("ERR invalid number of ranges")
		return
	}
	set, problem := parseSlotPairs(bounds)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	if !c.C.Has(ClientPrimary) {
		t := c.Env.Cluster.View().Table
		for s := range set.All() {
			if t.Mine(s) || t.Importing(s) != slots.NoNode {
				c.W.Error("ERR the slot " + decimal(int64(s)) + " is served by this node")
				return
			}
			if c.refuseIncoming(s) {
				return
			}
		}
	}
	c.deleteSlots(&set, true, c.Remove) // Redis sends no keyspace notifications
	c.W.OK()
}

func (c *Ctx) canDeleteSlots() bool {
	if c.Env.Cluster == nil && !c.C.Has(ClientPrimary) {
		c.W.Error(resp.ErrNoCluster)
		return false
	}
	return true
}

// refuseIncoming replies with an error if an atomic migration is filling the slot: it would complete without the deleted keys.
func (c *Ctx) refuseIncoming(s slots.Slot) bool {
	if c.C.Has(ClientPrimary) {
		return false
	}
	if in := c.Env.Cluster.View().Incoming; in == nil || !in.Has(s) {
		return false
	}
	c.W.Error("ERR Slot " + decimal(int64(s)) + " is being imported. Cancel the migration first")
	return true
}

// deleteSlots calls remove for the keys of hash slots in all databases, and propagates their deletion. The caller holds the gate.
func (c *Ctx) deleteSlots(set *slots.Set, unlink bool, remove func(*Key) bool) {
	c.PropagateNothing()
	var stored slots.Set
	for s := range set.All() {
		stored.Add(c.Env.Pinning.Fold(s))
	}
	for s := range stored.All() {
		c.deleteInSlot(s, set, unlink, remove)
	}
}

// deleteInSlot is deleteSlots for the keys that are stored in s, into which other hash slots may be folded.
func (c *Ctx) deleteInSlot(s slots.Slot, set *slots.Set, unlink bool, remove func(*Key) bool) {
	effect := [][]byte{[]byte("DEL")}
	if unlink {
		effect[0] = []byte("UNLINK")
	}
	folded := c.Env.Pinning.Slots() < slots.Count
	for db, part := range c.KS.SlotParts(s) {
		for cursor, done := uint64(0), part.Len() == 0; !done; {
			effect = effect[:1]
			cursor, done = part.Scan(cursor, scanStep, func(e keyspace.Entry) {
				if !folded || set.Has(slots.Of(e.Key())) {
					effect = append(effect, bytes.Clone(e.Key()))
				}
			})
			for _, key := range effect[1:] {
				remove(&Key{Bytes: key, Slot: s, Hash: c.KS.Hash(key), DB: db, Part: part})
			}
			if len(effect) > 1 {
				c.Propagate(db, effect...)
			}
		}
	}
}
