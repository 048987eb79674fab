package cluster

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	clusterAdmin = core.Admin | core.Stale | core.NoAsyncLoading
	clusterRead  = core.Stale
	// clusterShared is for the subcommands of package internal/sharedstate/sharing, which wait for other nodes.
	clusterShared = core.ConfigFlags | core.NoMulti
)

var slotStatsTips = []string{"nondeterministic_output", "request_policy:all_shards"}

var clusterScanTips = []string{"nondeterministic_output", "request_policy:special", "response_policy:special"}

// Specs are CLUSTER and the commands that set a client's cluster modes.
// What changes the configuration waits for the disk, so it blocks.
var Specs = []*core.Spec{
	{Name: "cluster", Arity: -2, Traits: trait.NoTenants | trait.ClusterOnly,
		Subs: append(clusterMoveSpecs, []*core.Spec{
			{Name: "acceptloss", Arity: -3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterAcceptLoss)},
			{Name: "acceptrollback", Arity: 2, Flags: clusterAdmin, Blocks: true,
				Handler: inCluster(clusterAcceptRollback)},
			{Name: "addslots", Arity: -3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterAddSlots)},
			{Name: "addslotsrange", Arity: -4, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterAddSlotsRange)},
			{Name: "autopilot", Arity: -2, Flags: clusterAdmin, Tips: core.TipsNondeterministic, Blocks: true,
				Handler: inCluster(clusterAutopilot)},
			{Name: "bumpepoch", Arity: 2, Flags: clusterAdmin, Tips: core.TipsNondeterministic, Blocks: true,
				Handler: inCluster(clusterBumpEpoch)},
			{Name: "config", Arity: -4, Flags: clusterShared, Blocks: true},
			{Name: "count-failure-reports", Arity: 3, Flags: core.Admin | core.Stale, Tips: core.TipsNondeterministic,
				Blocks: true, Handler: inCluster(clusterFailureReports)},
			{Name: "countkeysinslot", Arity: 3, Flags: clusterRead, Handler: inCluster(clusterCountKeys)},
			{Name: "delslots", Arity: -3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterDelSlots)},
			{Name: "delslotsrange", Arity: -4, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterDelSlotsRange)},
			{Name: "dismiss", Arity: 3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterDismiss)},
			{Name: "events", Arity: -2, Flags: core.Loading | core.Stale, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterEvents)},
			{Name: "failover", Arity: -2, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterFailover)},
			{Name: "flushslot", Arity: -3, Flags: core.Write | core.Admin | core.NoAsyncLoading, Cats: core.CatKeyspace,
				Lock: core.LockGate, Handler: clusterFlushSlot},
			{Name: "flushslots", Arity: 2, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterFlushSlots)},
			{Name: "forget", Arity: 3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterForget)},
			{Name: "getkeysinslot", Arity: 4, Flags: clusterRead, Tips: core.TipsNondeterministic, Lock: core.LockScan,
				Handler: inCluster(clusterGetKeys)},
			{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: inCluster(clusterHelp)},
			{Name: "info", Arity: 2, Flags: clusterRead, Tips: core.TipsNondeterministic, Handler: inCluster(clusterInfo)},
			{Name: "keysample", Arity: -3, Flags: core.Admin | core.NoScript | core.Stale | core.SkipSlowlog,
				Tips: core.TipsNondeterministic, Lock: core.LockScan, Handler: inCluster(clusterKeySample)},
			{Name: "keyslot", Arity: 3, Flags: clusterRead, Handler: inCluster(clusterKeySlot)},
			{Name: "links", Arity: 2, Flags: clusterRead, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterLinks)},
			{Name: "meet", Arity: -4, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterMeet)},
			{Name: "myid", Arity: 2, Flags: clusterRead,
				Handler: inCluster(func(c *core.Ctx) { c.W.BulkString(c.Env.Cluster.View().MyID()) })},
			{Name: "myshardid", Arity: 2, Flags: clusterRead, Tips: core.TipsNondeterministic,
				Handler: inCluster(func(c *core.Ctx) { c.W.BulkString(c.Env.Cluster.View().MyShardID()) })},
			{Name: "nodes", Arity: 2, Flags: clusterRead, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterNodes)},
			{Name: "probe", Arity: 3, Flags: clusterShared, Tips: core.TipsNondeterministic, Blocks: true,
				Handler: inCluster(clusterProbe)},
			{Name: "replicas", Arity: 3, Flags: core.Admin | core.Stale, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterReplicas)},
			{Name: "replicate", Arity: -3, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterReplicate)},
			{Name: "reset", Arity: -2, Flags: core.Admin | core.NoScript | core.Stale, Blocks: true,
				Handler: inCluster(clusterReset)},
			{Name: "saveconfig", Arity: 2, Flags: clusterAdmin, Blocks: true, Handler: inCluster(clusterSaveConfig)},
			{Name: "set-config-epoch", Arity: 3, Flags: clusterAdmin, Blocks: true,
				Handler: inCluster(clusterSetConfigEpoch)},
			{Name: "setslot", Arity: -4, Flags: clusterAdmin, Blocks: true, Handler: SetSlotHandler(nil, nil)},
			{Name: "shards", Arity: 2, Flags: core.Loading | core.Stale, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterShards)},
			{Name: "shared", Arity: -3, Flags: clusterShared, Tips: core.TipsNondeterministic, Blocks: true},
			{Name: "slaves", Arity: 3, Flags: core.Admin | core.Stale, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterReplicas)},
			{Name: "slot-stats", Arity: -4, Flags: core.Loading | core.Stale, Tips: slotStatsTips, Lock: core.LockScan,
				Handler: inCluster(clusterSlotStats)},
			{Name: "slots", Arity: 2, Flags: core.Loading | core.Stale, Tips: core.TipsNondeterministic,
				Handler: inCluster(clusterSlots)},
			{Name: "tenant", Arity: -3, Flags: clusterShared, Tips: core.TipsNondeterministic, Blocks: true},
			{Name: "region", Arity: -2, Flags: clusterAdmin, Tips: core.TipsNondeterministic, Blocks: true,
				Handler: inCluster(clusterRegion)},
			{Name: "voters", Arity: -2, Flags: clusterAdmin, Tips: core.TipsNondeterministic, Blocks: true,
				Handler: inCluster(clusterVoters)},
		}...)},
	{Name: "asking", Arity: 1, Flags: core.Fast, Traits: trait.NoTenants | trait.ClusterOnly, Cats: core.CatConnection,
		Handler: inCluster(asking)},
	{Name: "clusterscan", Arity: -2, Flags: core.ReadOnly, Traits: trait.NoTenants | trait.ClusterOnly,
		Cats: core.CatKeyspace, Keys: []core.KeySpec{core.One(1, core.KeyNotKey)}, Tips: clusterScanTips,
		Cost: clusterScanCost, Handler: inCluster(clusterScan)},
	{Name: "trimslots", Arity: -5, Flags: core.Write, Traits: trait.NoTenants | trait.NodePortOnly,
		Cats: core.CatKeyspace | core.CatDangerous, Lock: core.LockGate, Handler: trimSlots},
	{Name: "readonly", Arity: 1, Flags: core.Loading | core.Stale | core.Fast,
		Traits: trait.NoTenants | trait.ClusterOnly, Cats: core.CatConnection, Handler: whereRedirected(readOnly)},
	{Name: "readwrite", Arity: 1, Flags: core.Loading | core.Stale | core.Fast,
		Traits: trait.NoTenants | trait.ClusterOnly, Cats: core.CatConnection, Handler: whereRedirected(readWrite)},
}

