package server

import (
	"math"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// Specs are the commands about the node as a whole.
var Specs = []*core.Spec{
	{Name: "dbsize", Arity: 1, Flags: core.ReadOnly | core.Fast,
		Traits: trait.Scoped | trait.EveryShard | trait.WholeDB, Cats: core.CatKeyspace,
		Tips: []string{"request_policy:all_shards", "response_policy:agg_sum"}, Lock: core.LockScan, Tries: true,
		Handler: dbSize},
	{Name: "flushdb", Arity: -1, Flags: core.Write, Traits: trait.Scoped | trait.EveryShard | trait.WholeDB,
		Cats: core.CatKeyspace | core.CatDangerous, Tips: core.TipsAllShards, Lock: core.LockGate,
		Handler: func(c *core.Ctx) { flush(c, false) }},
	{Name: "flushall", Arity: -1, Flags: core.Write, Traits: trait.Scoped | trait.EveryShardAlways,
		Cats: core.CatKeyspace | core.CatDangerous, Tips: core.TipsAllShards, Lock: core.LockGate,
		Handler: func(c *core.Ctx) { flush(c, true) }},
	{Name: "swapdb", Arity: 3, Flags: core.Write | core.Fast, Traits: trait.Scoped,
		Cats: core.CatKeyspace | core.CatDangerous, Lock: core.LockGate, Handler: swapDB},
	{Name: "info", Arity: -1, Flags: core.Loading | core.Stale, Traits: trait.Scoped | trait.ShardStats,
		Cats: core.CatDangerous,
		Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"}, Blocks: true,
		Tries: true},
	{Name: "time", Arity: 1, Flags: core.Loading | core.Stale | core.Fast, Traits: trait.Neutral,
		Tips: core.TipsNondeterministic, Handler: clock},
	{Name: "shutdown", Arity: -1,
		Flags:  core.Admin | core.NoScript | core.Loading | core.Stale | core.NoMulti | core.AllowBusy,
		Traits: trait.NoTenants, Blocks: true},
	memorySpec,
}

func dbSize(c *core.Ctx) {
	if n, ok := c.KS.Count(c.Locker, c.C.DB); ok {
		c.W.Int(int64(n))
	} else {
		c.GiveUp()
	}
}

// flush removes the keys of the client's database, or of all of them.
func flush(c *core.Ctx, all bool) {
	async := c.Env.Settings.LazyUserFlush.Load()
	switch {
	case len(c.Args) == 2 && core.EqualFold(c.Args[1], "async"):
		async = true
	case len(c.Args) == 2 && core.EqualFold(c.Args[1], "sync"):
		async = false
	case c.FlushesTenant() && core.IsSlotFlush(c.C, c.Args):
	case len(c.Args) > 1:
		c.W.Error(resp.ErrSyntax)
		return
	}
	if c.FlushesTenant() {
		core.FlushTenant(c, all)
		return
	}
	c.ForcePropagate() // empty databases may be full elsewhere
	if all {
		c.Stats.Dirty += int64(c.KS.FlushAll(async))
		for db := range c.KS.Databases() {
			core.WakeBlockedClients(c, db)
		}
	} else {
		c.Stats.Dirty += int64(c.KS.FlushDB(c.C.DB, async))
		core.WakeBlockedClients(c, c.C.DB)
	}
	if c.Env.Events != nil {
		c.Env.Events.Flushed(c)
	}
	c.W.OK()
}

func swapDB(c *core.Ctx) {
	if c.C.Has(core.ClientTenant) {
		c.W.Error("ERR SWAPDB is not available to a tenant")
		return
	}
	if c.Env.Cluster != nil {
		c.W.Error("ERR SWAPDB is not allowed in cluster mode")
		return
	}
	a, ok := core.IntBetween(c, c.Args[1], math.MinInt32, math.MaxInt32, "ERR invalid first DB index")
	if !ok {
		return
	}
	b, ok := core.IntBetween(c, c.Args[2], math.MinInt32, math.MaxInt32, "ERR invalid second DB index")
	if !ok {
		return
	}
	if n := int64(c.KS.Databases()); a < 0 || a >= n || b < 0 || b >= n {
		c.W.Error(resp.ErrDBIndex)
		return
	}
	if a != b {
		c.KS.SwapDB(int(a), int(b))
		if c.Env.Events != nil {
			c.Env.Events.Swapped(c)
		}
		core.WakeBlockedClients(c, int(a))
		core.WakeBlockedClients(c, int(b))
	}
	c.Stats.Dirty++
	c.W.OK()
}

// clock replies seconds and microseconds of the wall clock.
func clock(c *core.Ctx) {
	var now time.Time
	if owner, ok := c.Owner.(interface{ FrozenTime() time.Time }); ok && c.C.Has(core.ClientInExec) {
		now = owner.FrozenTime()
	} else {
		now = time.Now()
	}
	c.W.Array(2)
	c.W.BulkInt(now.Unix())
	c.W.BulkInt(int64(now.Nanosecond() / 1000))
}
