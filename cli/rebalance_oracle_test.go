//go:build oracle

package cli

import (
	"context"
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestRebalanceBy shares out what only one of three primaries has: its keys, their bytes, or what they are asked for.
func TestRebalanceBy(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := create(t, bin, 3, "0", "--cluster-node-timeout", "30000")
		addr := servers[0].Addr
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(servers)})
		defer client.Close()
		ctx := context.Background()
		const keys = 900
		for i, found := 0, 0; found < keys; i++ {
			if key := fmt.Sprint("key:", i); slots.Of([]byte(key)) < 3000 {
				require.NoError(t, client.Set(ctx, key, "value", 0).Err())
				found++
			}
		}
		share := func() (most, least int) {
			got := run(t, "check", addr, "--json")
			require.Zero(t, got.status, got)
			var result checkResult
			decode(t, got.out, &result)
			least = keys
			for _, n := range result.Nodes {
				most, least = max(most, n.Keys), min(least, n.Keys)
			}
			return most, least
		}
		does := func(args ...string) string {
			t.Helper()
			got := run(t, append(args, "--yes")...)
			require.Zero(t, got.status, got)
			return got.out
		}
		most, least := share()
		require.Equal(t, []int{keys, 0}, []int{most, least})
		does("rebalance", addr, "--by", "keys")
		most, least = share()
		require.Less(t, most-least, keys/20)
		require.Contains(t, does("rebalance", addr, "--by", "keys", "--threshold", "5"), "share of keys. No rebalancing is needed")

		got := run(t, "rebalance", addr, "--by", "size")
		require.Equal(t, exitUsage, got.status)
		got = run(t, "rebalance", addr, "--by", "load")
		require.Equal(t, exitProblems, got.status)
		switch bin.Name {
		case "redis", "redis8":
			require.Contains(t, got.err, "only --by slots and --by keys")
		case "valkey":
			require.Contains(t, got.err, "CONFIG SET cluster-slot-stats-enabled yes")
			run(t, "call", addr, "CONFIG", "SET", "cluster-slot-stats-enabled", "yes")
			got = run(t, "rebalance", addr, "--by", "memory")
			require.Contains(t, got.err, "has no metric memory-bytes")
		default:
			require.Contains(t, got.err, "CONFIG SET cluster-slot-stats-enabled yes")
			run(t, "call", addr, "CONFIG", "SET", "cluster-slot-stats-enabled", "yes")
			does("reshard", addr, "--from", "all", "--to", addr, "--slots", "9000")
			for i := range 1000 {
				client.Get(ctx, fmt.Sprint("key:", i))
			}
			require.NotContains(t, does("rebalance", addr, "--by", "load", "--dry-run"), "No rebalancing is needed")
			does("rebalance", addr, "--by", "memory")
			require.Contains(t, does("rebalance", addr, "--by", "memory", "--threshold", "5"), "share of memory. No rebalancing is needed")
		}
	})
}
