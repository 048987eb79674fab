package gossip

import (
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

func (n *testNode) boot() (b cluster.Boot) {
	_ = n.Do(func(m *cluster.Machine, _ time.Duration) error { b = m.Boot(); return nil }) // the save may fail
	return b
}

func startOnDisks(t *testing.T, change ...func(*Config)) (nodes []*testNode, disks []*vfs.Disk) {
	nodes = startCluster(t, 3, append(change, func(c *Config) {
		disks = append(disks, vfs.NewDisk(c.Dir))
		c.FS = disks[len(disks)-1]
	})...)
	for _, n := range nodes {
		n.cfg.Cluster.BusPort = n.BusPort()
	}
	return nodes, disks
}

// Every start on a full disk is a later incarnation that gets a lease, also if no node can save.
func TestRestartsOnFullDisks(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var unsaved atomic.Int32
	nodes, disks := startOnDisks(t, func(c *Config) {
		c.Unsaved = func(err error) { unsaved.Add(map[bool]int32{true: 1, false: -1}[err != nil]) }
	})
	restart := func(i int) {
		before := nodes[i].boot()
		nodes[i].Close()
		disks[i].Fail("", syscall.ENOSPC, vfs.Always)
		nodes[i].start()
		poll.Until(t, func() bool { return nodes[i].Leased() > 0 }, "a lease")
		require.True(t, before.Less(nodes[i].boot()))
	}
	for range 5 {
		restart(0)
	}
	require.False(t, nodes[0].log.contains("outdated copy"))
	unsaved.Store(1)
	restart(1)
	restart(2)
	require.EqualValues(t, 3, unsaved.Load())
	allOK(t, nodes)

	for _, d := range disks {
		d.Heal()
	}
	poll.Until(t, func() bool { return unsaved.Load() == 0 }, "the saves")
	counter := nodes[0].boot().Counter
	nodes[0].Close()
	nodes[0].start()
	require.Equal(t, counter+1, nodes[0].boot().Counter)
}

func TestNoVoteAfterStartOnReadOnlyDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	data := func(d cluster.Data) func(*Config) {
		return func(c *Config) { c.Data = func() cluster.Data { return d } }
	}
	nodes, disks := startOnDisks(t, data(cluster.Data{Offset: 100, History: 1}))
	replica := startNode(t, "replica", data(cluster.Data{Offset: 100, History: 1, Synced: true, FromPrimary: true}))
	replica.meet(nodes[0])
	poll.Until(t, func() bool { return replica.ok(4) }, "the cluster to be known")
	require.NoError(t, replica.Do(func(m *cluster.Machine, now time.Duration) error { return m.Replicate(now, nodes[0].id(), true) }))
	for _, voter := range nodes[1:] { // a node that cannot save does not tell the other voter
		poll.Contains(t, "slave "+nodes[0].id(), func() string { return string(voter.View().AppendNodes(nil, cluster.Entrance{})) }, "the replica to be known")
	}
	nodes[1].Close()
	disks[1].Fail("", syscall.EROFS, vfs.Always)
	nodes[1].start()
	nodes[0].Close()
	poll.Until(t, func() bool { return replica.log.count("Starting a failover election") >= 2 }, "a repeated election")
	require.True(t, replica.View().IsReplica())
	disks[1].Heal()
	poll.Until(t, func() bool { return !replica.View().IsReplica() }, "the election")
}
