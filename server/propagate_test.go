package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/replication"
)

// listenToStream turns the node's stream on and returns what enters it from now on,
// one command per element, since the last call.
func (n *testNode) listenToStream() func() []string {
	n.s.ks.Gate(func() { n.s.repl.Stream.Begin(1 << 20) })
	c, ok := n.s.repl.Stream.CursorAt(n.s.repl.Stream.Offset())
	require.True(n.t, ok)
	n.t.Cleanup(c.Close)
	return func() []string { return readCommands(n.t, c) }
}

// readCommands reads what a cursor has not read yet.
func readCommands(t testing.TB, c *replication.Cursor) (out []string) {
	var all []byte
	for b := c.Next(); b != nil; b = c.Next() {
		all = append(all, b...)
		c.Advance(len(b))
	}
	text := string(all)
	for len(text) > 0 {
		var argc int
		_, err := fmt.Sscanf(text, "*%d\r\n", &argc)
		require.NoError(t, err, text)
		text = text[strings.Index(text, "\n")+1:]
		words := make([]string, argc)
		for i := range words {
			var n int
			_, err := fmt.Sscanf(text, "$%d\r\n", &n)
			require.NoError(t, err, text)
			text = text[strings.Index(text, "\n")+1:]
			words[i], text = text[:n], text[n+2:]
		}
		out = append(out, strings.Join(words, " "))
	}
	return out
}

// TestStreamOfCommands: what changes something enters the stream, in order, once.
func TestStreamOfCommands(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c := n.dial()
		c.do("SET", "before", "1")
		stream := n.listenToStream()
		for _, step := range []struct {
			name     string
			commands []string // sent in one piece
			want     []string
		}{
			{"a write", []string{"SET a 1"}, []string{"SELECT 0", "SET a 1"}},
			{"reads, errors, writes that change nothing", []string{"GET a", "LPUSH a x", "NOSUCH", "DEL nobody"}, nil},
			{"a batch", []string{"SET a 2", "SET b 3", "GET a", "INCR b", "DEL nobody"}, []string{"SET a 2", "SET b 3", "INCR b"}},
			{"several keys", []string{"MSET x 1 y 2", "DEL x y z"}, []string{"MSET x 1 y 2", "DEL x y z"}},
			{"another database", []string{"SELECT 3", "SET q 1", "SELECT 0", "SET a 3"}, []string{"SELECT 3", "SET q 1", "SELECT 0", "SET a 3"}},
			{"a transaction of one change", []string{"MULTI", "SET a 4", "GET a", "EXEC"}, []string{"SET a 4"}},
			{"a transaction", []string{"SET a 5", "MULTI", "SET a 6", "GET a", "INCR a", "EXEC", "SET a 8"}, []string{"SET a 5", "MULTI", "SET a 6", "INCR a", "EXEC", "SET a 8"}},
			{"a transaction in two databases", []string{"MULTI", "SET a 1", "SELECT 2", "SET a 2", "EXEC", "SELECT 0"}, []string{"MULTI", "SET a 1", "SELECT 2", "SET a 2", "EXEC"}},
			{"a transaction elsewhere", []string{"SELECT 5", "MULTI", "SET a 1", "INCR a", "EXEC", "SET b 1", "SELECT 0", "MULTI", "SET a 1", "INCR a", "EXEC"},
				[]string{"MULTI", "SELECT 5", "SET a 1", "INCR a", "EXEC", "SET b 1", "MULTI", "SELECT 0", "SET a 1", "INCR a", "EXEC"}},
			{"a transaction that was discarded", []string{"MULTI", "SET a 7", "DISCARD", "MULTI", "EXEC"}, nil},
		} {
			for _, command := range step.commands {
				c.raw(encode(strings.Fields(command)...))
			}
			for range step.commands {
				c.read()
			}
			require.Equal(t, step.want, stream(), step.name)
		}
		c.do("SELECT", "0")
		require.Equal(t, "+OK", c.do("FLUSHALL"))
		require.NotEmpty(t, stream())
	})
}

