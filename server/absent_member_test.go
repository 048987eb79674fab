package server

import (
	"runtime"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// startSyncShards starts three synchronous shards, of which only the first has a replica. nodes[0] is its primary and
// owns the key b, and nodes[3] is the replica.
func startSyncShards(t *testing.T, directives ...string) (nodes []*restartable) {
	testrun.Tier2(t)
	t.Parallel()
	port, err := testserver.FreePorts(4)
	require.NoError(t, err)
	for i := range 4 {
		n := &restartable{args: append([]string{
			"--port", strconv.Itoa(port + i), "--bind", "127.0.0.1", "--dir", t.TempDir(), "--cluster-enabled", "yes",
			"--cluster-node-timeout", "2000", "--repl-diskless-sync-delay", "0", "--cluster-durability", "sync",
			"--cluster-allow-replica-migration", "no",
		}, directives...)}
		n.start(t)
		nodes = append(nodes, n)
	}
	form(t, testserver.Shards(3), nodes...)
	require.NoError(t, testserver.StartReplication(nodes[3], nodes[0]))
	nodes[0].eventually(t, "in_sync_replicas:1", "INFO", "replication")
	nodes[0].eventually(t, "+OK", "SET", "b", "acknowledged")
	return nodes
}

func TestShardDoesNotWaitForAnAbsentMember(t *testing.T) {
	t.Parallel()
	crash := func(_ *testing.T, n *restartable) { n.s.Close() }
	shutDown := func(t *testing.T, n *restartable) { n.shutDown(t, ShutdownFlags{Now: true}) }
	for name, c := range map[string]struct {
		directives []string
		end        func(*testing.T, *restartable)
	}{
		"killed with the default log": {[]string{defaultPersistence}, crash},
		"killed with an AOF":          {[]string{"--appendonly", "yes"}, crash},
		"shut down with save rules":   {[]string{"--save", "3600 1"}, shutDown},
		"shut down by default":        {[]string{defaultPersistence}, shutDown},
	} {
		for role, back := range map[string]int{"replica": 0, "primary": 3} {
			t.Run(name+", without the "+role, func(t *testing.T) {
				if runtime.GOOS != "linux" {
					t.Skip("this system has no boot ID")
				}
				nodes := startSyncShards(t, c.directives...)
				// A stalled machine must not remove the replica from the set, or keep the voters from confirming it.
				require.Equal(t, "+OK", nodes[0].do("CONFIG", "SET", "cluster-min-in-sync-replicas", "1"))
				poll.Until(t, func() bool {
					set := nodes[0].s.bus.node.View().Durability()
					confirmed := len(set.Replicas) == 1 && set.WaitsFor == ""
					return confirmed && nodes[3].s.bus.node.View().Durability().Member
				})
				// Without the other voters, the set cannot change while the members end.
				for _, group := range [][]int{{1, 2}, {0, 3}} {
					var ending sync.WaitGroup
					for _, i := range group {
						ending.Go(func() { c.end(t, nodes[i]) })
					}
					ending.Wait()
				}
				for _, i := range []int{1, 2, back} {
					nodes[i].start(t)
				}
				nodes[back].eventually(t, "+acknowledged", "EVAL",
					"redis.call('APPEND', KEYS[1], ''); return {ok = redis.call('GET', KEYS[1])}", "1", "b")
			})
		}
	}
}

func TestShardThatHasLostItsReplicaSyncsTheDefaultLog(t *testing.T) {
	nodes := startSyncShards(t, defaultPersistence)
	primary, replica := nodes[0], nodes[3]
	require.False(t, primary.s.aof.Strict())
	replica.s.Close()
	before := primary.s.repl.Stream.Offset()
	require.Equal(t, "+OK", primary.do("SET", "b", "alone"))
	written := before + int64(len(encode("SET", "b", "alone")))
	require.GreaterOrEqual(t, primary.s.aof.writeLog.StandIn().Synced(), written)
	require.True(t, primary.s.aof.Strict())
	require.False(t, nodes[1].s.aof.Strict(), "it never had a replica")
	replica.start(t)
	poll.Until(t, func() bool { return !primary.s.aof.Strict() })
}
