package server

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// allSlots keeps a standalone node from folding its slots, for tests that need those of a cluster node.
var allSlots = []string{"--io-threads", "8"}

// slotOf returns the slot whose lock guards a key of database 0.
func (n *testNode) slotOf(key string) slots.Slot { return n.s.env.Pinning.Of(0, []byte(key)) }

func TestStandaloneDatabasesHaveFewPartitions(t *testing.T) {
	testrun.Tier2(t)
	n := startNode(t, false, "--io-threads", "1")
	c := n.dial()
	for db := range 16 {
		c.do("SELECT", strconv.Itoa(db))
		require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "5000"))
	}
	require.Less(t, n.s.ks.Memory().PartitionBytes, int64(3<<20))
}

func TestKeysAreFoundWithAnyFolding(t *testing.T) {
	dir := t.TempDir()
	for i, threads := range []string{"1", "8", "2", "4"} {
		n := startNode(t, false, "--io-threads", threads, "--dir", dir)
		<-n.s.Loaded()
		c := n.dial()
		if i == 0 {
			c.do("MSET", "a", "1", "{a}x", "2") // slot 15495, which every folding changes
			c.do("RPUSH", "list", "x")
		}
		c.do("RPUSH", "want", "a", "{a}x", "2")
		require.Equal(t, c.do("LRANGE", "want", "0", "0"), c.do("KEYS", "a"))
		require.Equal(t, c.do("LRANGE", "want", "1", "1"), c.do("KEYS", "{a}*"))
		require.Equal(t, c.do("LRANGE", "want", "2", "2"), c.do("SORT", "list", "BY", "nosort", "GET", "{a}*"))
		require.Equal(t, ":1", c.do("MOVE", "a", "1"))
		require.Equal(t, "+OK", c.do("SWAPDB", "1", "2"))
		require.Equal(t, ":1", c.do("EVAL", "redis.call('SELECT', 2) return redis.call('MOVE', 'a', 0)", "0"))
		require.Equal(t, "+OK", c.do("SAVE"))
		n.s.Close()
	}
}