// TestStreamOfKeysThatGo: a key that expires or is evicted is deleted on replicas.
func TestStreamOfKeysThatGo(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	stream := n.listenToStream()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("SET", "a", "1", "PXAT", "1")
	c.do("SET", "b", "1")
	stream()
	require.Equal(t, "(null $)", c.do("GET", "a"))
	require.Equal(t, []string{"DEL a"}, stream())
	c.do("CONFIG", "SET", "lazyfree-lazy-expire", "yes")
	c.do("SET", "a", "1", "PXAT", "1")
	stream()
	c.do("MSET", "b", "2", "c", "3")
	require.Equal(t, []string{"MSET b 2 c 3"}, stream())
	c.do("GET", "a")
	require.Equal(t, []string{"UNLINK a"}, stream())
	// A command that locks one slot after the other appends while it has the lock.
	c.do("SET", "key:0", "1", "PXAT", "1")
	c.do("SET", "key:2", "1", "PXAT", "1")
	stream()
	c.do("DEBUG", "POPULATE", "3")
	require.Equal(t, []string{"UNLINK key:0", "UNLINK key:2"}, stream())
	c.do("SET", "key:0", "1", "PXAT", "1")
	stream()
	c.do("MULTI")
	c.do("SET", "b", "1")
	c.do("GET", "key:0")
	c.do("DEBUG", "POPULATE", "3")
	c.do("EXEC")
	require.Equal(t, []string{"MULTI", "SET b 1", "UNLINK key:0", "EXEC"}, stream())
}

// TestStreamFromManyClients: the changes of each key stand in their order.
func TestStreamFromManyClients(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--io-threads", "2")
	stream := n.listenToStream()
	const clients, rounds = 6, 200
	var wg sync.WaitGroup
	for i := range clients {
		c := n.dial()
		wg.Go(func() {
			for r := range rounds {
				c.raw(encode("APPEND", "all", fmt.Sprintf("%d.%d ", i, r)) + encode("INCR", fmt.Sprintf("own%d", i)) + encode("MULTI") +
					encode("INCR", "x") + encode("INCR", "y") + encode("EXEC"))
				for range 6 {
					c.read()
				}
			}
		})
	}
	wg.Wait()
	var all strings.Builder
	appended := 0
	in, pairs := false, 0
	for _, command := range stream() {
		switch w := strings.Fields(command); w[0] {
		case "APPEND":
			require.False(t, in)
			_, text, _ := strings.Cut(command, "all ")
			all.WriteString(text)
			appended++
		case "MULTI":
			require.False(t, in)
			in, pairs = true, pairs+1
		case "EXEC":
			in = false
		}
	}
	require.Equal(t, clients*rounds, appended)
	require.Equal(t, clients*rounds, pairs)
	require.Equal(t, fmt.Sprintf("$%q", all.String()), n.dial().do("GET", "all"))
}

// TestStreamOfServedClients: a client that was served is an effect of its own, as if
// it had not waited, behind what served it.
func TestStreamOfServedClients(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c := n.dial()
		stream := n.listenToStream()
		for _, step := range []struct {
			waits string
			does  []string
			want  []string
		}{
			{"BLPOP l 0", []string{"RPUSH l 1 2"}, []string{"SELECT 0", "RPUSH l 1 2", "LPOP l"}},
			{"BLMPOP 0 1 m RIGHT COUNT 5", []string{"RPUSH m 1 2"}, []string{"RPUSH m 1 2", "RPOP m 2"}},
			{"BLMOVE a b LEFT RIGHT 0", []string{"MULTI", "RPUSH a 1", "SET x 1", "EXEC"}, []string{"MULTI", "RPUSH a 1", "SET x 1", "EXEC", "LMOVE a b LEFT RIGHT"}},
			{"BRPOPLPUSH a c 0", []string{"LPUSH a 1"}, []string{"LPUSH a 1", "RPOPLPUSH a c"}},
			{"BZPOPMAX z 0", []string{"ZADD z 1 a"}, []string{"ZADD z 1 a", "ZPOPMAX z"}},
			{"BZMPOP 0 2 y zz MIN", []string{"ZADD zz 1 a"}, []string{"ZADD zz 1 a", "ZPOPMIN zz 1"}},
		} {
			w := n.dial()
			w.raw(encode(strings.Fields(step.waits)...))
			poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
			for _, command := range step.does {
				c.do(strings.Fields(command)...)
			}
			w.read()
			require.Equal(t, step.want, stream(), step.waits)
		}
	})
}

// TestStreamOfMessages: they reach who listens at replicas.
func TestStreamOfMessages(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	stream := n.listenToStream()
	c.do("PUBLISH", "ch", "text")
	c.do("SPUBLISH", "ch", "text")
	c.do("MULTI")
	c.do("PUBLISH", "ch", "1")
	c.do("GET", "a")
	c.do("PUBLISH", "ch", "2")
	c.do("EXEC")
	require.Equal(t, []string{"SELECT 0", "PUBLISH ch text", "SPUBLISH ch text", "MULTI", "PUBLISH ch 1", "PUBLISH ch 2", "EXEC"}, stream())
}

