//go:build docker

package containers

import (
	"context"
	"net"
	"os"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// TestProxyVisitor is a non-cluster client that runs inside. It uses each address to which the name in VISIT_PROXY resolves.
func TestProxyVisitor(t *testing.T) {
	name := os.Getenv("VISIT_PROXY")
	if name == "" {
		return
	}
	host, port, err := net.SplitHostPort(name)
	require.NoError(t, err)
	addrs, err := net.LookupHost(host)
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(addrs), len(nodes))
	ctx := context.Background()
	for i, addr := range addrs {
		connect := func(db int) *redis.Client {
			c := redis.NewClient(&redis.Options{Addr: net.JoinHostPort(addr, port), DB: db, Password: os.Getenv(passwordVariable), ReadTimeout: patience})
			t.Cleanup(func() { c.Close() })
			return c
		}
		sharded, pinned, value := connect(0), connect(15), strconv.Itoa(i)
		poll.Until(t, func() bool { return pinned.Set(ctx, "a", value, 0).Err() == nil }, "the node may still be joining")
		require.NoError(t, pinned.Rename(ctx, "a", "b").Err())
		for _, key := range []string{"a", "b", "c"} {
			require.NoError(t, sharded.Set(ctx, key, value, 0).Err())
		}
		require.Equal(t, []any{value, value, value}, sharded.MGet(ctx, "a", "b", "c").Val())
		require.ErrorContains(t, sharded.Rename(ctx, "a", "b").Err(), "CROSSSLOT")
	}
}
