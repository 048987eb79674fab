package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/appendonly"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
)

// withStallFS runs f against a node with AOF, on event loops and on goroutines.
func withStallFS(t *testing.T, policy string, f func(t *testing.T, n *testNode, fs *stallfs.FS)) {
	for _, goroutines := range []bool{false, true} {
		t.Run(fmt.Sprint(policy, ",goroutines=", goroutines), func(t *testing.T) {
			t.Parallel()
			fs := stallfs.New()
			n := startNodeOn(t, fs, goroutines, "--appendonly", "yes", "--appendfsync", policy)
			<-n.s.Loaded()
			f(t, n, fs)
		})
	}
}

func (n *testNode) firstIncrement() string {
	text, err := os.ReadFile(filepath.Join(n.appendDir(), "appendonly.aof.1.incr.aof"))
	require.NoError(n.t, err)
	return string(text)
}

func TestRepliesWaitForTheAOFWrite(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"no", "always"} {
		withStallFS(t, policy, func(t *testing.T, n *testNode, fs *stallfs.FS) {
			pusher, popper, reader := n.dial(), n.dial(), n.dial()
			popper.send("BLPOP", "list", "0")
			poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
			resume := fs.Writes.Stall(t)
			pusher.send("RPUSH", "list", "a", "b")
			poll.Until(t, fs.Writes.Reached)
			reader.send("LLEN", "list")
			require.True(t, pusher.quiet() && popper.quiet() && reader.quiet())
			resume()
			require.Equal(t, `*[$"list" $"a"]`, popper.read())
			require.Contains(t, n.firstIncrement(), encode("LPOP", "list"))
			require.Equal(t, ":2", pusher.read())
			require.Equal(t, ":1", reader.read())
		})
	}
}

func TestSlowFsyncDoesNotStopAOFWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	withStallFS(t, "everysec", func(t *testing.T, n *testNode, fs *stallfs.FS) {
		c := n.dial()
		resume := fs.Syncs.Stall(t)
		c.do("SET", "k", "before")
		poll.Until(t, fs.Syncs.Reached)
		poll.Equal(t, "1", func() string { return n.info("persistence", "aof_pending_bio_fsync") }, "INFO shows the fsync")
		require.Equal(t, "+OK", c.do("SET", "k", "during"))
		poll.Contains(t, "during", func() string { return n.firstIncrement() })
		require.Equal(t, "*[:0 :0]", c.do("WAITAOF", "1", "0", "1"))
		resume()
		require.Equal(t, "*[:1 :0]", c.do("WAITAOF", "1", "0", "0"))
	})
}

// A write that is stuck behind an fsync lets replies pass, but not for ever.
func TestAOFWriteStuckBehindFsync(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	withStallFS(t, "everysec", func(t *testing.T, n *testNode, fs *stallfs.FS) {
		c := n.dial()
		fs.Syncs.Stall(t)
		c.do("SET", "k", "before")
		poll.Until(t, fs.Syncs.Reached)
		var resume func()
		poll.Until(t, func() (passed bool) { // a stalled process may miss the interval
			resume = fs.Writes.Stall(t)
			c.send("SET", "k", "early")
			poll.Until(t, fs.Writes.Reached)
			time.Sleep(appendonly.StuckLimit)
			if passed = !c.quiet(); !passed {
				resume()
			}
			require.Equal(t, "+OK", c.read())
			return passed
		}, "a reply passes")
		c.send("SET", "k", "late")
		require.True(t, c.quiet())
		poll.Until(t, func() bool { return n.s.aof.StalledFor(n.s.sinceStart()) > 0 })
		resume()
		require.Equal(t, "+OK", c.read())
		require.Zero(t, n.s.aof.StalledFor(n.s.sinceStart()))
	})
}

func TestFailedFsyncIsNotAcknowledged(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	withStallFS(t, "always", func(t *testing.T, n *testNode, fs *stallfs.FS) {
		c, other := n.dial(), n.dial()
		require.Equal(t, "+OK", other.do("SET", "k", "1"))
		fs.Syncs.Fails.Store(true)
		c.send("SET", "lost", "1")
		_, err := c.in.ReadByte()
		require.Error(t, err)
		require.Equal(t, `$"1"`, other.do("GET", "k"))
		require.Contains(t, other.do("SET", "k", "2"), "MISCONF")
	})
	withStallFS(t, "everysec", func(t *testing.T, n *testNode, fs *stallfs.FS) {
		c := n.dial()
		fs.Syncs.Fails.Store(true)
		poll.Contains(t, "MISCONF", func() string { return c.do("SET", "k", "1") })
		require.Equal(t, "*[:0 :0]", c.do("WAITAOF", "1", "0", "1"))
		fs.Syncs.Fails.Store(false)
		require.Equal(t, "*[:1 :0]", c.do("WAITAOF", "1", "0", "0"))
	})
}

