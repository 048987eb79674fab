package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// Tracking clients leave in the middle of scripts that move their loop, while keys are evicted.
func TestScriptsSurviveDisconnectsAndEviction(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const body = luaSpin + `redis.call('GET', 'a') redis.call('INCR', 'a') redis.call('SETEX', KEYS[1], 1000, ('x'):rep(500000))
		spin(2) redis.call('INCR', 'b') return 0 --`
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--appendonly", "yes", "--maxmemory", "12mb", "--maxmemory-policy", "volatile-random", "--maxmemory-clients", "8mb", "--busy-reply-threshold", "0")
		<-n.s.Loaded()
		// Memory is full from the start, because most scripts may lose their client before they run.
		filler := n.dial()
		for i := range 30 {
			require.Equal(t, "+OK", filler.do("SETEX", fmt.Sprint("filler:", i), "1000", strings.Repeat("x", 500000)))
		}
		require.Equal(t, "+OK", filler.do("CONFIG", "RESETSTAT"))
		require.NoError(t, filler.nc.Close())
		var clients sync.WaitGroup
		for id, tracking := range []string{"ON", "ON BCAST", "ON NOLOOP", "OFF"} {
			clients.Go(func() {
				admin := n.dial()
				for i := range 15 {
					c, key := n.dial(), fmt.Sprint(id, ":", i)
					clientID := c.do("CLIENT", "ID")[1:]
					c.do("HELLO", "3")
					c.do(strings.Fields("CLIENT TRACKING " + tracking)...)
					c.raw(encode("PING") + encode("EVAL", body+key, "1", key) + encode("MULTI") + encode("EVAL", body, "1", key) + encode("EXEC"))
					c.read()
					if admin.do("CLIENT", "LIST"); i%2 == 0 {
						admin.do("CLIENT", "KILL", "ID", clientID)
					}
					c.nc.Close()
					assert.Equal(t, ":1", admin.do("EVAL", "return redis.call('GET', 'a') == redis.call('GET', 'b')", "0"))
				}
				admin.nc.Close()
			})
		}
		clients.Wait()
		poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 0 })
		require.NotEqual(t, "0", n.info("stats", "evicted_keys"))
		want := n.dial().do("MGET", "a", "b")
		n.s.Close()
		require.Equal(t, want, n.again(t, false, "--appendonly", "yes").dial().do("MGET", "a", "b"))
	})
}
