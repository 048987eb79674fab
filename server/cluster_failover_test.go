package server

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestTakeoverServesTheNextCommand(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t)
	p.s.Close()
	r.raw(encode("CLUSTER", "FAILOVER", "TAKEOVER") + encode("SET", "k", "v"))
	require.Equal(t, "+OK", r.read())
	require.Equal(t, "+OK", r.read())
}

// The old primary redirects to the winner as soon as the election ends. If the winner redirected back until its role
// had changed, a client would use up its redirections within a millisecond.
func TestElectedReplicaDoesNotRedirectBack(t *testing.T) {
	t.Parallel()
	p, r := startShardPair(t)
	poll.Equal(t, "+OK", func() string { return p.do("SET", "k", "1") }, "the first write")
	poll.Equal(t, ":1", func() string { return r.do("DBSIZE") }, "the replica has it")

	changeRole := holdRole(t, r.s)
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
	poll.Until(t, func() bool { return strings.HasPrefix(p.do("GET", "k"), "-MOVED") }, "the old primary redirects")

	r.raw(encode("GET", "k") + encode("INCR", "k"))
	require.True(t, r.quiet(), "a reply before the role changed")
	changeRole()
	require.Equal(t, `$"1"`, r.read())
	require.Equal(t, ":2", r.read())
}

func TestReadsAndShardChannelsWithoutLease(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		c := nodes[0].dial()
		poll.Equal(t, "+OK", func() string { return c.do("SET", "b", "v") }, "the first write")
		nodes[1].s.Close()
		nodes[2].s.Close()
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-node-timeout", "200"))
		poll.Until(t, func() bool { return nodes[0].s.table.Load().Down() && nodes[0].s.bus.node.Leased() <= 0 }, "the lease expires")
		inTransaction := func(args ...string) string {
			require.Equal(t, "+OK", c.do("MULTI"))
			require.Equal(t, "+QUEUED", c.do(args...))
			return c.do("EXEC")
		}
		require.Contains(t, c.do("GET", "b"), "-CLUSTERDOWN")
		require.Equal(t, ":0", c.do("SPUBLISH", "b", "m"))
		require.Equal(t, "*[:0]", inTransaction("SPUBLISH", "b", "m"))

		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-allow-reads-when-down", "yes", "cluster-allow-pubsubshard-when-down", "no"))
		c.raw(encode("GET", "b") + encode("SET", "b", "w") + encode("GET", "b"))
		require.Equal(t, `$"v"`, c.read())
		require.Contains(t, c.read(), "only accepts read commands")
		require.Equal(t, `$"v"`, c.read())
		require.Equal(t, `*[$"v"]`, inTransaction("GET", "b"))
		require.Contains(t, c.do("SPUBLISH", "b", "m"), "-CLUSTERDOWN")
	})
}

// A slow command may begin while its primary is the only voter, and end after fixed voters have replaced that primary.
func TestEndlessLeaseOfALonePrimaryIsNotKept(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, err := testserver.FreePorts(3)
	require.NoError(t, err)
	var nodes []*testNode
	for i := range 3 {
		nodes = append(nodes, startNode(t, false, "--port", strconv.Itoa(port+i), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-node-timeout", "500"))
	}
	s, c := nodes[0].s, nodes[0].dial()
	form(t, testserver.Shards(1), nodes...)
	poll.Equal(t, "+OK", func() string { return c.do("SET", "k", "v") }, "the first write")
	w := s.pool.get()
	w.x.Leave()
	defer s.pool.put(w)
	defer w.x.Enter()
	require.True(t, w.leases())

	poll.Equal(t, "+OK", func() string { return c.do("CLUSTER", "VOTERS", "SET", "3") }, "the voters")
	nodes[1].s.Close()
	nodes[2].s.Close()
	poll.Until(t, func() bool { return s.bus.node.Leased() <= 0 }, "the lease expires")
	w.tick()
	require.False(t, w.leases())
}

// holdRole keeps a replica from changing its role until the result is called or the test ends. It stops followTopology
// at the mutex of the node's pause.
func holdRole(t *testing.T, s *Server) (release func()) {
	locked, done := make(chan struct{}), make(chan struct{})
	go s.pause.Locked(func(bool) { close(locked); <-done })
	<-locked
	release = sync.OnceFunc(func() { close(done) })
	t.Cleanup(release)
	s.bus.topologyChanged()
	// The channel does not show where the goroutine is: an earlier change may have brought it to the mutex already.
	awaitStack(t, fmt.Sprintf("followTopology(%p", s), `\(\*Pause\)\.Release\(.*\n.*\n.*followTopology`)
	return release
}

// Writes that a failover has paused resume with the role, and must then be redirected.
func TestDemotionWaitsForItsTable(t *testing.T) {
	p, r := startShardPair(t)
	p.s.bus.applying.Lock()
	release := sync.OnceFunc(p.s.bus.applying.Unlock)
	defer release()
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER", "TAKEOVER"))
	poll.Until(t, func() bool { return p.s.bus.node.View().Table != p.s.table.Load() }, "a view is being published")
	for range 2 { // the second wake-up is taken when the first has been handled
		p.s.bus.topologyChanged()
		poll.Until(t, func() bool { return len(p.s.bus.topology) == 0 })
	}
	require.False(t, p.s.repl.Replica.Load())
	release()
	poll.Until(t, p.s.repl.Replica.Load)
}
