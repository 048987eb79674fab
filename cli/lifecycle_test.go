package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// The tests of this file take real processes and a real client through what makes this a Redis Cluster.
// They stay in the first tier, so each step waits for its result.

func TestClusterLifeCycle(t *testing.T) {
	t.Parallel()
	c := createLifeCycle(t)
	c.followAskAndMoved()
	c.resumeReplication()
	c.reshard()
	c.backUpAndRestore()
}

// A primary that has one replica crashes. Its successor has none, and so gets the spare one.
func TestFailoverAndReplicaMigration(t *testing.T) {
	t.Parallel()
	c := createLifeCycle(t, "--cluster-node-timeout", "5000", "--cluster-replica-validity-factor", "0")
	at := slices.IndexFunc(c.nodes, func(n *testserver.Server) bool { return c.info(n, "connected_slaves") == "1" })
	require.NotEqual(t, -1, at)
	c.nodes[at].Crash()
	// If a busy machine causes further failovers, they end in the same state.
	poll.Every(250*time.Millisecond, poll.Limit).Passes(t, func(attempt *poll.Attempt) {
		var replicas []string
		for _, n := range slices.Concat(c.nodes[:at], c.nodes[at+1:]) {
			state, err := n.Do("CLUSTER", "INFO") // The replica that migrates replies LOADING for a moment.
			require.NoError(attempt, err)
			require.Contains(attempt, state.Str, "cluster_state:ok")
			if c.info(n, "role") == "master" {
				replicas = append(replicas, c.info(n, "connected_slaves"))
			}
		}
		require.Equal(attempt, []string{"1", "1", "1"}, replicas)
	})
	c.requireKeys()
}

// lifeCycle is a cluster of three shards, one of which has a second replica.
type lifeCycle struct {
	t      *testing.T
	nodes  []*testserver.Server // the first three start as primaries
	client *redis.ClusterClient
	keys   []string // each has its name as its value
}

func createLifeCycle(t *testing.T, directives ...string) *lifeCycle {
	directives = slices.Concat(steadyTimeout, []string{"--repl-diskless-sync-delay", "0"}, directives)
	c := &lifeCycle{t: t, nodes: testserver.StartNodes(t, ourBinary(t), 7, directives...)}
	createFrom(t, c.nodes, 1)
	c.client = redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{c.nodes[0].Addr}, ReadTimeout: poll.Limit})
	t.Cleanup(func() { c.client.Close() })
	for i := range 100 {
		c.set(fmt.Sprint("key:", i))
	}
	c.awaitReplicas()
	return c
}

func (c *lifeCycle) followAskAndMoved() {
	const key = "{b}moves"
	slot, source, target := strconv.Itoa(int(slots.Of([]byte(key)))), c.nodes[0], c.nodes[1]
	c.set(key)
	doAll(c.t, target, "CLUSTER SETSLOT "+slot+" IMPORTING "+c.id(source))
	doAll(c.t, source, "CLUSTER SETSLOT "+slot+" MIGRATING "+c.id(target))
	doAll(c.t, source, fmt.Sprint("MIGRATE 127.0.0.1 ", target.Port, " ", key, " 0 ", poll.Limit.Milliseconds()))
	require.Equal(c.t, key, c.client.Get(c.t.Context(), key).Val())
	require.Equal(c.t, "count=1", c.info(source, "errorstat_ASK"))

	doAll(c.t, target, "CLUSTER SETSLOT "+slot+" NODE "+c.id(target))
	doAll(c.t, source, "CLUSTER SETSLOT "+slot+" NODE "+c.id(target)+";CONFIG RESETSTAT")
	stale := redis.NewClusterClient(&redis.ClusterOptions{
		ReadTimeout:  poll.Limit,
		ClusterSlots: allSlotsOn(source.Addr),
	})
	defer stale.Close()
	require.Equal(c.t, key, stale.Get(c.t.Context(), key).Val())
	require.Equal(c.t, "count=1", c.info(source, "errorstat_MOVED"))
}

func (c *lifeCycle) resumeReplication() {
	primary := c.nodes[0]
	doAll(c.t, primary, "CONFIG RESETSTAT")
	links := doAll(c.t, primary, "CLIENT KILL TYPE replica").Str
	require.NotEqual(c.t, "0", links)
	c.set("{user1000}after the link broke")
	poll.Equal(c.t, links, func() string { return c.info(primary, "sync_partial_ok") })
	c.awaitReplicas()
	require.Equal(c.t, "0", c.info(primary, "sync_full"))
}

func (c *lifeCycle) reshard() {
	awaitCheck(c.t, c.nodes[0].Addr, func(r checkResult) bool { return len(r.Problems) == 0 })
	source, target := c.nodes[1], c.nodes[2]
	before := doAll(c.t, target, "DBSIZE").Str
	succeed(c.t, "reshard", source.Addr, "--from", source.Addr, "--to", target.Addr, "--slots", "2000", "--yes")
	require.NotEqual(c.t, before, doAll(c.t, target, "DBSIZE").Str)
	c.requireKeys()
}

func (c *lifeCycle) backUpAndRestore() {
	dir := filepath.Join(c.t.TempDir(), "backup")
	c.awaitReplicas()
	succeed(c.t, "backup", c.nodes[0].Addr, "--to", dir)
	for _, primary := range c.nodes[:3] {
		doAll(c.t, primary, "FLUSHALL")
	}
	succeed(c.t, "restore", c.nodes[0].Addr, "--from", dir, "--yes")
	c.requireKeys()
}

func (c *lifeCycle) set(key string) {
	poll.NoError(c.t, func() error { return c.client.Set(c.t.Context(), key, key, 0).Err() })
	c.keys = append(c.keys, key)
}

func (c *lifeCycle) requireKeys() {
	c.t.Helper()
	for _, key := range c.keys {
		var value string
		poll.NoError(c.t, func() (err error) {
			value, err = c.client.Get(c.t.Context(), key).Result()
			if err == redis.Nil {
				return nil // A lost key does not come back.
			}
			if err != nil {
				c.client.ReloadState(c.t.Context())
			}
			return err
		})
		require.Equal(c.t, key, value)
	}
}

// awaitReplicas waits until all four replicas have everything that the primaries have written so far.
func (c *lifeCycle) awaitReplicas() {
	c.t.Helper()
	poll.Passes(c.t, func(attempt *poll.Attempt) {
		written := map[string]string{} // by port
		var replicas []*testserver.Server
		for _, n := range c.nodes {
			written[strconv.Itoa(n.Port)] = c.info(n, "master_repl_offset")
			if c.info(n, "master_link_status") == "up" {
				replicas = append(replicas, n)
			}
		}
		require.Len(attempt, replicas, 4)
		for _, n := range replicas {
			require.Equal(attempt, written[c.info(n, "master_port")], c.info(n, "slave_repl_offset"))
		}
	})
}

func (c *lifeCycle) id(n *testserver.Server) string { return doAll(c.t, n, "CLUSTER MYID").Str }

func (c *lifeCycle) info(n *testserver.Server, field string) string {
	return client.InfoField(doAll(c.t, n, "INFO").Str, field)
}

// allSlotsOn gives a client the outdated belief that one node has all slots.
func allSlotsOn(addr string) func(context.Context) ([]redis.ClusterSlot, error) {
	return func(context.Context) ([]redis.ClusterSlot, error) {
		return []redis.ClusterSlot{{Start: 0, End: slots.Count - 1, Nodes: []redis.ClusterNode{{Addr: addr}}}}, nil
	}
}
