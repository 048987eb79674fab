//go:build oracle

package cli

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestImport takes a server's keys into clusters of the same kind, first as copies.
func TestImport(t *testing.T) {
	t.Parallel()
	const keys = 2500
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		ctx := context.Background()
		source := testserver.Start(t, bin, testserver.Options{Args: []string{"--requirepass", "old"}})
		old := redis.NewClient(&redis.Options{Addr: source.Addr, Password: "old"})
		defer old.Close()
		_, err := old.Pipelined(ctx, func(p redis.Pipeliner) error {
			for i := range keys {
				p.Set(ctx, fmt.Sprint("key:", i), i, time.Duration(i%2)*time.Hour)
			}
			p.RPush(ctx, "list", "a", "b")
			p.Do(ctx, "SELECT", 3)
			p.Set(ctx, "elsewhere", 1, 0)
			p.Do(ctx, "SELECT", 0)
			return nil
		})
		require.NoError(t, err)

		addr := create(t, bin, 3, "0")[0].Addr
		cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}})
		defer cluster.Close()
		imports := func(more ...string) ran {
			return run(t, append([]string{"import", addr, "--from", source.Addr, "--yes"}, more...)...)
		}
		require.Contains(t, imports().err, "--from-pass")
		got := imports("--from-pass", "old", "--copy")
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "skipped 1 key outside database 0")
		require.Contains(t, got.out, "2501 keys imported")
		require.EqualValues(t, keys+1, old.DBSize(ctx).Val())
		require.Equal(t, []string{"a", "b"}, cluster.LRange(ctx, "list", 0, -1).Val())

		require.NoError(t, old.Del(ctx, "list").Err())
		require.NoError(t, old.Set(ctx, "key:7", "newer", 0).Err())
		got = imports("--from-pass", "old")
		require.Contains(t, got.err, "BUSYKEY")
		succeed(t, "call", addr, "CONFIG", "SET", "save", "3600 1")
		got = imports("--from-pass", "old", "--cluster-replace", "--move")
		require.Contains(t, got.err, "outside database 0", got)
		require.Zero(t, old.DBSize(ctx).Val(), "they have moved")
		require.Equal(t, "newer", cluster.Get(ctx, "key:7").Val())
		times := make([]*redis.DurationCmd, keys)
		_, err = cluster.Pipelined(ctx, func(p redis.Pipeliner) error {
			for i := range times {
				times[i] = p.PTTL(ctx, fmt.Sprint("key:", i))
			}
			return nil
		})
		require.NoError(t, err)
		for i, reply := range times {
			left := reply.Val()
			require.Equal(t, i%2 == 1 && i != 7, left > 0, "key:%d has %s left", i, left)
		}

		refused := run(t, "import", addr, "--from", addr, "--yes")
		require.Contains(t, refused.err, "is a cluster node")
		require.Equal(t, exitUsage, run(t, "import", addr).status)
	})
}
