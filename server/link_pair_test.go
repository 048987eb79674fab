package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/replication/replica"
)

// startPort is startNode with a port, which it returns.
func startPort(t testing.TB, goroutines bool, directives ...string) (n *testNode, port string) {
	p, err := testserver.FreePort()
	require.NoError(t, err)
	port = strconv.Itoa(p)
	n = startNode(t, goroutines, append([]string{"--port", port, "--repl-diskless-sync-delay", "0"}, directives...)...)
	n.hurry()
	return n, port
}

// synced waits until the nodes have what the first one, the primary, has.
func synced(t testing.TB, primary *testNode, replicas ...*testNode) {
	t.Helper()
	for _, r := range replicas {
		poll.Until(t, func() bool {
			return r.s.repl.link.Up() && r.s.repl.Stream.Offset() == primary.s.repl.Stream.Offset() &&
				r.s.repl.Identity().ID == primary.s.repl.Identity().ID
		}, "the replica has everything")
		require.Equal(t, primary.dial().do("DEBUG", "DIGEST"), r.dial().do("DEBUG", "DIGEST"))
	}
}

func TestChainAndFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, _ func(...string) *testNode) {
		goroutines := strings.HasSuffix(t.Name(), "goroutines")
		a, aPort := startPort(t, goroutines)
		b, bPort := startPort(t, goroutines)
		c, _ := startPort(t, goroutines)
		ac := a.dial()
		for i := range 100 {
			ac.do("SET", fmt.Sprint("k", i), "v")
		}
		b.dial().do("REPLICAOF", "127.0.0.1", aPort)
		poll.Until(t, b.s.repl.link.Up, "b is up")
		c.dial().do("REPLICAOF", "127.0.0.1", bPort)
		poll.Until(t, c.s.repl.link.Up, "c is up")
		ac.do("SELECT", "4")
		ac.do("RPUSH", "l", "1", "2")
		synced(t, a, b, c)

		require.Equal(t, "-ERR FAILOVER is not valid when server is a replica.", b.dial().do("FAILOVER"))
		require.Equal(t, "-ERR FAILOVER target HOST and PORT is not a replica.", ac.do("FAILOVER", "TO", "127.0.0.1", "1"))
		require.Equal(t, "+OK", ac.do("FAILOVER", "TO", "127.0.0.1", bPort, "TIMEOUT", "20000"))
		poll.Until(t, func() bool {
			return !b.s.repl.Replica.Load() && a.s.repl.link.Up() && a.s.repl.failover.State().String() == "no-failover"
		}, "a follows b")
		require.Equal(t, "+OK", b.dial().do("SET", "after", "1"))
		synced(t, b, a, c)
		require.Equal(t, "-READONLY You can't write against a read only replica.", ac.do("SET", "x", "1"))
		require.Equal(t, int64(0), b.s.repl.primary.Stats().SyncFull-1, "a and c go on where they were")

		require.Equal(t, "+OK", b.dial().do("FAILOVER"))
		poll.Until(t, func() bool { return b.s.repl.Replica.Load() && b.s.repl.link.Up() }, "one of them took over")
	})
}

func TestFailoverIsAborted(t *testing.T) {
	a, aPort := startPort(t, false)
	b, bPort := startPort(t, false)
	b.dial().do("REPLICAOF", "127.0.0.1", aPort)
	poll.Until(t, b.s.repl.link.Up, "b is up")
	ac, other := a.dial(), a.dial()
	require.Equal(t, "-ERR No failover in progress.", ac.do("FAILOVER", "ABORT"))
	require.Equal(t, "-ERR FAILOVER with force option requires both a timeout and target HOST and IP.", ac.do("FAILOVER", "FORCE"))
	b.s.ks.Gate(func() {}) // b works until here
	b.s.pause.Begin(time.Now().UnixMilli(), time.Now().Add(time.Hour).UnixMilli(), false)
	ac.do("SET", "a", "1") // b will not get that
	require.Equal(t, "+OK", ac.do("FAILOVER", "TO", "127.0.0.1", bPort))
	require.Equal(t, "waiting-for-sync", a.s.repl.failover.State().String())
	require.Equal(t, "-ERR FAILOVER already in progress.", ac.do("FAILOVER"))
	require.Equal(t, "-ERR REPLICAOF not allowed while failing over.", ac.do("REPLICAOF", "127.0.0.1", bPort))
	other.send("SET", "b", "1")
	require.Equal(t, "+OK", ac.do("CLIENT", "UNPAUSE")) // that is not the pause of the failover
	require.Equal(t, "(null $)", ac.do("GET", "b"))
	require.Equal(t, "+OK", ac.do("FAILOVER", "ABORT"))
	require.Equal(t, "+OK", other.read())
	require.Equal(t, "+OK", ac.do("FAILOVER", "TO", "127.0.0.1", bPort, "TIMEOUT", "1"))
	poll.Equal(t, "no-failover", func() string { return a.s.repl.failover.State().String() }, "the time is up")
	require.False(t, a.s.repl.Replica.Load())
	b.s.pause.End()
	synced(t, a, b)
}

