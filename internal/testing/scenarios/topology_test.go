//go:build oracle

package scenarios

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// readOnly is what a write on a replica gets.
const readOnly = "READONLY You can't write against a read only replica."

// TestOnePrimaryTwoReplicas looks at the three through INFO, then adds a late third.
func TestOnePrimaryTwoReplicas(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		first, second := p.startReplica(t), p.startReplica(t)
		first.follow(primary)
		second.follow(primary)
		for i := range 100 {
			primary.do("RPUSH", "numbers", strconv.Itoa((i*37)%100))
		}
		same(primary, first, second)

		require.Equal(t, "master", primary.info("role"))
		require.Equal(t, "2", primary.info("connected_slaves"))
		for i, r := range []*node{first, second} {
			line := regexp.MustCompile(fmt.Sprintf(`^ip=127\.0\.0\.1,port=%d,state=online,offset=\d+,lag=[01]\b`, r.Port))
			primary.until("line of the replica "+r.port(), func() bool { return line.MatchString(primary.info(fmt.Sprintf("slave%d", i))) })
			require.Equal(t, "slave", r.info("role"))
			require.Equal(t, "127.0.0.1", r.info("master_host"))
			require.Equal(t, primary.port(), r.info("master_port"))
			require.Equal(t, "up", r.info("master_link_status"))
			require.Equal(t, "0", r.info("master_sync_in_progress"))
			require.Equal(t, "1", r.info("slave_read_only"))
			require.Equal(t, primary.info("master_replid"), r.info("master_replid"))
			require.Equal(t, readOnly, r.text("SET", "numbers", "1"))
		}
		roles(t, primary, first, second)

		// Sorting reads on a replica, but may not store there.
		v := second.do("SORT_RO", "numbers", "LIMIT", "10", "3")
		require.Equal(t, `*[$"10" $"11" $"12"]`, v.String())
		require.Equal(t, readOnly, second.text("SORT", "numbers", "STORE", "sorted"))

		late := p.startReplica(t)
		late.follow(primary)
		same(primary, late)
		require.Equal(t, "100", late.do("LLEN", "numbers").Str)
		require.Equal(t, "3", primary.info("connected_slaves"))
	})
}

// roles reads ROLE of a primary and its replicas.
func roles(t *testing.T, primary *node, replicas ...*node) {
	v := primary.do("ROLE")
	require.Equal(t, "master", v.Elems[0].Str)
	require.Len(t, v.Elems[2].Elems, len(replicas))
	for i, r := range replicas {
		require.Equal(t, r.port(), v.Elems[2].Elems[i].Elems[1].Str)
		own := r.do("ROLE").Elems
		require.Equal(t, []string{"slave", "127.0.0.1", primary.port(), "connected"}, []string{own[0].Str, own[1].Str, own[2].Str, own[3].Str})
	}
}

// TestChain lets a replica follow a replica: all have the data and the same place in the same stream.
func TestChain(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		first := p.startPrimary(t)
		second := p.startReplica(t)
		third := p.startThird(t)
		first.do("SET", "before", "all")
		second.follow(first)
		third.follow(second)
		w := first.writing(func(i int64) []string { return []string{"RPUSH", "list", strconv.FormatInt(i, 10)} })
		w.goesOn(200)
		w.stop()
		second.caughtUp(first)
		same(first, second, third)
		third.until("one offset for the three", func() bool {
			offset := first.info("master_repl_offset")
			return offset == second.info("master_repl_offset") && offset == third.info("master_repl_offset") && offset == third.info("slave_repl_offset")
		})
		require.Equal(t, first.info("master_replid"), third.info("master_replid"))
		require.Equal(t, "1", second.info("connected_slaves"))
		require.Equal(t, readOnly, third.text("SET", "list", "x"))

		// The middle breaks away and comes back: the third hears the same stream again, without a new copy.
		full := second.info("sync_full")
		require.Equal(t, "1", second.text("CLIENT", "KILL", "TYPE", "replica"))
		first.do("SET", "after", "all")
		third.until("key written after", func() bool { return third.text("GET", "after") == "all" })
		require.Equal(t, full, second.info("sync_full"))
		same(first, third)
	})
}

// TestOneSnapshotForTwo has two replicas ask while the primary waits for others: both are served by one snapshot.
func TestOneSnapshotForTwo(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "30", "--repl-diskless-sync-max-replicas", "2")
		fill(t, primary, mixed{keys: 2000})
		first, second := p.startReplica(t), p.startReplica(t)
		for _, r := range []*node{first, second} {
			r.do("REPLICAOF", "127.0.0.1", primary.port())
		}
		same(primary, first, second)
		require.Equal(t, "2", primary.info("sync_full"))
		require.Equal(t, 1, strings.Count(primary.Log(), "Starting BGSAVE for SYNC"), "one snapshot for both")
	})
}
