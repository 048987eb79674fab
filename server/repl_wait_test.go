package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestWait(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		c, other := n.dial(), n.dial()
		require.Equal(t, ":0", c.do("WAIT", "0", "0"))
		require.Equal(t, ":0", c.do("WAIT", "1", "20"))
		require.Equal(t, "-ERR timeout is negative", c.do("WAIT", "1", "-1"))
		require.Equal(t, "-ERR timeout is not an integer or out of range", c.do("WAIT", "1", "x"))
		require.Equal(t, "-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.", c.do("WAITAOF", "1", "0", "0"))
		require.Equal(t, "-ERR value is out of range, value must between 0 and 1", c.do("WAITAOF", "2", "0", "0"))
		require.Equal(t, "*[:0 :0]", c.do("WAITAOF", "0", "0", "0"))
		c.do("MULTI")
		c.do("WAIT", "5", "0")
		require.Equal(t, "*[:0]", c.do("EXEC"))

		a, b := n.attach(), n.attach()
		n.online(2)
		require.Equal(t, ":2", c.do("WAIT", "2", "0"), "nothing was written yet")
		c.do("SET", "k", "v")
		n.blocks(c, "WAIT", "1", "0")
		require.Equal(t, "1", n.info("clients", "blocked_clients"))
		require.Equal(t, "SELECT 0", a.command())
		require.Equal(t, "SET k v", a.command())
		a.ack()
		require.Equal(t, "REPLCONF GETACK *", a.command())
		require.Equal(t, ":1", c.read())
		require.Equal(t, ":1", c.do("WAIT", "2", "10"), "the other one lacks it")
		n.blocks(c, "WAIT", "2", "0")
		for b.next() != "SET k v" {
		}
		b.ack()
		require.Equal(t, ":2", c.read())
		require.Equal(t, ":2", other.do("WAIT", "1", "0"), "it wrote nothing")

		// Other ends of a wait.
		id := strings.TrimPrefix(c.do("CLIENT", "ID"), ":")
		c.do("SET", "k", "w")
		n.blocks(c, "WAIT", "2", "0")
		require.Equal(t, ":1", other.do("CLIENT", "UNBLOCK", id))
		require.Equal(t, ":0", c.read())
		n.blocks(c, "WAIT", "2", "0")
		require.Equal(t, ":1", other.do("CLIENT", "UNBLOCK", id, "ERROR"))
		require.Equal(t, "-UNBLOCKED client unblocked via CLIENT UNBLOCK", c.read())
		n.blocks(c, "WAITAOF", "0", "1", "0")
		require.Equal(t, ":1", other.do("CLIENT", "UNBLOCK", id, "TIMEOUT"))
		require.Equal(t, "*[:0 :0]", c.read())
		n.blocks(c, "WAIT", "1", "0")
		c.nc.Close()
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 0 && len(n.s.repl.primary.Waits()) == 0 }, "nobody waits")
	})
}

// Many clients wait, and are answered by one acknowledgement.
func TestManyWait(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		r := n.attach()
		n.online(1)
		var all []*testClient
		for range 200 {
			c := n.dial()
			c.do("INCR", "k")
			c.send("WAIT", "1", "0")
			all = append(all, c)
		}
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 200 }, "they wait")
		require.Equal(t, "SELECT 0", r.next())
		r.offset = n.s.repl.Stream.Offset()
		r.ack()
		for _, c := range all {
			require.Equal(t, ":1", c.read())
		}
	})
}

func TestMinReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0", "--min-slaves-to-write", "1", "--min-replicas-max-lag", "3600")
		c := n.dial()
		const refused = "-NOREPLICAS Not enough good replicas to write."
		require.Equal(t, refused, c.do("SET", "k", "v"))
		require.Equal(t, "(null $)", c.do("GET", "k"))
		r := n.attach()
		n.online(1)
		require.Equal(t, "1", n.info("replication", "min_slaves_good_slaves"))
		require.Equal(t, "+OK", c.do("SET", "k", "v"))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "min-replicas-max-lag", "1"))
		poll.Until(t, func() bool { return c.do("SET", "k", "v") == refused }, "it is too old")
		poll.Equal(t, "+OK", func() string {
			r.ack() // A single acknowledgement may be too old again when SET arrives.
			return c.do("SET", "k", "v")
		}, "it is back")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "min-replicas-to-write", "2"))
		require.Equal(t, refused, c.do("SET", "k", "v"))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "min-replicas-max-lag", "0"))
		require.Equal(t, "+OK", c.do("SET", "k", "v"))
		require.Equal(t, "", n.info("replication", "min_slaves_good_slaves"))
	})
}

// startWithSilentReplica returns a node whose replica has read the write of the client, but not acknowledged it.
func startWithSilentReplica(t *testing.T) (*testNode, *testClient, *fakeReplica) {
	n := startNode(t, false, "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "3600",
		"--shutdown-timeout", "3600")
	c, r := n.dial(), n.attach("listening-port", "1", "ip-address", "127.0.0.1")
	n.online(1)
	c.do("SET", "k", "v")
	require.Equal(t, "SELECT 0", r.command())
	require.Equal(t, "SET k v", r.command())
	return n, c, r
}

func TestWaitAsksReplicasWhenAPauseEnds(t *testing.T) {
	t.Parallel()
	n, c, r := startWithSilentReplica(t)
	require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "3600000", "WRITE"))
	n.blocks(c, "WAIT", "1", "0")
	require.True(t, r.quiet())
	require.Equal(t, "+OK", n.dial().do("CLIENT", "UNPAUSE"))
	require.Equal(t, "REPLCONF GETACK *", r.command())
	r.ack()
	require.Equal(t, ":1", c.read())
}

func TestShutdownAsksReplicasAtOnce(t *testing.T) {
	t.Parallel()
	_, c, r := startWithSilentReplica(t)
	c.send("SHUTDOWN")
	require.Equal(t, "REPLCONF GETACK *", r.command())
	r.ack()
	require.True(t, c.closed())
}

func TestFailoverAsksReplicasAtOnce(t *testing.T) {
	t.Parallel()
	_, c, r := startWithSilentReplica(t)
	require.Equal(t, "+OK", c.do("FAILOVER"))
	require.Equal(t, "REPLCONF GETACK *", r.command())
	require.Equal(t, "+OK", c.do("FAILOVER", "ABORT"))
}

// A WAIT that arrives during the pause of a manual failover cannot ask any more, and the demotion would fail it.
func TestClusterFailoverAsksReplicasWhenItPauses(t *testing.T) {
	t.Parallel()
	p, r := startShardPair(t, "--repl-ping-replica-period", "3600")
	poll.Equal(t, "+OK", func() string { return p.do("SET", "k", "1") }, "the first write")
	poll.Equal(t, ":1", func() string { return r.do("DBSIZE") }, "the replica has it")
	other := p.testNode.attach()
	poll.Until(t, func() bool { return len(p.s.repl.primary.Senders()) == 2 }, "both replicas are online")
	require.Equal(t, "+OK", p.do("SET", "k", "2"))
	for other.command() != "SET k 2" {
	}
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
	require.Equal(t, "REPLCONF GETACK *", other.command())
	poll.Until(t, p.s.repl.link.Up, "the old primary replicates")
	require.Contains(t, r.do("INFO", "stats"), "sync_full:0")
}