// A held reply must not share memory with the next one.
func TestLargeHeldRepliesStayIntact(t *testing.T) {
	withStallFS(t, "always", func(t *testing.T, n *testNode, _ *stallfs.FS) {
		c := n.dial()
		a, b := strings.Repeat("a", 300_000), strings.Repeat("b", 300_000)
		c.do("MSET", "a", a, "b", b)
		c.raw(encode("GETDEL", "a") + encode("PING") + encode("GETDEL", "b"))
		require.True(t, c.read() == fmt.Sprintf("$%q", a))
		require.Equal(t, "+PONG", c.read())
		require.True(t, c.read() == fmt.Sprintf("$%q", b))
	})
}

// A replica that stops reading delays no client, and gets the whole stream later.
func TestStalledReplicaDoesNotHoldReplies(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		r, c := n.attach(), n.dial()
		c.do("SET", "k", "first")
		require.Equal(t, "SELECT 0", r.next())
		require.Equal(t, "SET k first", r.next())
		value := strings.Repeat("v", 10_000)
		for i := range 300 {
			require.Equal(t, "+OK", c.do("SET", fmt.Sprint(i), value))
		}
		for i := range 300 {
			require.True(t, fmt.Sprint("SET ", i, " ", value) == r.next())
		}
	})
}

// The reply of a served client must not reach its loop before the pop is in the stream.
func TestServedClientSeesItsEffects(t *testing.T) {
	w, pusher := newConn(t, &memory{limit: 1 << 30})
	w.s.repl.Stream.Begin(1 << 20)
	out := &offsetRecorder{s: w.s}
	popper := new(conn)
	w.s.initConn(popper, &out.memory, &listener{Network: "unix"}, "test:1", "test:0")
	popper.owner = out
	w.feed(popper, []byte(encode("BLPOP", "list", "0")))
	w.feed(pusher, []byte(encode("RPUSH", "list", "a")))
	require.Positive(t, out.offset)
	require.Equal(t, w.s.repl.Stream.Offset(), out.offset)
}

// offsetRecorder is a connOwner that records the stream offset when a message arrives.
type offsetRecorder struct {
	memory
	s      *Server
	offset int64
}

func (o *offsetRecorder) leave(message) bool {
	o.offset = o.s.repl.Stream.Offset()
	return false
}

func TestBlockedClientIsNotServedFromExpiredKey(t *testing.T) {
	n := startNode(t, false)
	c, popper := n.dial(), n.dial()
	popper.send("BLPOP", "list", "0")
	poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
	for _, line := range []string{"MULTI", "RPUSH list old", "PEXPIRE list 1", "DEBUG SLEEP 0.02", "EXEC", "RPUSH list new"} {
		c.do(strings.Fields(line)...)
	}
	require.Equal(t, `*[$"list" $"new"]`, popper.read())
}

func TestWaitAOFEndsWhenAOFIsDisabled(t *testing.T) {
	n := startNode(t, false, "--appendonly", "yes", "--appendfsync", "no")
	<-n.s.Loaded()
	clients := []*testClient{n.dial(), n.dial()}
	for replicas, c := range clients {
		c.do("INCR", "n")
		c.send("WAITAOF", "1", fmt.Sprint(replicas), "0")
	}
	poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 2 })
	require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "appendonly", "no"))
	for _, c := range clients {
		require.Equal(t, "-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.", c.read())
	}
}

func TestDebugAOFFlushSleep(t *testing.T) {
	n := startNode(t, false, "--appendonly", "yes", "--appendfsync", "no")
	<-n.s.Loaded()
	c := n.dial()
	require.Equal(t, "+OK", c.do("DEBUG", "AOF-FLUSH-SLEEP", "600000000"))
	c.send("SET", "k", "delayed")
	require.True(t, c.quiet())
	require.NotContains(t, n.firstIncrement(), "delayed")
}
