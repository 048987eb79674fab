//go:build oracle

package chaos

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// likeValkey runs a story with this server and with Valkey 9.1. No node fails within the node timeout.
func likeValkey(t *testing.T, story func(*testing.T, *Cluster)) {
	valkey, err := testserver.Oracle("valkey91")
	require.NoError(t, err)
	for _, bin := range []testserver.Binary{server(t), valkey} {
		t.Run(bin.Name, func(t *testing.T) {
			story(t, Start(t, Plan{Server: bin, Primaries: 2, Replicas: 1, Timeout: Patience}))
		})
	}
}

func TestSetSlotTimeout(t *testing.T) {
	likeValkey(t, func(t *testing.T, c *Cluster) {
		primary, replica, target := c.Shards[0].Primary(), c.Shards[0].Replica(), c.Shards[1].Primary().id()
		setSlot := func(args ...string) string {
			return primary.refuses(append([]string{"CLUSTER", "SETSLOT"}, args...)...)
		}
		require.Contains(t, setSlot("1", "STABLE", "TIMEOUT"), "Missing timeout value")
		require.Contains(t, setSlot("1", "STABLE", "TIMEOUT", "x"), "timeout is not an integer")
		require.Contains(t, setSlot("1", "STABLE", "TIMEOUT", "-1"), "timeout is negative")
		require.Contains(t, setSlot("1", "STABLE", "TIMEOUT", "9223372036854775807"), "timeout is out of range")
		require.Contains(t, setSlot("1", "TIMEOUT", "5", "STABLE"), "Invalid CLUSTER SETSLOT action")

		require.Empty(t, setSlot("1", "MIGRATING", target, "TIMEOUT", "0"))
		require.Contains(t, replica.Do("CLUSTER", "NODES").Str, "[1->-")

		replica.Pause()
		require.Contains(t, setSlot("2", "MIGRATING", target, "timeout", "50"), "NOREPLICAS")
		require.NotContains(t, primary.Do("CLUSTER", "NODES").Str, "[2->-")
		replica.Resume()
		require.Empty(t, setSlot("1", "STABLE", "TIMEOUT", "9000000000000000"))
		require.NotContains(t, replica.Do("CLUSTER", "NODES").Str, "[1->-")
	})
}

func TestReplicateNoOne(t *testing.T) {
	likeValkey(t, func(t *testing.T, c *Cluster) {
		s := c.Shards[0]
		primary, replica := s.Primary(), s.Replica()
		primary.write(s.key("value"), "1")
		primary.Do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)")
		c.AwaitWhole()
		shard := replica.Do("CLUSTER", "MYSHARDID").Str

		require.NotEmpty(t, replica.refuses("CLUSTER", "REPLICATE", "NO", "TWO"))
		primary.Do("CLUSTER", "REPLICATE", "NO", "ONE")
		replica.Do("CLUSTER", "REPLICATE", "no", "one")
		require.Equal(t, "master", replica.info("role"))
		require.Equal(t, "0", replica.Do("DBSIZE").Str)
		require.Empty(t, replica.Do("FUNCTION", "LIST").Elems)
		require.NotEqual(t, shard, replica.Do("CLUSTER", "MYSHARDID").Str)
		require.Equal(t, "1", primary.Do("DBSIZE").Str)

		replica.Do("CLUSTER", "REPLICATE", primary.id())
		c.AwaitWhole()
		require.Equal(t, "1", replica.Do("DBSIZE").Str)
	})
}

// A detached replica stays an empty primary after a crash, although its AOF had the keys.
func TestReplicateNoOneInSyncMode(t *testing.T) {
	c := Start(t, Plan{
		Server: server(t), Primaries: 3, Replicas: 1, Timeout: 2 * time.Second, Synchronous: true, Voters: 3,
		Args: []string{"--appendonly", "yes"},
	})
	ledger := newLedger(c)
	stop := ledger.write()
	primary, replica := c.Shards[0].Primary(), c.Shards[0].Replica()
	replica.Do("CLUSTER", "REPLICATE", "NO", "ONE")
	replica.Kill()
	replica.Restart()
	c.until("REPLICATE", func() string { return replica.refuses("CLUSTER", "REPLICATE", primary.id()) })
	c.AwaitWhole()
	primary.Kill()
	c.Shards[0].AwaitFailover(primary)
	primary.Restart()
	c.AwaitWhole()
	stop()
	require.Positive(t, ledger.check(nil))
}
