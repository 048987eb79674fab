//go:build integration

package clustertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestPinnedDatabaseLosesNoWriteInAFailover(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{
		Primaries: 1, Replicas: 1, Voters: 3, Witnesses: 1, Synchronous: true,
		Directives: []string{"--cluster-databases", "2", "--cluster-pinned-from", "1"},
	})
	const script = "redis.call('set', 'job:' .. redis.call('incr', 'id'), 1) return redis.call('dbsize')"
	write := func(n *clustertest.Node, times int) (keys string) {
		conn, err := testserver.DialWithin(n.Addr(), time.Minute)
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Do("SELECT", "1")
		require.NoError(t, err)
		for range times {
			poll.Passes(t, func(attempt *poll.Attempt) {
				v, err := conn.Do("EVAL", script, "0")
				require.NoError(t, err)
				require.False(attempt, v.IsError(), v.Str)
				keys = v.Str
			}, "the shard accepts writes")
		}
		return keys
	}
	primary := c.Owner("k")
	require.Equal(t, "101", write(primary, 100))
	primary.Kill()
	require.Equal(t, "102", write(c.AwaitFailover(primary), 1))
}
