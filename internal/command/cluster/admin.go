package cluster

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

func clusterAddSlots(c *core.Ctx) {
	if list, ok := slotList(c); ok {
		addSlots(c, list)
	}
}

func clusterAddSlotsRange(c *core.Ctx) {
	if list, ok := slotRanges(c); ok {
		addSlots(c, list)
	}
}

func addSlots(c *core.Ctx, list []slots.Range) {
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.AddSlots(now, list) })
}

func clusterDelSlots(c *core.Ctx) {
	if list, ok := slotList(c); ok {
		delSlots(c, list)
	}
}

func clusterDelSlotsRange(c *core.Ctx) {
	if list, ok := slotRanges(c); ok {
		delSlots(c, list)
	}
}

func delSlots(c *core.Ctx, list []slots.Range) {
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.DelSlots(now, list) })
}

func clusterFlushSlots(c *core.Ctx) {
	empty := clusterEmpty(c)
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.FlushSlots(now, empty) })
}

func clusterBumpEpoch(c *core.Ctx) {
	var reply string
	err := c.Env.Cluster.Do(func(m *cluster.Machine, now time.Duration) (err error) {
		reply, err = m.BumpEpoch(now)
		return err
	})
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.SimpleString(reply)
}

func clusterSetConfigEpoch(c *core.Ctx) {
	epoch, ok := core.IntArg(c, c.Args[2])
	switch {
	case !ok:
	case epoch < 0:
		c.W.Error("ERR Invalid config epoch specified: " + core.Decimal(epoch))
	default:
		changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.SetConfigEpoch(now, uint64(epoch)) })
	}
}

func clusterMeet(c *core.Ctx) {
	if len(c.Args) > 5 {
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	}
	port, ok := resp.ParseInt(c.Args[3])
	if !ok {
		c.W.Error("ERR Invalid base port specified: " + resp.Quoted(c.Args[3]))
		return
	}
	busPort := port + cluster.BusPortOffset
	if len(c.Args) == 5 {
		if busPort, ok = resp.ParseInt(c.Args[4]); !ok {
			c.W.Error("ERR Invalid bus port specified: " + resp.Quoted(c.Args[4]))
			return
		}
	}
	ip := resp.Quoted(c.Args[2])
	if busPort == 0 { // Meet would take it for the default
		c.W.Error("ERR Invalid node address specified: " + ip + ":" + resp.Quoted(c.Args[3]))
		return
	}
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.Meet(now, ip, int(port), int(busPort)) })
}

func clusterForget(c *core.Ctx) {
	id := resp.Quoted(c.Args[2])
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.Forget(now, id) })
}

func clusterAcceptLoss(c *core.Ctx) {
	var ids []string
	for _, arg := range c.Args[2:] {
		ids = append(ids, resp.Quoted(arg))
	}
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.AcceptLoss(now, ids) })
}

func clusterDismiss(c *core.Ctx) {
	if err := c.Env.Retained.Dismiss(string(c.Args[2])); err != nil {
		c.W.Error("ERR Cannot dismiss '" + resp.Quoted(c.Args[2]) + "': " + err.Error())
		return
	}
	c.W.OK()
}

func clusterReplicate(c *core.Ctx) {
	switch {
	case len(c.Args) == 3:
		id, empty := resp.Quoted(c.Args[2]), clusterEmpty(c)
		leaveShard(c, func(m *cluster.Machine, now time.Duration) error { return m.Replicate(now, id, empty) })
	case len(c.Args) == 4 && core.EqualFold(c.Args[2], "no") && core.EqualFold(c.Args[3], "one"):
		detach(c)
	default:
		c.W.Error(resp.WrongArity("cluster|replicate"))
	}
}

const errPromotedMeanwhile = cluster.Error("ERR This node became a master before it could leave its shard, " +
	"and keeps its data. Check its role with CLUSTER NODES")

// detachPatience bounds the wait of REPLICATE NO ONE for the deletion of the keys, which continues afterwards.
const detachPatience = 10 * time.Second

// detach is CLUSTER REPLICATE NO ONE. The reply waits until the node is an empty primary, as the next command of a
// script expects. That cannot happen during EXEC.
func detach(c *core.Ctx) {
	if !c.Env.Cluster.View().IsReplica() {
		c.W.OK()
		return
	}
	detached := leaveShard(c, func(m *cluster.Machine, now time.Duration) error {
		if !c.Env.Cluster.View().IsReplica() {
			return errPromotedMeanwhile
		}
		return m.Detach(now)
	})
	node, ok := c.Env.Node.(PromotionWaiter)
	if !ok || !detached || c.Locker == keyspace.NoLock {
		return
	}
	node.AwaitPromotion()
	end := time.Now().Add(detachPatience)
	for !c.Env.Cluster.View().IsReplica() && !c.KS.Empty() && time.Now().Before(end) {
		time.Sleep(2 * time.Millisecond)
	}
}

func clusterReset(c *core.Ctx) {
	hard := false
	switch {
	case len(c.Args) > 3:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	case len(c.Args) == 3 && core.EqualFold(c.Args[2], "hard"):
		hard = true
	case len(c.Args) == 3 && !core.EqualFold(c.Args[2], "soft"):
		c.W.Error(resp.ErrSyntax)
		return
	}
	request := cluster.ResetRequest{Hard: hard, Empty: clusterEmpty(c), AtOnce: c.Locker == keyspace.NoLock}
	leaveShard(c, func(m *cluster.Machine, now time.Duration) error { return m.Reset(now, request) })
}

// leaveShard is changeCluster for a change that an in-sync replica may make only after its primary has released it.
func leaveShard(c *core.Ctx, f func(m *cluster.Machine, now time.Duration) error) (ok bool) {
	const attempts, pause = 300, 10 * time.Millisecond
	err := c.Env.Cluster.Do(f)
	// A transaction holds back the primary's answer.
	for i := 0; err == cluster.ErrInSync && i < attempts && c.Locker != keyspace.NoLock; i++ {
		time.Sleep(pause)
		err = c.Env.Cluster.Do(f)
	}
	if err != nil {
		c.W.Error(err.Error())
		return false
	}
	c.W.OK()
	return true
}

func clusterSaveConfig(c *core.Ctx) {
	changeCluster(c, func(m *cluster.Machine, _ time.Duration) error {
		m.RequestSave()
		return nil
	})
}

func clusterFailover(c *core.Ctx) {
	mode := cluster.FailoverAgreed
	switch {
	case len(c.Args) > 3:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	case len(c.Args) == 2:
	case core.EqualFold(c.Args[2], "force"):
		mode = cluster.FailoverForce
	case core.EqualFold(c.Args[2], "takeover"):
		mode = cluster.FailoverTakeover
	default:
		c.W.Error(resp.ErrSyntax)
		return
	}
	changeCluster(c, func(m *cluster.Machine, now time.Duration) error { return m.Failover(now, mode) })
	if node, ok := c.Env.Node.(PromotionWaiter); ok && mode == cluster.FailoverTakeover && !c.C.Has(core.ClientInExec) {
		node.AwaitPromotion()
	}
}

func clusterFailureReports(c *core.Ctx) {
	id, count := resp.Quoted(c.Args[2]), 0
	err := c.Env.Cluster.Do(func(m *cluster.Machine, now time.Duration) (err error) {
		count, err = m.FailureReports(now, id)
		return err
	})
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.Int(int64(count))
}

// PromotionWaiter is implemented by a Node that accepts writes only some time after the cluster has promoted it.
type PromotionWaiter interface{ AwaitPromotion() }
