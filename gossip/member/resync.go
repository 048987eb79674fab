package member

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/datasafety/discard"
	"clusternode/replication"
	"clusternode/slots"
)

// PrimaryCheck tells a replica what the cluster knows about its primary. It implements replica.Cluster.
type PrimaryCheck struct {
	Member *Member
	Filled func() *slots.Set // the slots in which the node has keys
}

// Sender describes the primary, as confirmed after since.
func (c PrimaryCheck) Sender(since time.Time) discard.Sender {
	filled, result := c.Filled(), make(chan discard.Sender, 1)
	_ = c.Member.node.Do(func(m *cluster.Machine, now time.Duration) error {
		result <- m.JudgePrimary(now, now-time.Since(since), filled)
		return nil
	}) // the result holds also if nodes.conf cannot be saved
	select {
	case s := <-result:
		return s
	default: // the node is stopping
		return discard.Sender{}
	}
}

// RefusesPrimary reports whether the primary has restarted with an older state.
func (c PrimaryCheck) RefusesPrimary() bool { return c.Member.node.View().RefusesPrimary() }

// RefuseReplica returns the error for a PSYNC that involves an old or a cloned directory, or "". about may be nil.
func (b *Member) RefuseReplica(about *replication.Replconf) string {
	switch {
	case b.node.View().RolledBack() || b.node.Returning():
		return "NOMASTERLINK Can't SYNC: this node was started from an old copy of its directory"
	case about != nil && b.node.HasRival(about.Member):
		return "NOMASTERLINK Can't SYNC: another running process has the node ID of this replica"
	}
	return ""
}
