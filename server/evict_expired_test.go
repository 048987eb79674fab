package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
)

const shortLivedKeys = 400

// writeShortLived writes 4 MB that expire at once, half of them as hash fields. At hz 1, housekeeping comes too late.
func writeShortLived(t *testing.T, c *testClient) {
	t.Helper()
	value := strings.Repeat("v", 10_000)
	require.Equal(t, "+OK", c.do("SET", "{t}live", "1"))
	for i := range shortLivedKeys / 2 {
		require.Equal(t, "+OK", c.do("SET", fmt.Sprint("{t}s", i), value, "PX", "1"))
		require.Equal(t, ":1", c.do("HSETEX", fmt.Sprint("{t}h", i), "PX", "1", "FIELDS", "1", "f", value))
		if i%10 == 0 {
			time.Sleep(2 * time.Millisecond)
		}
	}
	require.Equal(t, ":1", c.do("EXISTS", "{t}live"))
}

func TestExpiredDataGoesFirstAtMaxmemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			primary, port := startPort(t, !haveLoops)
			replica, _ := startPort(t, !haveLoops)
			c, events := primary.dial(), primary.dial()
			require.Equal(t, "+OK", c.doLine("CONFIG SET hz 1 repl-backlog-size 16kb notify-keyspace-events Ex maxmemory-policy "+policy))
			require.Equal(t, "+OK", replica.dial().doLine("REPLICAOF 127.0.0.1 "+port))
			synced(t, primary, replica)
			events.doLine("SUBSCRIBE __keyevent@0__:expired")
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxmemory", fmt.Sprint(primary.s.usedMemory()+1<<20)))

			writeShortLived(t, c)
			primary.s.ks.ExpireNow(1 << 45)
			for range shortLivedKeys / 2 {
				require.Contains(t, events.read(), "{t}s")
			}
			stats := c.doLine("INFO stats")
			for _, want := range []string{"evicted_keys:0", "expired_keys:200", "expired_subkeys:200"} {
				require.Contains(t, stats, want)
			}
			synced(t, primary, replica)
			require.Equal(t, 1, replica.s.ks.DBSize(0))
		})
	}
}

func TestExpiredDataGoesFirstAtTenantLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--hz", "1")
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		tenant := tc.add(policy, "maxmemory", "1mb", "maxmemory-policy", policy)
		writeShortLived(t, tc.login(0, policy))
		stats := &tc.nodes[0].s.env.Tenants.Find(tenant).Stats
		require.Zero(t, stats.Evicted.Load())
		require.Positive(t, stats.Expired.Load())
	}
}

// Each write adds more than its command has time to free.
func TestExpiredBacklogDoesNotSuspendMaxmemory(t *testing.T) {
	t.Parallel()
	ks, err := keyspace.New(keyspace.Options{})
	require.NoError(t, err)
	defer ks.Close()
	put := func(name string, size int, expires bool) {
		key := []byte(name)
		_, err := ks.Part(0, 7).Put(ks.Hash(key), key, keyspace.TypeString, keyspace.EncRaw, make([]byte, size), 1, expires, 0)
		require.NoError(t, err)
	}
	for i := range 20_000 {
		put(fmt.Sprint(i), 10, true)
	}
	const valueBytes = 30_000
	limit := ks.UsedMemory()
	e := evictors{ordinary: ks.NewEvictor(nil, nil), overBy: func(limit int64) int64 { return ks.UsedMemory() - limit }}
	for i := 0; e.freeExpired(0, limit, 2, -1, false) != keyspace.EvictedNone; i++ {
		put(fmt.Sprint("live", i), valueBytes, false)
	}
	require.Greater(t, ks.UsedMemory(), limit+limit/8)
	require.Less(t, ks.UsedMemory(), limit+limit/8+2*valueBytes)
}

func TestExpiryListeners(t *testing.T) {
	t.Parallel()
	node, _ := startPort(t, !haveLoops)
	c := node.dial()
	c.doLine("CONFIG SET notify-keyspace-events Ex")
	require.False(t, node.s.hasExpiryListeners(0))
	node.dial().doLine("SUBSCRIBE __keyevent@0__:expired")
	require.True(t, node.s.hasExpiryListeners(0))
	c.doLine("CONFIG SET notify-keyspace-events El")
	require.False(t, node.s.hasExpiryListeners(0))
	c.doLine("CLIENT TRACKING ON")
	require.True(t, node.s.hasExpiryListeners(0))
}
