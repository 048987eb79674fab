package server

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// Scripts move amounts between keys that they name themselves. Readers, snapshots and the
// AOF must always see a sum of zero. Some scripts are new and slow, so that loops move.
func TestScriptsAreAtomicWithUndeclaredKeys(t *testing.T) {
	testrun.Tier2(t)
	const (
		transfer = luaSpin + `local to = 'account' .. ARGV[1]
			redis.call('EXISTS', to) redis.call('DECR', KEYS[1]) spin(ARGV[2]) redis.call('INCR', to) return 0 --`
		sum = `local n = 0 for _, k in ipairs(redis.call('KEYS', 'account*')) do n = n + redis.call('GET', k) end return n`
	)
	run := func(t *testing.T, n *testNode) {
		admin := n.dial()
		admin.do("CONFIG", "SET", "appendonly", "yes", "busy-reply-threshold", "0")
		var writers sync.WaitGroup
		for seed := range uint64(6) {
			c, rng := n.dial(), rand.New(rand.NewPCG(seed, 0))
			writers.Go(func() {
				for i := range repeats(25, 100) {
					from, ms := fmt.Sprint("account", rng.IntN(5)), rng.IntN(8)/7*2
					c.raw(encode("INCRBY", from, "0") + encode("EVAL", fmt.Sprint(transfer, seed, i/4), "1", from, fmt.Sprint(rng.IntN(5)), fmt.Sprint(ms)) + encode("PING"))
					assert.Regexp(t, `^:-?\d+:0\+PONG$`, c.read()+c.read()+c.read())
				}
			})
		}
		for range 10 {
			assert.Equal(t, ":0", admin.do("EVAL", sum, "0"))
			admin.do("BGREWRITEAOF")
			assert.Equal(t, "+OK", admin.do("CONFIG", "RESETSTAT"))
		}
		writers.Wait()
		admin.do("SET", "last", "1")
		admin.do("WAITAOF", "1", "0", "0")
		digest := admin.do("DEBUG", "DIGEST")
		n.s.Close()
		again := n.again(t, false, "--appendonly", "yes").dial()
		require.Equal(t, digest, again.do("DEBUG", "DIGEST"))
		require.Equal(t, ":0", again.do("EVAL", sum, "0"))
	}
	t.Run("cluster", func(t *testing.T) { run(t, startCluster(t, 1, false)[0]) })
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) { run(t, start()) })
}

// Two scripts hold one slot each and then want the other's. The one without writes restarts.
func TestDeadlockedScriptRestarts(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	writer, reader, admin := n.dial(), n.dial(), n.dial()
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	const await = "while redis.call('PUBSUB', 'NUMSUB', 'go')[2] == 0 do end "
	writer.send("EVAL", "redis.call('SET', 'a', 1) "+await+"return redis.call('SET', 'b', 1)", "1", "a")
	reader.send("EVAL", "local b = redis.call('GET', 'b') "+await+"return {redis.call('GET', 'a'), b}", "1", "b")
	n.awaitLongScripts(2)
	admin.do("SUBSCRIBE", "go")
	require.Equal(t, "+OK", writer.read())
	require.Equal(t, `*[$"1" $"1"]`, reader.read())
}

func TestScriptEffectsAreOneUnit(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		r, c, popper := n.attach(), n.dial(), n.dial()
		popper.send("BLPOP", "list", "0")
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
		require.Contains(t, c.do("EVAL", luaSpin+`redis.call('FLUSHDB') redis.call('RPUSH', 'list', 'a', 'b') spin(3)
			redis.call('BLPOP', 'list', 0)
			redis.set_repl(redis.REPL_NONE) redis.call('SET', 'local', 1) redis.set_repl(redis.REPL_ALL)
			redis.call('SELECT', 1) redis.call('SET', 'k', 1) error('late')`, "0"), "late")
		require.Equal(t, `*[$"list" $"b"]`, popper.read())
		require.Equal(t, ":0", c.do("EXISTS", "k"), "SELECT ends with the script")
		for want := range strings.SplitSeq("MULTI,SELECT 0,FLUSHDB,RPUSH list a b,LPOP list,SELECT 1,SET k 1,EXEC,SELECT 0,LPOP list", ",") {
			require.Equal(t, want, r.next())
		}
	})
}

// A transaction replaces a library and converts its data. A call that waits for it must use the new code.
func TestWaitingFunctionCallSeesReplacedLibrary(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--busy-reply-threshold", "0")
		c, caller, admin := n.dial(), n.dial(), n.dial()
		c.loadConstant("l", "f", 1)
		c.do("MULTI")
		c.do("EVAL", luaAwaitGo, "0")
		c.do("FUNCTION", "LOAD", "REPLACE", constantLibrary("l", "f", 2))
		c.send("EXEC")
		n.awaitLongScripts(1)
		n.s.scripting.functions.Load().Function([]byte("f")).LongRuns.Store(slowAfter) // it waits on a pooled worker
		caller.raw(encode("SET", "sent", "1") + encode("FCALL", "f", "0"))
		poll.Equal(t, ":1", func() string { return admin.do("EXISTS", "sent") }, "the call has arrived")
		admin.do("SUBSCRIBE", "go")
		require.Contains(t, c.read(), `$"l"`)
		require.Equal(t, "+OK:2", caller.read()+caller.read())
	})
}

// The target of a migration gets transactions that span several slots.
func TestCrossSlotScriptThroughSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 2, false)
	source, target := nodes[0].dial(), nodes[1].dial()
	// The slots of b and c move, and that of f stays.
	const body = "#!lua flags=allow-cross-slot-keys\nredis.call('INCR', 'b') redis.call('INCR', 'c') return redis.call('INCR', 'f')"
	poll.Equal(t, ":1", func() string { return source.do("EVAL", body, "1", "b") }, "the source serves")
	require.Equal(t, "+OK", source.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "7365", "NODE", nodes[1].s.bus.node.View().MyID()))
	poll.Until(t, func() bool {
		for range 50 {
			if reply := source.do("EVAL", body, "1", "b"); reply[0] != ':' {
				return strings.HasPrefix(reply, "-MOVED")
			}
		}
		return false
	}, "the slots move")
	want := source.do("GET", "f")
	for _, key := range []string{"b", "c"} {
		poll.Until(t, func() bool { return target.do("GET", key) == want }, "the target has all writes")
	}
}