// inCluster is a handler that wants cluster support.
func inCluster(h core.Handler) core.Handler {
	return func(c *core.Ctx) {
		if c.Env.Cluster == nil || c.C.Has(core.ClientProxied) {
			c.W.Error(resp.ErrNoCluster)
			return
		}
		h(c)
	}
}

// whereRedirected is inCluster, except for clients that declared CLIENT CAPA redirect.
func whereRedirected(h core.Handler) core.Handler {
	guarded := inCluster(h)
	return func(c *core.Ctx) {
		if c.C.Has(core.ClientRedirects) {
			h(c)
		} else {
			guarded(c)
		}
	}
}

// The modes of a client. ASKING holds for the next command only: the dispatcher
// clears it.
func asking(c *core.Ctx) {
	c.C.Flags |= core.ClientAsking
	c.W.OK()
}

func readOnly(c *core.Ctx) {
	c.C.Flags |= core.ClientReadOnly
	c.W.OK()
}

func readWrite(c *core.Ctx) {
	c.C.Flags &^= core.ClientReadOnly
	c.W.OK()
}

// changeCluster runs f on the machine and replies OK or the error.
func changeCluster(c *core.Ctx, f func(m *cluster.Machine, now time.Duration) error) {
	if err := c.Env.Cluster.Do(f); err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.OK()
}

// stopped runs f with the world stopped: the handlers of commands that block
// have left the keyspace.
func stopped(c *core.Ctx, f func()) {
	if c.Locker == keyspace.NoLock { // inside EXEC, which has stopped it
		f()
		return
	}
	c.KS.Gate(f)
}

// clusterEmpty reports whether the node holds no keys, besides those of lost slots. Their deletion waits for
// heartbeats, which never come if the other nodes have already forgotten this one.
func clusterEmpty(c *core.Ctx) bool {
	kept := slots.Full()
	empty := true
	stopped(c, func() {
		if v := c.Env.Cluster.View(); v.Hidden != nil {
			kept.Subtract(v.Hidden)
			if v.Incoming != nil {
				kept.Union(v.Incoming)
			}
		}
		for s := range kept.All() {
			if empty = c.KS.SlotSize(s) == 0; !empty {
				return
			}
		}
	})
	return empty
}

// slotArg reads a slot; ok is false after the error was replied.
func slotArg(c *core.Ctx, arg []byte) (slots.Slot, bool) {
	n, ok := core.IntBetween(c, arg, 0, slots.Count-1, core.ErrSlot)
	return slots.Slot(n), ok
}

// slotList reads the arguments of ADDSLOTS and DELSLOTS.
func slotList(c *core.Ctx) ([]slots.Range, bool) {
	list := make([]slots.Range, 0, len(c.Args)-2)
	for _, a := range c.Args[2:] {
		s, ok := slotArg(c, a)
		if !ok {
			return nil, false
		}
		list = append(list, slots.One(s))
	}
	return list, true
}

// slotRanges reads the arguments of ADDSLOTSRANGE and DELSLOTSRANGE.
func slotRanges(c *core.Ctx) ([]slots.Range, bool) {
	if len(c.Args)%2 != 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return nil, false
	}
	var list []slots.Range
	for i := 2; i < len(c.Args); i += 2 {
		first, ok := slotArg(c, c.Args[i])
		if !ok {
			return nil, false
		}
		last, ok := slotArg(c, c.Args[i+1])
		if !ok {
			return nil, false
		}
		if first > last {
			c.W.Error("ERR start slot number " + core.Decimal(int64(first)) + " is greater than end slot number " + core.Decimal(int64(last)))
			return nil, false
		}
		list = append(list, slots.Range{First: first, Last: last})
	}
	return list, true
}
