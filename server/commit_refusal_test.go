package server

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// lastReply runs commands, which are separated by semicolons, on a new connection. A script has underscores for spaces.
func lastReply(p *restartable, commands string) (reply string) {
	c := p.dial()
	for command := range strings.SplitSeq(commands, ";") {
		args := strings.Fields(command)
		if args[0] == "EVAL" {
			args[1] = strings.ReplaceAll(args[1], "_", " ")
		}
		reply = c.do(args...)
	}
	return reply
}

func TestReadsContinueWithoutInSyncReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const (
		refused = "NOREPLICAS"
		slow    = "for_i=1,3e6_do_end_"
	)
	for _, uncommitted := range []bool{false, true} {
		t.Run("uncommitted="+strconv.FormatBool(uncommitted), func(t *testing.T) {
			t.Parallel()
			p, r := startSyncPair(t)
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-min-in-sync-replicas", "1"))
			require.Equal(t, "+OK", p.do("DEBUG", "SET-ACTIVE-EXPIRE", "0"))
			require.Equal(t, ":20000000", p.do("SETRANGE", "{b}large", "19999999", "1"))
			require.Equal(t, ":2", p.do("HSET", "{b}hash", "stays", "1", "expires", "1"))
			require.Equal(t, ":1", p.do("PFADD", "{b}hll", "x"))
			require.Equal(t, "*[:1]", lastReply(p, "SET {b}expires 1 PX 100;HPEXPIRE {b}hash 100 FIELDS 1 expires"))
			watcher, subscriber := p.dial(), p.dial()
			require.Equal(t, "+OK", watcher.do("WATCH", "b"))
			require.Contains(t, subscriber.do("SUBSCRIBE", "news"), "news")
			require.Equal(t, "+OK", p.do("SET", "b", "0"))
			var writer *testClient
			resume := func() { r.start(t) }
			if uncommitted {
				resume = stall(t, r)
				writer = sendHeld(t, p, []string{"SET", "{a}", "1"})
			} else {
				r.s.Close()
			}
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-node-timeout", "1000"))
			poll.Until(t, func() bool { return denial(p.s.denials.Load())&denyInSync != 0 }, "the refusal")
			p.s.repl.Stream.Append(-1, -1, []byte(encode("PING"))) // a heartbeat
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"))
			require.Equal(t, "+OK", p.do("DEBUG", "SET-ACTIVE-EXPIRE", "1"))
			time.Sleep(300 * time.Millisecond) // active expiration would run

			for _, c := range []struct {
				commands, want string
				needsA         bool // the reply depends on the slot of {a}
			}{
				{"GET {b}expires", "null", false},
				{"HGETALL {b}hash", `*[$"stays" $"1"]`, false},
				{"CONFIG SET maxmemory 1;GET b", `$"0"`, false},
				{"CONFIG SET maxmemory 0;MGET b {b}none", `$"0"`, false},
				{"BITCOUNT {b}large", ":3", false},
				{"WATCH b;MULTI;GET b;EXEC", `*[$"0"]`, false},
				{"EVAL return_redis.call('GET','b') 1 b", `$"0"`, false},
				{"EVAL " + slow + "return_redis.call('GET','b') 1 b", `$"0"`, false},
				{"MULTI;EVAL return_redis.call('GET','b') 1 b;EXEC", `*[$"0"]`, false},

				{"GET {a}", `$"0"`, true},
				{"MULTI;GET {a};EXEC", `*[$"0"]`, true},
				{"EVAL return_redis.call('GET','{a}') 0", `$"0"`, true},
				{"EVAL return_redis.call('DBSIZE') 1 b", ":7", true},
				{"DBSIZE", ":7", true},
				{"KEYS b", `*[$"b"]`, true},
				{"SCAN 0 MATCH b COUNT 100000", `$"b"`, true},
				{"TS.QUERYINDEX a=b", "*[]", true},

				{"SET b 1", refused, false},
				{"BLPOP {b}list 0", refused, false},
				{"PFCOUNT {b}hll", refused, false},
				{"FLUSHALL", refused, false},
				{"MULTI;SET b 1", refused, false},
				{"EVAL return_redis.call('SET','b',1) 1 b", refused, false},
			} {
				if c.needsA && uncommitted {
					if c.want = refused; strings.HasPrefix(c.commands, "MULTI") {
						c.want = "EXECABORT"
					}
				}
				require.Contains(t, lastReply(p, c.commands), c.want, c.commands)
			}
			require.Equal(t, "+OK", watcher.do("MULTI"))
			require.Contains(t, watcher.do("EXEC"), "null")
			if uncommitted {
				require.True(t, writer.closed())
			} else {
				require.Equal(t, ":1", p.do("PUBLISH", "news", "hello"))
				require.Contains(t, subscriber.read(), "hello")
			}

			resume()
			poll.Equal(t, "+OK", func() string { return p.do("SET", "b", "1") }, "a write")
			poll.Equal(t, ":6", func() string { return p.do("DBSIZE") }, "the expiration")
		})
	}
}

// A transaction that fails because of a watched key reveals the write to that key.
func TestAbortedTransactionWaitsForTheCommit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	watcher := p.dial()
	require.Equal(t, "+OK", watcher.do("WATCH", "{a}"))
	require.Equal(t, "+OK", watcher.do("MULTI"))
	resume := stall(t, r)
	sendHeld(t, p, []string{"SET", "{a}", "1"})
	watcher.send("EXEC")
	readers := []*testClient{watcher, p.dial(), p.dial()}
	readers[1].send("EVAL", "return redis.call('GET', '{a}')", "0")
	readers[2].send("EVAL", "for i=1,3e6 do end return redis.call('GET', '{a}')", "0")
	require.Equal(t, `$"0"`, p.do("EVAL", "for i=1,6e6 do end return redis.call('GET', 'b')", "0"))
	for _, c := range readers {
		require.True(t, c.quiet())
	}
	resume()
	require.Contains(t, watcher.read(), "null")
	require.Equal(t, `$"1"`, readers[1].read())
	require.Equal(t, `$"1"`, readers[2].read())
}
