package gossip

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// hangingDisk is a disk in memory on which the creation of files can be held up.
type hangingDisk struct {
	*vfs.Disk
	gate chan struct{} // full while it hangs
}

func (d *hangingDisk) Create(name string) (vfs.File, error) {
	d.gate <- struct{}{}
	<-d.gate
	return d.Disk.Create(name)
}

// hang stops the node's disk until resume is called or the test ends.
func (n *testNode) hang() (resume func()) {
	gate, hangs := n.cfg.FS.(*hangingDisk).gate, true
	gate <- struct{}{}
	resume = func() {
		if hangs {
			hangs = false
			<-gate
		}
	}
	n.t.Cleanup(resume)
	return resume
}

// startWithReplica starts three primaries and a replica of the first, on disks that can hang.
func startWithReplica(t *testing.T) (nodes []*testNode, replica *testNode) {
	with := func(d cluster.Data) func(*Config) {
		return func(c *Config) {
			c.FS = &hangingDisk{vfs.NewDisk(c.Dir), make(chan struct{}, 1)}
			c.Data = func() cluster.Data { return d }
		}
	}
	nodes = startCluster(t, 3, with(cluster.Data{Offset: 100, History: 1}))
	replica = startNode(t, "replica", with(cluster.Data{Offset: 100, History: 1, Synced: true, FromPrimary: true}))
	replica.meet(nodes[0])
	poll.Until(t, func() bool { return replica.ok(4) }, "the cluster to be known")
	require.NoError(t, replica.Do(func(m *cluster.Machine, now time.Duration) error { return m.Replicate(now, nodes[0].id(), true) }))
	for _, n := range nodes {
		poll.Until(t, func() bool { return n.lists("slave " + nodes[0].id()) }, "the replica to be known")
	}
	return nodes, replica
}

func (n *testNode) lists(text string) bool {
	return strings.Contains(string(n.View().AppendNodes(nil, cluster.Entrance{})), text)
}

// begin is Do that returns when f has run.
func (n *testNode) begin(f func(m *cluster.Machine, now time.Duration) error) <-chan error {
	ran, done := make(chan struct{}), make(chan error, 1)
	go func() {
		done <- n.Do(func(m *cluster.Machine, now time.Duration) error {
			defer close(ran)
			return f(m, now)
		})
	}()
	<-ran
	return done
}

func saveConfig(m *cluster.Machine, _ time.Duration) error {
	m.RequestSave()
	return nil
}

// awaitRenewals waits until the node has a lease from heartbeats that it sends from now on, several times over.
func (n *testNode) awaitRenewals() {
	for range 3 {
		began := clock()
		poll.Until(n.t, func() bool { return time.Duration(n.d.lease.Load()) > began+testTimeout*9/10 }, "a new lease")
	}
}

func TestHeartbeatsGoOnDuringSyncedSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, fault := range map[string]error{"succeeds": nil, "fails": syscall.EIO} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes, _ := startWithReplica(t)
			a := nodes[0]
			nodes[1].hang()
			nodes[2].hang()
			nodes[1].begin(saveConfig)
			nodes[2].begin(saveConfig)
			resume := a.hang()
			first, second := a.begin(saveConfig), a.begin(saveConfig)
			a.awaitRenewals()
			require.Empty(t, first)
			require.Empty(t, second)
			if fault != nil {
				a.cfg.FS.(*hangingDisk).Fail("", fault, vfs.Always)
			}
			resume()
			require.ErrorIs(t, <-first, fault)
			require.ErrorIs(t, <-second, fault)
		})
	}
}

func TestVoteWaitsForSlowSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes, replica := startWithReplica(t)
	resume := nodes[1].hang()
	nodes[0].Close()
	poll.Until(t, func() bool { return nodes[1].log.contains("Failover auth granted") }, "the vote")
	nodes[2].awaitRenewals() // only the node with the slow disk can give them
	require.True(t, replica.View().IsReplica())
	resume()
	poll.Until(t, func() bool { return !replica.View().IsReplica() }, "the election")
}

func TestPromotionWaitsForSlowSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes, replica := startWithReplica(t)
	resume := replica.hang()
	done := replica.begin(func(m *cluster.Machine, now time.Duration) error { return m.Failover(now, cluster.FailoverTakeover) })
	nodes[0].awaitRenewals()
	require.True(t, replica.View().IsReplica())
	require.True(t, nodes[1].lists("slave "+nodes[0].id()))
	require.Empty(t, done)
	resume()
	require.NoError(t, <-done)
	require.False(t, replica.View().IsReplica())
	poll.Until(t, func() bool { return nodes[0].View().IsReplica() }, "the demotion")
}

func TestResetWaitsForSlowSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	_, replica := startWithReplica(t)
	old, resume := replica.id(), replica.hang()
	saved := replica.begin(saveConfig)
	reset := replica.begin(func(m *cluster.Machine, now time.Duration) error {
		return m.Reset(now, cluster.ResetRequest{Hard: true, Empty: true})
	})
	require.Equal(t, old, replica.id())
	resume()
	require.NoError(t, <-saved)
	require.NoError(t, <-reset)
	require.NotEqual(t, old, replica.id())
}

// A node saves what it learns in a MEET before it sends its next message.
func TestMeetOutlastsSlowSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for slow, name := range []string{"sender", "receiver"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := func(c *Config) { c.FS = &hangingDisk{vfs.NewDisk(c.Dir), make(chan struct{}, 1)} }
			nodes := []*testNode{startNode(t, "sender", disk), startNode(t, "receiver", disk)}
			resume := nodes[slow].hang()
			nodes[slow].begin(saveConfig)
			nodes[0].begin(func(m *cluster.Machine, now time.Duration) error {
				return m.Meet(now, "127.0.0.1", 6379, nodes[1].BusPort())
			})
			time.Sleep(testTimeout * 5 / 4)
			resume()
			poll.Until(t, func() bool { return nodes[0].log.contains("has joined") }, "the handshake")
		})
	}
}

// A replica publishes its view before the save, so the backlog never sees it as a new one.
func TestShardMessagesFollowTheViewDuringSlowSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes, replica := startWithReplica(t)
	resume, next := replica.hang(), nodes[1].id()
	done := replica.begin(func(m *cluster.Machine, now time.Duration) error { return m.Replicate(now, next, true) })
	poll.Until(t, func() bool { return replica.View().MyPrimaryID() == next }, "the new shard")
	shard := replica.d.pubsub.targets.Load().shard
	require.Len(t, shard, 1)
	require.Equal(t, next, shard[0].id)
	resume()
	require.NoError(t, <-done)
}
