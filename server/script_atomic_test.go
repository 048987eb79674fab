package server

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/script/locks"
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

// Two scripts hold one slot each and then want the other's. The second starts again before it has written.
func TestScriptsThatLeaveTheirSlotDoNotDeadlock(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	admin := n.dial()
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	for name, tc := range map[string]struct{ header, leave string }{
		"undeclared key":    {"", "redis.call('INCR', ARGV[1])"},
		"node-wide command": {"#!lua\n", "redis.call('DBSIZE')"},
	} {
		admin.do("FLUSHALL")
		body := tc.header + "redis.call('INCR', KEYS[1])" + luaAwaitGo + tc.leave + " return 'whole' --"
		a, b, subscriber := n.dial(), n.dial(), n.dial()
		a.send("EVAL", body+"a", "1", "a", "b")
		n.awaitScriptWrite()
		b.send("EVAL", body+"b", "1", "b", "a")
		poll.Until(t, func() bool {
			p := n.s.scripting.cache.ByBody([]byte(body + "b"))
			return p != nil && locks.Reach(p.Reach.Load()) == locks.AnySlot
		})
		require.Equal(t, ":0", admin.do("EXISTS", "b"), name)
		subscriber.do("SUBSCRIBE", "go")
		require.Equal(t, `$"whole"$"whole"`, a.read()+b.read(), name)
		subscriber.do("UNSUBSCRIBE")
	}
}

// A script that has had no effect waits for a busy slot without its locks, which other scripts need.
func TestScriptWaitsForBusySlotWithoutItsLocks(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	long, reader, other := n.dial(), n.dial(), n.dial()
	other.do("CONFIG", "SET", "busy-reply-threshold", "0")
	long.send("EVAL", "redis.call('SET', KEYS[1], 'half')"+luaAwaitGo+"redis.call('SET', KEYS[1], 'whole')", "1", "a")
	n.awaitScriptWrite()
	const read = "local v = redis.call('GET', 'a') return {v, redis.call('INCR', KEYS[1])}"
	reader.send("EVAL", read, "1", "b")
	poll.Until(t, func() bool {
		p := n.s.scripting.cache.ByBody([]byte(read))
		return p != nil && locks.Reach(p.Reach.Load()) == locks.AnySlot
	})
	require.Equal(t, ":1", other.do("EVAL", "return redis.call('INCR', 'b')", "1", "c"))
	other.do("SUBSCRIBE", "go")
	require.Equal(t, `*[$"whole" :2]`, reader.read())
}

func TestReachOfScripts(t *testing.T) {
	t.Parallel()
	s := startNode(t, false).s
	for body, want := range map[string]locks.Reach{
		"redis.call('SET', KEYS[1], ARGV[1], unpack(ARGV, 2))":      locks.OwnSlot,
		"redis.call('MSET', KEYS[1], 1, KEYS[2], 2)":                locks.OwnSlot,
		"redis.call('DEL', unpack(KEYS)) redis.call('TIME')":        locks.OwnSlot,
		"redis.call('BLPOP', KEYS[1], 0)":                           locks.OwnSlot,
		"redis.call('XGROUP', 'CREATE', KEYS[1], 'g', '$')":         locks.OwnSlot,
		"redis.call('PUBLISH', ARGV[1], 1)":                         locks.OwnSlot,
		"#!lua\nredis.call('GET', KEYS[1] .. ':x')":                 locks.OwnSlot,
		"redis.call('GET', KEYS[1] .. ':x')":                        locks.Unproven,
		"redis.call('MSET', KEYS[1], unpack(ARGV))":                 locks.Unproven,
		"redis.call('RENAME', KEYS[1], unpack(ARGV))":               locks.Unproven,
		"redis.call('ZUNIONSTORE', KEYS[1], 1, ARGV[1])":            locks.Unproven,
		"redis.call('SORT', KEYS[1], 'STORE', ARGV[1])":             locks.Unproven,
		"redis.call('SELECT', 1)":                                   locks.Unproven,
		"#!lua\nredis.call('KEYS', '*')":                            locks.Unproven,
		"#!lua\nredis.call(ARGV[1])":                                locks.Unproven,
		"#!lua\nredis.call('CLUSTER', ARGV[1])":                     locks.Unproven,
		"#!lua flags=allow-cross-slot-keys\nredis.call('GET', 'a')": locks.AnySlot,
	} {
		p, err := s.scripting.cache.Load([]byte(body), false)
		require.NoError(t, err)
		assert.Equal(t, want, locks.ReachOf(p, s.env.Table), body)
	}
}

