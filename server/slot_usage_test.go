package server

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// The numbers of bytes are those of Valkey 8.1.
func TestSlotUsageBeyondReplies(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--cluster-enabled", "yes", "--cluster-slot-stats-enabled", "yes", "--port", freePort(t), "--repl-diskless-sync-delay", "0")
		c, other := n.dial(), n.dial()
		require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
		poll.Equal(t, ":0", func() string { return c.do("DEL", "k") })
		stats := func() string { return c.do("CLUSTER", "SLOT-STATS", "SLOTSRANGE", "7629", "7629") } // the slot of k
		counted := func(in, out int) {
			t.Helper()
			require.Contains(t, stats(), fmt.Sprintf(`"network-bytes-in" :%d $"network-bytes-out" :%d `, in, out))
			require.Equal(t, "+OK", c.do("CONFIG", "RESETSTAT"))
		}
		require.Equal(t, "+OK", c.do("CONFIG", "RESETSTAT"))

		const body = "for i = 1, 100 do redis.call('get', 'k') end return 1"
		require.Equal(t, ":1", c.do("EVAL", "#!lua\n"+body, "0"))
		require.NotContains(t, stats(), `"cpu-usec" :0 `)
		counted(len(encode("EVAL", "#!lua\n"+body, "0")), 4)
		require.Equal(t, ":1", c.do("EVAL", "#!lua flags=allow-cross-slot-keys\n"+body, "0"))
		require.Contains(t, stats(), `"cpu-usec" :0 `)
		counted(0, 0)

		other.send("BLPOP", "k", "0")
		poll.Equal(t, "1", func() string { return c.infoField("blocked_clients") })
		require.Contains(t, stats(), `"cpu-usec" :0 $"network-bytes-in" :0 `)
		require.Equal(t, ":1", c.do("LPUSH", "k", "v"))
		other.read()
		counted(58, 22)

		other.do("SSUBSCRIBE", "k")
		counted(28, 32)
		require.Equal(t, ":1", c.do("SPUBLISH", "k", "hello"))
		counted(36, 40)

		n.attach()
		n.attach()
		require.Equal(t, "+OK", c.do("SET", "k", "v"))
		counted(27, 59)
		c.do("MULTI")
		c.do("SET", "k", "v")
		c.do("SET", "k", "v")
		c.do("EXEC")
		counted(83, 203)
	})
}
