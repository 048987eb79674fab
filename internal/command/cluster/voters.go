package cluster

import (
	"errors"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/region"
	"clusternode/keyspace"
	"clusternode/resp"
)

// A change of the voters is repeated at votersRetry until it is complete, for at most votersPatience.
const (
	votersRetry    = 20 * time.Millisecond
	votersPatience = 10 * time.Second
)

func clusterVoters(c *core.Ctx) {
	switch args := c.Args[2:]; {
	case len(args) == 0, len(args) == 1 && core.EqualFold(args[0], "list"):
		writeVoters(c, c.Env.Cluster.View().Voters())
	case len(args) == 2 && core.EqualFold(args[0], "set"):
		if n, ok := core.IntBetween(c, args[1], 0, 5, "ERR The number of voters must be 0, 3 or 5"); ok {
			changeVoters(c, func(m *cluster.Machine, now time.Duration) error { return m.SetVoters(now, int(n)) })
		}
	case len(args) == 2 && core.EqualFold(args[0], "remove"):
		id := resp.Quoted(args[1])
		changeVoters(c, func(m *cluster.Machine, now time.Duration) error { return m.RemoveVoter(now, id) })
	case len(args) == 1 && core.EqualFold(args[0], "force"):
		changeVoters(c, (*cluster.Machine).ForceVoters)
	default:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
	}
}

func clusterAcceptRollback(c *core.Ctx) { changeVoters(c, (*cluster.Machine).AcceptRollback) }

// changeVoters is changeCluster for a change that other nodes must agree to.
func changeVoters(c *core.Ctx, f func(m *cluster.Machine, now time.Duration) error) {
	if err := awaitAgreement(c, f); err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.OK()
}

// awaitAgreement repeats f while it waits for other nodes. A transaction holds back their answers, so it does not wait.
func awaitAgreement(c *core.Ctx, f func(m *cluster.Machine, now time.Duration) error) error {
	pending := func(err error) bool {
		return errors.As(err, new(*cluster.VotersPending)) || errors.As(err, new(*cluster.AutopilotPending)) || errors.As(err, new(*region.Pending))
	}
	err := c.Env.Cluster.Do(f)
	for end := time.Now().Add(votersPatience); pending(err) && c.Locker != keyspace.NoLock && time.Now().Before(end); {
		time.Sleep(votersRetry)
		err = c.Env.Cluster.Do(f)
	}
	return err
}

func writeVoters(c *core.Ctx, v cluster.Voters) {
	number := func(name string, n int64) {
		c.W.BulkString(name)
		c.W.Int(n)
	}
	list := func(name string, ids []string) {
		c.W.BulkString(name)
		c.W.Strings(ids)
	}
	c.W.Map(12)
	writeTextField(c, "state", v.State)
	number("wanted", int64(v.Wanted))
	number("generation", int64(v.Generation))
	number("version", int64(v.Version))
	writeTextField(c, "leader", v.Leader)
	writeTextField(c, "waits-for", v.WaitsFor)
	list("voters", v.IDs)
	list("former", v.Former)
	list("abstaining", v.Abstaining)
	list("witnesses", v.Witnesses)
	number("reachable", int64(v.Reachable))
	number("quorum", int64(v.Quorum))
}