// TestStreamOfFieldsThatExpire: fields that expire by themselves are deleted on
// replicas, those of one hash at once.
func TestStreamOfFieldsThatExpire(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	stream := n.listenToStream()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("HSET", "h", "a", "1", "b", "2", "c", "3")
	c.do("HPEXPIRE", "h", "1", "FIELDS", "2", "a", "b")
	stream()
	poll.Equal(t, "(null $)", func() string { return c.do("HGET", "h", "a") })
	require.Empty(t, stream())
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "1")
	var got []string
	poll.Until(t, func() bool { got = append(got, stream()...); return len(got) > 0 })
	require.Equal(t, []string{"MULTI", "HDEL h a", "HDEL h b", "EXEC"}, got)
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("HPEXPIRE", "h", "1", "FIELDS", "1", "c")
	poll.Equal(t, "(null $)", func() string { return c.do("HGET", "h", "c") })
	stream()
	c.do("HSET", "h", "d", "4")
	require.Equal(t, []string{"MULTI", "HDEL h c", "HSET h d 4", "EXEC"}, stream())
}

// TestStreamUnderTheGate: commands that stop the world, and those that need nothing
// to have changed.
func TestStreamUnderTheGate(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	stream := n.listenToStream()
	c.do("FLUSHALL", "ASYNC")
	c.do("FLUSHDB")
	c.do("SWAPDB", "0", "1")
	c.do("MULTI")
	c.do("SET", "a", "1")
	c.do("FLUSHALL")
	c.do("SET", "b", "2")
	c.do("EXEC")
	c.do("DEBUG", "POPULATE", "3")
	require.Equal(t, []string{"SELECT 0", "FLUSHALL ASYNC", "FLUSHDB", "SWAPDB 0 1", "MULTI", "SET a 1", "FLUSHALL", "SET b 2", "EXEC"}, stream())
}

// TestStreamOfEviction: who plays the stream has the keys that stayed, since each
// victim's deletion stands where it happened; with many loops, too.
func TestStreamOfEviction(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--io-threads", "2", "--maxmemory-policy", "allkeys-random")
	stream := n.listenToStream()
	c := n.dial()
	value := strings.Repeat("v", 500)
	for range 40 { // the backlog counts, until it is full
		c.do("SET", "big", strings.Repeat("v", 30_000))
	}
	c.do("DEL", "big")
	stream()
	c.limitTo(150_000)
	var wg sync.WaitGroup
	for i := range 4 {
		c := n.dial()
		wg.Go(func() {
			for r := range 50 {
				all := ""
				for k := range 16 {
					all += encode("SET", fmt.Sprintf("k%d", (i*50+r*7+k*13)%700), value)
				}
				c.raw(all)
				for range 16 {
					c.read()
				}
			}
		})
	}
	written := make(chan struct{})
	go func() { wg.Wait(); close(written) }()
	var sent []string
	for on := true; on; {
		select {
		case <-written:
			on = false
			c.do("CONFIG", "SET", "maxmemory", "0")
			poll.Until(t, func() bool { return !n.s.memory.working.Load() }, "nobody evicts any more")
		case <-time.After(5 * time.Millisecond):
		}
		sent = append(sent, stream()...)
	}
	keys := map[string]bool{}
	deleted := 0
	for _, command := range sent {
		switch w := strings.Fields(command); w[0] {
		case "SET":
			keys[w[1]] = true
		case "DEL":
			require.True(t, keys[w[1]], command)
			delete(keys, w[1])
			deleted++
		}
	}
	require.Positive(t, deleted)
	require.Equal(t, int64(deleted), c.field("stats", "evicted_keys"))
	require.Equal(t, n.s.ks.DBSize(0), len(keys))
	for k := range keys {
		require.Equal(t, ":1", c.do("EXISTS", k), k)
	}
}

// A replica that kept the key would apply the next write to its old value and TTL.
func TestReloadReplicatesTheRemovalOfExpiredKeys(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("SET", "k", "7", "PX", "1")
	poll.Equal(t, "*[]", func() string { return c.do("KEYS", "k") })
	require.Equal(t, ":1", c.do("DBSIZE"))
	sent := n.listenToStream()
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
	require.Equal(t, ":1", c.do("INCR", "k"))
	require.Contains(t, sent(), "DEL k")
}
