//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestClientsOfReplica: those who listen, wait, watch and read on a replica notice what is written on its primary.
func TestClientsOfReplica(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary, replica := p.startPrimary(t), p.startReplica(t, "--notify-keyspace-events", "KEA")
		replica.follow(primary)

		listener, events, reader, watcher := replica.conn(), replica.conn(), replica.conn(), replica.conn()
		told(t, listener, "SUBSCRIBE", "news")
		told(t, events, "PSUBSCRIBE", "__keyevent@0__:*")
		told(t, watcher, "WATCH", "watched")
		told(t, watcher, "MULTI")
		told(t, watcher, "PING")
		require.NoError(t, reader.Send("XREAD", "BLOCK", "0", "STREAMS", "stream", "$"))
		replica.await("blocked_clients", "1")

		primary.do("PUBLISH", "news", "hello")
		require.Equal(t, `*[$"message" $"news" $"hello"]`, heard(t, listener).String())
		primary.do("XADD", "stream", "1-1", "field", "value")
		require.Equal(t, `*[*[$"stream" *[*[$"1-1" *[$"field" $"value"]]]]]`, heard(t, reader).String())
		primary.do("SET", "watched", "1")
		primary.do("DEL", "watched")
		for _, event := range [][2]string{{"xadd", "stream"}, {"set", "watched"}, {"del", "watched"}} {
			v := heard(t, events)
			require.Equal(t, []string{"__keyevent@0__:" + event[0], event[1]}, []string{v.Elems[2].Str, v.Elems[3].Str})
		}
		require.True(t, told(t, watcher, "EXEC").Null, "the watched key was written by the stream")

		require.Equal(t, readOnly, replica.text("BLPOP", "list", "0"))
		require.Equal(t, readOnly, replica.text("GETDEL", "stream"))
		require.Contains(t, replica.do("CLIENT", "LIST", "TYPE", "master").Str, " flags=M")
		require.Contains(t, primary.do("CLIENT", "LIST", "TYPE", "replica").Str, " flags=S")
	})
}

// told sends a command of which the reply matters little.
func told(t *testing.T, c *testserver.Conn, args ...string) testserver.Value {
	t.Helper()
	require.NoError(t, c.Send(args...))
	return heard(t, c)
}

func heard(t *testing.T, c *testserver.Conn) testserver.Value {
	t.Helper()
	v, err := c.Receive()
	require.NoError(t, err)
	require.False(t, v.IsError(), v.Str)
	return v
}

// TestTransactionsArriveWhole: who reads on the replica sees a transaction of the primary as a whole or not at all.
func TestTransactionsArriveWhole(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		var threads []string
		if p.replica.Name == ours {
			threads = []string{"--io-threads", "3"}
		}
		primary, replica := p.startPrimary(t), p.startReplica(t, threads...)
		replica.follow(primary)
		c := primary.conn()
		var out []byte
		for _, args := range [][]string{{"MULTI"}, {"INCR", "a"}, {"INCR", "b"}, {"RPUSH", "c", "x"}, {"EXEC"}} {
			out = testserver.AppendCommand(out, args...)
		}
		quit, ended := make(chan struct{}), make(chan error, 1)
		go func() {
			for {
				select {
				case <-quit:
					ended <- nil
					return
				default:
				}
				if err := replies(c, out, 5); err != nil {
					ended <- err
					return
				}
			}
		}()
		rc := replica.conn()
		var look []byte
		for _, args := range [][]string{{"MULTI"}, {"GET", "b"}, {"GET", "a"}, {"LLEN", "c"}, {"EXEC"}} {
			look = testserver.AppendCommand(look, args...)
		}
		last := ""
		for seen := 0; seen < 500; {
			require.NoError(t, rc.SendRaw(look))
			var v testserver.Value
			for range 5 {
				v = heard(t, rc)
			}
			if v.Elems[0].Null { // before the first
				continue
			}
			seen++
			last = v.Elems[0].Str
			require.Equal(t, []string{last, last}, []string{v.Elems[1].Str, v.Elems[2].Str})
		}
		close(quit)
		require.NoError(t, <-ended)
		same(primary, replica)
	})
}

// TestExpiryOnReplica: a replica hides a key whose time has passed, but removes it only when its primary says so.
func TestExpiryOnReplica(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary, replica := p.startPrimary(t), p.startReplica(t)
		replica.follow(primary)
		primary.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
		primary.do("SET", "short", "lived", "PX", "50")
		primary.do("SET", "long", "lived", "EX", "7500")
		replica.caughtUp(primary)
		time.Sleep(60 * time.Millisecond)
		require.Equal(t, "", replica.text("GET", "short"))
		require.Equal(t, "0", replica.text("EXISTS", "short"))
		require.Equal(t, "2", replica.text("DBSIZE"))
		require.Equal(t, primary.number("PEXPIRETIME", "long"), replica.number("PEXPIRETIME", "long"))

		require.Equal(t, "", primary.text("GET", "short")) // which removes it
		replica.until("one key", func() bool { return replica.text("DBSIZE") == "1" })
		same(primary, replica)
	})
}

// TestEvictionReachesReplica: what a primary evicts goes from its replica, which evicts nothing by itself.
func TestEvictionReachesReplica(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--maxmemory-policy", "allkeys-lru", "--repl-backlog-size", "1mb") // which counts as memory
		replica := p.startReplica(t, "--maxmemory", "1mb", "--maxmemory-policy", "allkeys-lru")
		replica.follow(primary)
		big := strings.Repeat("x", 1000)
		primary.do("CONFIG", "SET", "maxmemory", strconv.FormatInt(primary.infoNumber("used_memory")+6<<20, 10))
		c := primary.conn()
		f := &filler{}
		for i := range 10_000 {
			f.add("SET", "key:"+strconv.Itoa(i), big)
			if f.commands >= 20 { // what waits in buffers counts as memory
				f.flush(t, c)
			}
		}
		f.flush(t, c)
		require.Positive(t, primary.infoNumber("evicted_keys"))
		primary.do("CONFIG", "SET", "maxmemory", "0") // or looking at it would evict more
		same(primary, replica)
		require.Equal(t, "0", replica.info("evicted_keys"))
	})
}