func TestFollowEachOtherAndItself(t *testing.T) {
	a, aPort := startPort(t, false)
	b, bPort := startPort(t, false)
	ac, bc := a.dial(), b.dial()
	ac.do("SET", "a", "1")
	bc.do("SET", "a", "1") // a may get b's data before b follows a
	require.Equal(t, "+OK", ac.do("REPLICAOF", "127.0.0.1", bPort))
	require.Equal(t, "+OK", bc.do("REPLICAOF", "127.0.0.1", aPort))
	for range 20 { // a may have b's data already; then b tries in vain
		require.False(t, a.s.repl.link.Up() && b.s.repl.link.Up(), "they are content with each other")
		time.Sleep(5 * time.Millisecond)
	}
	require.Equal(t, "+OK", ac.do("REPLICAOF", "no", "one"))
	poll.Until(t, b.s.repl.link.Up, "b follows")
	synced(t, a, b)
	require.Equal(t, "+OK", ac.do("REPLICAOF", "127.0.0.1", aPort))
	require.Equal(t, "+OK Already connected to specified master", ac.do("REPLICAOF", "127.0.0.1", aPort))
	time.Sleep(50 * time.Millisecond)
	require.False(t, a.s.repl.link.Up())
	require.Equal(t, `$"1"`, ac.do("GET", "a"))
}

func TestPasswordOfThePrimary(t *testing.T) {
	a, aPort := startPort(t, false, "--requirepass", "secret")
	b, _ := startPort(t, false)
	bc := b.dial()
	bc.do("REPLICAOF", "127.0.0.1", aPort)
	poll.Until(t, func() bool { return b.s.repl.link.State() == replica.Connect }, "it is refused")
	require.False(t, b.s.repl.link.Up())
	bc.do("CONFIG", "SET", "masterauth", "secret")
	poll.Until(t, b.s.repl.link.Up, "it is let in")
	require.Equal(t, 1, a.s.repl.primary.ReplicaCount())
}

func TestReplicaRestarts(t *testing.T) {
	a, aPort := startPort(t, false)
	dir := t.TempDir()
	ac := a.dial()
	ac.do("SELECT", "3")
	ac.do("SET", "a", "1")
	b := startNode(t, false, "--dir", dir, "--replicaof", "127.0.0.1 "+aPort)
	b.hurry()
	poll.Until(t, b.s.repl.link.Up, "b is up")
	ac.do("SET", "b", "1")
	synced(t, a, b)
	require.Equal(t, "+OK", b.dial().do("SAVE"))
	b.s.Close()
	ac.do("SET", "c", "1")
	full := a.s.repl.primary.Stats().SyncFull
	b = startNode(t, false, "--dir", dir, "--replicaof", "127.0.0.1 "+aPort)
	b.hurry()
	poll.Until(t, b.s.repl.link.Up, "b is up again")
	synced(t, a, b)
	require.Equal(t, full, a.s.repl.primary.Stats().SyncFull)
	require.Equal(t, `$"1"`, b.inDB(3).do("GET", "c"))
}

func TestDemotionEndsWaits(t *testing.T) {
	n := startNode(t, false)
	p := newFakePrimary(t)
	waiting := n.dial()
	waiting.send("BLPOP", "l", "0")
	poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 }, "it waits")
	n.follow(p)
	require.Equal(t, "-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)", waiting.read())
	require.True(t, waiting.closed())
}

func TestFormerPrimaryWithoutWritesSavesItsOffset(t *testing.T) {
	t.Parallel()
	n, p, id := startNode(t, false), newFakePrimary(t), strings.Repeat("a", 40)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.send("+CONTINUE " + id + "\r\n")
	l.ack(0)
	require.Equal(t, "+OK", c.do("SAVE"))
	file, err := os.ReadFile(filepath.Join(n.dir(), "dump.rdb"))
	require.NoError(t, err)
	require.Contains(t, string(file), "repl-offset")
}

func TestPausedReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	p := newFakePrimary(t)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t))
	l.ack(0)
	require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "60000", "WRITE"))
	set := encode("SET", "a", "1")
	l.send(set)
	time.Sleep(20 * time.Millisecond)
	require.Equal(t, "(null $)", c.do("GET", "a"))
	require.Equal(t, "+OK", c.do("CLIENT", "UNPAUSE"))
	l.ack(int64(len(set)))
	require.Equal(t, `$"1"`, c.do("GET", "a"))
}

// A replica that held back its primary's PINGs would leave the in-sync set while the whole shard is paused.
func TestPausedReplicaAppliesPings(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	p := newFakePrimary(t)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t))
	l.ack(0)
	require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "600000", "WRITE"))
	pings, set := encode("PING")+encode("ping"), encode("SET", "a", "1")
	l.send(pings)
	l.ack(int64(len(pings)))
	l.send(set + pings)
	poll.Contains(t, "slave_read_repl_offset:"+strconv.Itoa(2*len(pings)+len(set)), func() string { return c.do("INFO", "replication") }, "the write has arrived")
	require.Equal(t, "(null $)", c.do("GET", "a"))
}

// TestCommandsThatComeTooLate: one that waits for its slot when the node is told to leave its primary either runs and is passed on, or neither.
func TestCommandsThatComeTooLate(t *testing.T) {
	testrun.Tier2(t)
	set := encode("SET", "a", "1")
	for _, late := range []string{set, set + encode("SET", "b", "1"), encode("MULTI") + set + encode("EXEC"), encode("MSET", "a", "1", "b", "1")} {
		n := startNode(t, false)
		p := newFakePrimary(t)
		n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t))
		l.ack(0)
		x := n.s.ks.NewExecutor("test")
		x.Enter()
		slot := n.slotOf("a")
		x.LockSlot(slot)
		l.send(late)
		time.Sleep(20 * time.Millisecond) // most times it waits for the slot by now,
		done := n.s.repl.link.Done()
		c := n.dial()
		c.send("REPLICAOF", "NO", "ONE")
		time.Sleep(20 * time.Millisecond) // and this for the world
		n.s.ks.Unlock(slot)
		x.Leave()
		x.Close()
		require.Equal(t, "+OK", c.read())
		<-done
		want := `$"1"`
		if n.s.repl.Stream.Offset() == 0 {
			want = "(null $)"
		}
		require.Equal(t, want, c.do("GET", "a"), "%q", late)
	}
}

func TestWaitingReaderIsServed(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		p := newFakePrimary(t)
		n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t))
		l.ack(0)
		reader := n.dial()
		reader.send("XREAD", "BLOCK", "0", "STREAMS", "s", "$")
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 }, "it waits")
		l.send(encode("XADD", "s", "1-1", "f", "v"))
		require.Contains(t, reader.read(), "1-1")
	})
}

func TestNodeEndsWhileItFollows(t *testing.T) {
	p := newFakePrimary(t)
	for _, step := range []func(l *fakeLink){
		func(l *fakeLink) {},
		func(l *fakeLink) { l.handshake() },
		func(l *fakeLink) { l.handshake(); l.send("+FULLRESYNC " + fakeID + " 1\r\n$1000\r\nREDIS0011") },
		func(l *fakeLink) { l.handshake(); l.full(1, dumpOf(t)); l.ack(1) },
	} {
		n := startNode(t, false, "--replicaof", "127.0.0.1 "+p.port())
		step(p.accept())
		n.s.Close()
	}
	startNode(t, false, "--replicaof", "127.0.0.1 "+p.port()).s.Close() // at once
}

// TestPrimaryAsReplica: a node does not serve the primary whose stream it gets.
func TestPrimaryAsReplica(t *testing.T) {
	n, port := startPort(t, false)
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(10, dumpOf(t, "a", "1"))
	l.ack(10)
	for listening, answer := range map[string]string{
		p.port(): "NOMASTERLINK Can't SYNC while not connected with my master",
		"1":      "FULLRESYNC " + fakeID + " 10",
	} {
		c, err := testserver.Dial("127.0.0.1:" + port)
		require.NoError(t, err)
		defer c.Close()
		_, err = c.Do("REPLCONF", "listening-port", listening)
		require.NoError(t, err)
		v, err := c.Do("PSYNC", "?", "-1")
		require.NoError(t, err)
		require.Equal(t, answer, v.Str)
	}
}
