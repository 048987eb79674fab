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
