//go:build oracle

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// counting increments counters in all parts of the cluster until stop, which checks that each has its count.
func counting(t *testing.T, addr string) (stop func()) {
	stop, _ = countingWithRefresh(t, addr)
	return stop
}

// countingWithRefresh is counting that also returns a function that waits until the client uses the current slot map.
func countingWithRefresh(t *testing.T, addr string) (stop, refresh func()) {
	const counters = 300
	ctx, cancel := context.WithCancel(context.Background())
	// After a read timeout, as in the pause of a failover, the client would send INCR a second time.
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}, ReadTimeout: time.Minute, MaxRedirects: 16})
	t.Cleanup(func() { cancel(); client.Close() })
	var ended atomic.Bool
	var rounds atomic.Int64
	done := make(chan error, 1)
	go func() {
		for ; !ended.Load(); rounds.Add(1) {
			for i := range counters {
				if err := client.Incr(ctx, fmt.Sprint("counter:", i)).Err(); err != nil {
					done <- err
					return
				}
			}
		}
		done <- nil
	}()
	refresh = func() {
		require.NoError(t, client.ForEachMaster(ctx, func(context.Context, *redis.Client) error { return nil }))
		began := rounds.Load()
		poll.Until(t, func() bool { return rounds.Load() > began || len(done) > 0 })
	}
	stop = func() {
		ended.Store(true)
		require.NoError(t, <-done, "INCR while slots move")
		require.Positive(t, rounds.Load())
		for i := range counters {
			got, err := client.Get(ctx, fmt.Sprint("counter:", i)).Int64()
			require.NoError(t, err)
			require.Equal(t, rounds.Load(), got, "counter %d", i)
		}
	}
	return stop, refresh
}

// shareOf is how many slots and replicas a node has.
func shareOf(t *testing.T, through, addr string) (slots, replicas int) {
	got := run(t, "check", through, "--json")
	require.Zero(t, got.status, got)
	var result checkResult
	decode(t, got.out, &result)
	for _, n := range result.Nodes {
		if n.Address == addr {
			return n.SlotCount, n.Replicas
		}
	}
	require.Fail(t, "the cluster has no node "+addr)
	return 0, 0
}

// TestMoves takes a cluster through a node's life while a client writes: it comes, gets slots, loses them, gets others and goes.
func TestMoves(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		patient := []string{"--cluster-node-timeout", "30000"} // a busy machine must not look like nodes that are gone
		servers := create(t, bin, 3, "0", patient...)
		fresh := testserver.StartNodes(t, bin, 2, patient...)
		addr, added := servers[0].Addr, fresh[0].Addr
		stop, refresh := countingWithRefresh(t, addr)
		does := func(args ...string) string {
			t.Helper()
			got := run(t, args...)
			require.Zero(t, got.status, "%q: %+v", args, got)
			return got.out
		}
		does("add-node", added, addr)
		does("reshard", addr, "--from", "all", "--to", added, "--slots", "150", "--yes")
		slots, _ := shareOf(t, addr, added)
		require.Equal(t, 150, slots)

		require.Contains(t, does("rebalance", addr, "--threshold", "100"), "No rebalancing is needed")
		does("rebalance", addr, "--cluster-weight", added+"=0", "--cluster-simulate")
		slots, _ = shareOf(t, addr, added)
		require.Equal(t, 150, slots)
		does("rebalance", addr, "--cluster-weight", added+"=0.01") // of 3.01
		slots, _ = shareOf(t, addr, added)
		require.Equal(t, 55, slots)
		does("reshard", addr, "--cluster-from", addr, "--cluster-to", added, "--cluster-slots", "45", "--cluster-yes", "--cluster-pipeline", "3")

		does("add-node", fresh[1].Addr, addr, "--replica", "--primary-id", added)
		_, replicas := shareOf(t, addr, added)
		require.Equal(t, 1, replicas)
		refused := run(t, "del-node", addr, added)
		require.Equal(t, exitProblems, refused.status)
		require.Contains(t, refused.err, "has 100 slots")
		var drained time.Time
		afterDrain := onText{"Migrated", func() {
			refresh() // A slow client may not be redirected within clientsLearn.
			drained = time.Now()
		}}
		removed := runFaulty(t, nil, Streams{Out: afterDrain}, "del-node", addr, added, "--drain", "--yes")
		require.Zero(t, removed.status, removed)
		require.NotZero(t, drained)
		require.GreaterOrEqual(t, time.Since(drained), clientsLearn, "the drained node keeps redirecting clients")
		require.Contains(t, run(t, "del-node", addr, fresh[1].Addr).err, "the answer was not yes")
		does("del-node", addr, strings.Replace(fresh[1].Addr, "127.0.0.1", "localhost", 1), "--yes")
		does("check", addr, "--search-multiple-owners")
		stop()
		does("add-node", added, addr) // it is as good as new
	})
}

// TestForgottenSlot: a primary knows no owner of a slot that is its own for all others. It is told.
func TestForgottenSlot(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := create(t, bin, 3, "0")
		s := &session{Access: topology.Access{Ctx: t.Context()}, out: &printer{out: io.Discard, err: io.Discard, quiet: true}}
		v, err := s.Look(servers[0].Addr)
		require.NoError(t, err)
		defer v.Close()
		reply, err := servers[0].Do("CLUSTER", "DELSLOTS", "5")
		require.NoError(t, err)
		require.Equal(t, "OK", reply.Str)
		require.NoError(t, v.Settle(&s.Access))
		slots, _ := shareOf(t, servers[0].Addr, servers[0].Addr)
		require.Equal(t, 5461, slots)
	})
}

// TestMovesWithoutAReplica: a node that is down keeps nobody from moving slots, as long as all have an owner.
func TestMovesWithoutAReplica(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	servers := create(t, bin, 6, "1")
	addr := servers[0].Addr
	servers[3].Crash()
	for _, args := range [][]string{
		{"reshard", addr, "--from", addr, "--to", servers[1].Addr, "--slots", "500", "--yes"},
		{"rebalance", addr},
		{"del-node", addr, servers[2].Addr, "--drain", "--yes"},
	} {
		got := run(t, args...)
		require.Zero(t, got.status, got)
		require.Contains(t, got.out, servers[3].Addr+" is unreachable")
	}
	servers[1].Crash()
	got := run(t, "rebalance", addr)
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.out, "slots not covered by a reachable primary")
}

// TestMovesWithPassword: the nodes need it, too, to hand keys to each other.
func TestMovesWithPassword(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartNodes(t, bin, 3, "--requirepass", "a b", "--masterauth", "a b")
		args := append([]string{"create", "--yes"}, addresses(servers)...)
		got := run(t, args...)
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.err, "specify the password with -a")
		env := []string{"REDISCLI_AUTH=a b"}
		got = runWith(t, "", env, args...)
		require.Zero(t, got.status, got)
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(servers), Password: "a b"})
		defer client.Close()
		require.NoError(t, client.Set(context.Background(), "key:1440", "value", 0).Err()) // in slot 10926, the fifth of the third node
		got = runWith(t, "", env, "reshard", servers[0].Addr, "--from", servers[2].Addr, "--to", servers[0].Addr, "--slots", "10", "--yes", "--json")
		require.Zero(t, got.status, got)
		var result reshard.Result
		decode(t, got.out, &result)
		require.Equal(t, []int{10, 1}, []int{result.Slots, result.Keys})
		value, err := client.Get(context.Background(), "key:1440").Result()
		require.NoError(t, err)
		require.Equal(t, "value", value)
	})
}
