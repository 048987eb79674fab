package command

import (
	"strconv"
	"time"

	"clusternode/cluster"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func clusterAddSlots(c *Ctx) {
	if list, ok := c.slotList(); ok {
		c.addSlots(list)
	}
}

func clusterAddSlotsRange(c *Ctx) {
	if list, ok := c.slotRanges(); ok {
		c.addSlots(list)
	}
}

func (c *Ctx) addSlots(list []slots.Range) {
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.AddSlots(now, list) })
}

func clusterDelSlots(c *Ctx) {
	if list, ok := c.slotList(); ok {
		c.delSlots(list)
	}
}

func clusterDelSlotsRange(c *Ctx) {
	if list, ok := c.slotRanges(); ok {
		c.delSlots(list)
	}
}

func (c *Ctx) delSlots(list []slots.Range) {
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.DelSlots(now, list) })
}

func clusterFlushSlots(c *Ctx) {
	empty := c.clusterEmpty()
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.FlushSlots(now, empty) })
}

func clusterBumpEpoch(c *Ctx) {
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

func clusterSetConfigEpoch(c *Ctx) {
	epoch, ok := c.intArg(c.Args[2])
	switch {
	case !ok:
	case epoch < 0:
		c.W.Error("ERR Invalid config epoch specified: " + decimal(epoch))
	default:
		c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.SetConfigEpoch(now, uint64(epoch)) })
	}
}

func clusterMeet(c *Ctx) {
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
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.Meet(now, ip, int(port), int(busPort)) })
}

func clusterForget(c *Ctx) {
	id := resp.Quoted(c.Args[2])
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.Forget(now, id) })
}

func clusterAcceptLoss(c *Ctx) {
	var ids []string
	for _, arg := range c.Args[2:] {
		ids = append(ids, resp.Quoted(arg))
	}
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.AcceptLoss(now, ids) })
}

func clusterDismiss(c *Ctx) {
	if err := c.Env.Retained.Dismiss(string(c.Args[2])); err != nil {
		c.W.Error("ERR Cannot dismiss '" + resp.Quoted(c.Args[2]) + "': " + err.Error())
		return
	}
	c.W.OK()
}

func clusterReplicate(c *Ctx) {
	switch {
	case len(c.Args) == 3:
		id, empty := resp.Quoted(c.Args[2]), c.clusterEmpty()
		c.leaveShard(func(m *cluster.Machine, now time.Duration) error { return m.Replicate(now, id, empty) })
	case len(c.Args) == 4 && equalFold(c.Args[2], "no") && equalFold(c.Args[3], "one"):
		c.detach()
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
func (c *Ctx) detach() {
	if !c.Env.Cluster.View().IsReplica() {
		c.W.OK()
		return
	}
	detached := c.leaveShard(func(m *cluster.Machine, now time.Duration) error {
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

func clusterReset(c *Ctx) {
	hard := false
	switch {
	case len(c.Args) > 3:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	case len(c.Args) == 3 && equalFold(c.Args[2], "hard"):
		hard = true
	case len(c.Args) == 3 && !equalFold(c.Args[2], "soft"):
		c.W.Error(resp.ErrSyntax)
		return
	}
	empty := c.clusterEmpty()
	c.leaveShard(func(m *cluster.Machine, now time.Duration) error { return m.Reset(now, hard, empty) })
}

// leaveShard is changeCluster for a change that an in-sync replica may make only after its primary has released it.
func (c *Ctx) leaveShard(f func(m *cluster.Machine, now time.Duration) error) (ok bool) {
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

func clusterSaveConfig(c *Ctx) {
	c.changeCluster(func(m *cluster.Machine, _ time.Duration) error {
		m.RequestSave()
		return nil
	})
}

func clusterFailover(c *Ctx) {
	mode := cluster.FailoverAgreed
	switch {
	case len(c.Args) > 3:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	case len(c.Args) == 2:
	case equalFold(c.Args[2], "force"):
		mode = cluster.FailoverForce
	case equalFold(c.Args[2], "takeover"):
		mode = cluster.FailoverTakeover
	default:
		c.W.Error(resp.ErrSyntax)
		return
	}
	c.changeCluster(func(m *cluster.Machine, now time.Duration) error { return m.Failover(now, mode) })
	if node, ok := c.Env.Node.(PromotionWaiter); ok && mode == cluster.FailoverTakeover && !c.C.Has(ClientInExec) {
		node.AwaitPromotion()
	}
}

func clusterFailureReports(c *Ctx) {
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
