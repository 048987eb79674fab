package cluster

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// Valkey's CLUSTER FLUSHSLOT and Redis' TRIMSLOTS delete the keys of slots. Both servers replicate them verbatim, so they also
// run outside cluster mode if they come from a primary or an AOF. This server replicates them as DEL or UNLINK, which every
// replica understands.

func clusterFlushSlot(c *core.Ctx) {
	if !canDeleteSlots(c) {
		return
	}
	if len(c.Args) > 4 {
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	}
	slot, ok := slotArg(c, c.Args[2])
	if !ok {
		return
	}
	async := c.Env.Settings.LazyUserFlush.Load()
	if len(c.Args) == 4 {
		if async = core.EqualFold(c.Args[3], "async"); !async && !core.EqualFold(c.Args[3], "sync") {
			c.W.Error(resp.ErrSyntax)
			return
		}
	}
	if refuseIncoming(c, slot) {
		return
	}
	var set slots.Set
	set.Add(slot)
	deleteSlots(c, &set, async, func(k *core.Key) bool {
		c.Env.ImportWatches.NoteDeletion(c.C, k.DB)
		return core.DeleteKey(c, k)
	})
	c.W.OK()
}

// trimSlots is TRIMSLOTS RANGES numranges start end [start end ...].
func trimSlots(c *core.Ctx) {
	if !canDeleteSlots(c) {
		return
	}
	if !core.EqualFold(c.Args[1], "ranges") {
		c.W.Error("ERR missing ranges argument")
		return
	}
	n, ok := core.IntArg(c, c.Args[2])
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
	if !c.C.Has(core.ClientPrimary) {
		t := c.Env.Cluster.View().Table
		for s := range set.All() {
			if t.Mine(s) || t.Importing(s) != slots.NoNode {
				c.W.Error("ERR the slot " + core.Decimal(int64(s)) + " is served by this node")
				return
			}
			if refuseIncoming(c, s) {
				return
			}
		}
	}
	deleteSlots(c, &set, true, c.Remove) // Redis sends no keyspace notifications
	c.W.OK()
}

func canDeleteSlots(c *core.Ctx) bool {
	table := c.Env.Table
	switch {
	case c.C.Has(core.ClientPrimary):
		return true
	case c.Env.Cluster == nil:
		c.W.Error(resp.ErrNoCluster)
		return false
	case table.Renamed("flushall") && table.Renamed("flushdb"): // the operator wants no client to delete keys in bulk
		c.W.Error("ERR '" + c.Spec.FullName() + "' is disabled, because rename-command hides FLUSHALL and FLUSHDB. " +
			"List the keys with CLUSTER GETKEYSINSLOT and delete them, or restart the node without those directives")
		return false
	}
	return true
}

// refuseIncoming replies with an error if an atomic migration is filling the slot: it would complete without the deleted keys.
func refuseIncoming(c *core.Ctx, s slots.Slot) bool {
	if c.C.Has(core.ClientPrimary) {
		return false
	}
	if in := c.Env.Cluster.View().Incoming; in == nil || !in.Has(s) {
		return false
	}
	c.W.Error("ERR Slot " + core.Decimal(int64(s)) + " is being imported. Cancel the migration first")
	return true
}

// deleteSlots calls remove for the keys of hash slots in all databases, and propagates their deletion. The caller holds the gate.
func deleteSlots(c *core.Ctx, set *slots.Set, unlink bool, remove func(*core.Key) bool) {
	c.PropagateNothing()
	var stored slots.Set
	for s := range set.All() {
		stored.Add(c.Env.Pinning.Fold(s))
	}
	for s := range stored.All() {
		deleteInSlot(c, s, set, unlink, remove)
	}
}

// deleteInSlot is deleteSlots for the keys that are stored in s, into which other hash slots may be folded.
func deleteInSlot(c *core.Ctx, s slots.Slot, set *slots.Set, unlink bool, remove func(*core.Key) bool) {
	effect := [][]byte{[]byte("DEL")}
	if unlink {
		effect[0] = []byte("UNLINK")
	}
	folded := c.Env.Pinning.Slots() < slots.Count
	for db, part := range c.KS.SlotParts(s) {
		for cursor, done := uint64(0), part.Len() == 0; !done; {
			effect = effect[:1]
			cursor, done = part.Scan(cursor, core.ScanStep, func(e keyspace.Entry) {
				if !folded || set.Has(slots.Of(e.Key())) {
					effect = append(effect, bytes.Clone(e.Key()))
				}
			})
			for _, key := range effect[1:] {
				remove(&core.Key{Bytes: key, Slot: s, Hash: c.KS.Hash(key), DB: db, Part: part})
			}
			if len(effect) > 1 {
				c.Propagate(db, effect...)
			}
		}
	}
}
