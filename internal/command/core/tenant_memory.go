package core

import (
	"strings"

	"clusternode/internal/tenant"
	"clusternode/slots"
)

// slotShare caches Env.ownSlots for one slot table.
type slotShare struct {
	table *slots.Table
	slots int64
}

// ownSlots returns the number of slots by which the limits of sharded tenants are divided. Memory is not counted by
// slot. So while the node has keys of slots that it does not own, it takes the whole limit, and evicts nothing for them.
func (e *Env) ownSlots() int64 {
	v := e.Cluster.View()
	if v.Hidden != nil {
		return slots.Count
	}
	if share := e.share.Load(); share != nil && share.table == v.Table {
		return share.slots
	}
	share, importing := &slotShare{table: v.Table}, false
	for s := range slots.Slot(slots.Count) {
		if v.Table.Mine(s) {
			share.slots++
		}
		importing = importing || v.Table.Importing(s) != slots.NoNode
	}
	if importing {
		share.slots = slots.Count
	}
	e.share.Store(share)
	return share.slots
}

// TenantLimit returns the bytes that a tenant may use on this node. It is 0 if the tenant has no limit, or no slot in
// this shard.
func (e *Env) TenantLimit(d *tenant.Definition) int64 {
	switch {
	case d.MaxMemory == 0 || e.Cluster == nil:
		return d.MaxMemory
	case !d.Number.Pinned():
		own := e.ownSlots()
		return d.MaxMemory/slots.Count*own + d.MaxMemory%slots.Count*own/slots.Count // without overflow
	case e.Cluster.View().Table.Mine(d.Number.Slot()):
		return d.MaxMemory
	}
	return 0
}

// TenantLimit is Env.TenantLimit for the selected database. It is 0 for replicated and imported commands.
func (c *Ctx) TenantLimit() int64 {
	if t := c.Env.Tenants.OfDB(c.C.DB); t != nil && !FromPrimary(c) {
		return c.Env.TenantLimit(t.Definition())
	}
	return 0
}

// TenantPolicy returns the maxmemory-policy of a tenant's database. The keys of an unknown tenant are never evicted.
func (e *Env) TenantPolicy(db int) string {
	if t := e.Tenants.OfDB(db); t != nil {
		return t.Definition().Policy
	}
	return "noeviction"
}

// UsesLFU reports whether the keys of the selected database have LFU counters instead of access times.
func UsesLFU(c *Ctx) bool {
	if c.C.DB < slots.FirstTenantDB {
		return c.Env.Settings.LFU.Load()
	}
	return c.tenantLFU()
}

// tenantLFU stays a call, so that UsesLFU is small enough to be inlined.
//
//go:noinline
func (c *Ctx) tenantLFU() bool { return DatabaseUsesLFU(c.Env, c.C.DB) }

// DatabaseUsesLFU is UsesLFU for any database.
func DatabaseUsesLFU(e *Env, db int) bool {
	if db < slots.FirstTenantDB {
		return e.Settings.LFU.Load()
	}
	return strings.HasSuffix(e.TenantPolicy(db), "-lfu")
}

// ownInts is Settings.OwnInts for the selected database.
func (c *Ctx) ownInts() bool {
	if c.C.DB < slots.FirstTenantDB {
		return c.Env.Settings.OwnInts.Load()
	}
	return c.TenantLimit() > 0 && (c.tenantLFU() || strings.HasSuffix(c.Env.TenantPolicy(c.C.DB), "-lru"))
}
