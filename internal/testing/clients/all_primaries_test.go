//go:build clients

package clients

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// startMixedCluster returns the nodes that call themselves masters: two with slots, a spare, a witness, and a spare in
// a standby region. Each shard also has a replica and a standby. Database 1 is pinned.
func startMixedCluster(t *testing.T) []*testserver.Server {
	start := func(count int, region string, more ...string) []*testserver.Server {
		return testserver.StartNodes(t, ours(t), count, append(more, "--cluster-region", region,
			"--cluster-active-region", "east", "--cluster-voters", "3", "--cluster-databases", "2",
			"--cluster-pinned-from", "1", "--cluster-secret", strings.Repeat("ab", 16),
			"--cluster-node-timeout", "15000", "--repl-diskless-sync-delay", "0", "--appendonly", "yes")...)
	}
	east, witness, west := start(5, "east"), start(1, "east", "--cluster-witness", "yes"), start(3, "west")
	masters := []*testserver.Server{east[0], east[1], east[4], witness[0], west[2]}
	require.NoError(t, testserver.Form(testserver.Shards(2), slices.Concat(masters, east[2:4], west[:2])...))
	for shard := range 2 {
		require.NoError(t, testserver.Replicate(east[2+shard], east[shard]))
		require.NoError(t, testserver.Replicate(west[shard], east[shard]))
	}
	for _, n := range slices.Concat(east, witness, west) {
		poll.Contains(t, "cluster_region_state:on", func() string {
			info, _ := n.Do("INFO", "cluster") // an error has no such field
			return info.Str
		})
	}
	return masters
}

func TestEveryMasterAnswersCommandsForAllPrimaries(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	masters := startMixedCluster(t)
	for db := range 2 {
		var conns []*testserver.Conn
		for _, n := range masters {
			c, err := n.Dial()
			require.NoError(t, err)
			defer c.Close()
			conns = append(conns, c)
		}
		// all returns the sum of the integers, and of the lengths of the arrays.
		all := func(args ...string) (sum int) {
			for i, c := range conns {
				v, err := c.Do(args...)
				require.NoError(t, err, "%s on master %d", args, i)
				require.False(t, v.IsError(), "%s on master %d: %s", args, i, v.Str)
				n, _ := strconv.Atoi(v.Str)
				sum += n + len(v.Elems)
			}
			return sum
		}
		all("SELECT", strconv.Itoa(db))
		for i := range 30 {
			poll.Until(t, func() bool { // one of the two owns the key
				key := "key" + strconv.Itoa(i)
				first, _ := conns[0].Do("SET", key, "1")
				second, _ := conns[1].Do("SET", key, "1")
				return first.Str == "OK" || second.Str == "OK"
			})
		}
		require.Equal(t, 30, all("DBSIZE"))
		require.Equal(t, 30, all("KEYS", "*"))
		require.Equal(t, 2, all("WAIT", "1", "0"), "a node without slots has nothing to wait for")
		all("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)")
		for command := range strings.SplitSeq("SCAN 0; PING; INFO; TIME; ECHO a; LASTSAVE; WAITAOF 0 1 0; "+
			"SCRIPT LOAD return; SCRIPT EXISTS a; SCRIPT FLUSH; FUNCTION LIST; FUNCTION STATS; FUNCTION DUMP; "+
			"FUNCTION DELETE l; FUNCTION FLUSH; CONFIG SET hz 10; CONFIG RESETSTAT; ACL SETUSER u; ACL DELUSER u; "+
			"CLIENT SETNAME a; MEMORY STATS; MEMORY PURGE; SLOWLOG LEN; LATENCY RESET; PUBLISH a b; PUBSUB CHANNELS; "+
			"PUBSUB SHARDCHANNELS; FT._LIST; TS.QUERYINDEX a=b; UNWATCH; FLUSHDB", ";") {
			all(strings.Fields(command)...)
		}
		require.Zero(t, all("DBSIZE"))
		all("FLUSHALL")
	}
}

func TestGlideAsksAllPrimaries(t *testing.T) {
	testrun.Tier3(t)
	env := matrixEnv(t)
	masters := startMixedCluster(t)
	for _, command := range []string{
		installModules, "node glide_all_primaries.js $1 0", "node glide_all_primaries.js $1 1",
	} {
		out, err := shell("node", command, env, masters[0].Addr).CombinedOutput()
		require.NoError(t, err, "%s: %s", command, out)
	}
}
