package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// TestOwnExpiries: what clients write to a replica expires, what came from the
// primary does not.
func TestOwnExpiries(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--replica-read-only", "no")
		c := n.dial()
		c.do("SET", "primary's", "1", "PX", "1000000")
		n.s.ks.Gate(n.s.becomeReplica)
		c.do("SET", "a", "1", "PX", "1")
		c.do("SELECT", "3")
		c.do("SET", "b", "1")
		c.do("PEXPIRE", "b", "1")
		c.do("MULTI") // The key cannot expire within a transaction.
		c.do("SET", "c", "1", "PX", "1")
		c.do("PERSIST", "c")
		c.do("EXEC")
		c.do("SET", "d", "1", "PX", "1")
		c.do("SET", "d", "2")
		poll.Until(t, func() bool { return n.s.ks.DBSize(3) == 2 })
		c.do("SELECT", "0")
		poll.Until(t, func() bool { return n.s.ks.DBSize(0) == 1 })
		poll.Until(t, func() bool { return !n.s.repl.link.Expiring() })
		require.Equal(t, ":1", c.do("EXISTS", "primary's"))
	})
}

// MIGRATE waits for its target without its slot's lock. The race detector sees if it reads the key nevertheless.
func TestWritableReplicaMigratesBesideWrites(t *testing.T) {
	t.Parallel()
	_, port := startPort(t, false)
	n := startNode(t, true, "--replica-read-only", "no")
	n.s.ks.Gate(n.s.becomeReplica)
	writer, mover := n.dial(), n.dial()
	for range 20 {
		require.Equal(t, "+OK", writer.do("SET", "k", "1"))
		mover.send("MIGRATE", "127.0.0.1", port, "k", "0", "60000", "COPY", "REPLACE")
		require.Equal(t, "+OK", writer.do("SET", "k", "2", "EX", "1000"))
		require.Equal(t, "+OK", mover.read())
	}
}