// Scripts and functions that stay in their slot run beside one that has left its own.
func TestScriptsInTheirSlotRunInParallel(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	long, c := n.dial(), n.dial()
	c.do("CONFIG", "SET", "busy-reply-threshold", "0")
	c.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function(k) return redis.call('INCR', k[1]) end)")
	long.send("EVAL", "redis.call('INCR', 'c')"+luaAwaitGo, "1", "a")
	n.awaitScriptWrite()
	require.Equal(t, ":1", c.do("EVAL", "return redis.call('INCR', KEYS[1])", "1", "b"))
	require.Equal(t, ":2", c.do("FCALL", "f", "1", "b"))
	require.Equal(t, `$"2"`, c.do("EVAL", "return redis.call('GET', KEYS[1] .. '')", "1", "b"))
	c.do("SUBSCRIBE", "go")
	long.read()
}

func TestMessagesOfScriptFollowItsWrites(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 2, false)
	long, admin := nodes[0].dial(), nodes[0].dial()
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	subscribers := []*testClient{nodes[0].dial(), nodes[1].dial()}
	for _, c := range subscribers {
		c.do("SUBSCRIBE", "news")
	}
	long.send("EVAL", "redis.call('SET', KEYS[1], 1) redis.call('PUBLISH', 'news', 'script')"+luaAwaitGo, "1", "b")
	nodes[0].awaitScriptWrite()
	admin.do("PUBLISH", "news", "first")
	for _, c := range subscribers {
		require.Contains(t, c.read(), "first")
	}
	admin.do("SUBSCRIBE", "go")
	for _, c := range subscribers {
		require.Contains(t, c.read(), "script")
	}
}

func TestKeysAndDBSizeWaitForScript(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for _, first := range []string{"'DEL', 'a'", "'FLUSHALL'"} {
			n := start("--busy-reply-threshold", "0")
			long, counter, lister, admin := n.dial(), n.dial(), n.dial(), n.dial()
			admin.do("SET", "a", "1")
			long.send("EVAL", "redis.call("+first+")"+luaAwaitGo+"redis.call('SET', 'b', 1)", "0")
			n.awaitScriptWrite()
			counter.send("DBSIZE")
			lister.send("KEYS", "*")
			for range 20 { // gives them time to answer too early
				admin.do("PING")
			}
			admin.do("SUBSCRIBE", "go")
			require.Equal(t, `:1*[$"b"]`, counter.read()+lister.read(), first)
		}

		n := start("--busy-reply-threshold", "50")
		n.dial().send("EVAL", "redis.call('SET', 'a', 1) "+endlessScript, "0")
		n.awaitScriptWrite()
		n.dial().talk("DBSIZE;KEYS *", "BUSY", "BUSY")
	})
}

// The script's slot has the mark of an earlier write.
func TestDBSizeDoesNotWaitForScriptThatHasNotWritten(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	long, c := n.dial(), n.dial()
	c.talk("CONFIG SET busy-reply-threshold 0;SET k 1", "OK", "OK")
	long.send("EVAL", luaAwaitGo+"return redis.call('DEL', KEYS[1])", "1", "k")
	n.awaitLongScripts(1)
	require.Equal(t, ":1", c.do("DBSIZE"))
	n.dial().do("SUBSCRIBE", "go")
	require.Equal(t, ":1:0", long.read()+c.do("DBSIZE"))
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
