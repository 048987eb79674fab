package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestFullResync(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "600", "--repl-diskless-sync-max-replicas", "2")
		c := n.dial()
		c.do("SET", "before", "1")
		a := n.asks("?", -1, "capa", "eof", "capa", "psync2", "listening-port", "7001", "ip-address", "h.example")
		poll.Equal(t, "1", func() string { return n.info("replication", "connected_slaves") }, "it waits")
		require.Equal(t, "ip=h.example,port=7001,state=wait_bgsave,offset=0,lag=0", n.info("replication", "slave0"))
		require.Equal(t, "1", n.info("replication", "repl_backlog_active"))
		require.Equal(t, `*[$"master" :0 *[]]`, c.do("ROLE"))
		c.do("SET", "waiting", "1")

		asked := n.s.repl.primary.Replicas()[0].Status().AckedAt
		a.send("REPLCONF", "ACK", "0") // too early: it does not let the stream begin
		poll.Until(t, func() bool { return n.s.repl.primary.Replicas()[0].Status().AckedAt > asked }, "it is taken")
		n.s.ks.Gate(func() {})              // the command has ended
		b := n.asks("?", -1, "capa", "eof") // now there are two
		a.full()
		b.full()
		require.Equal(t, a.rdb, b.rdb, "they share a snapshot")
		require.Contains(t, string(a.rdb), "before")
		require.Contains(t, string(a.rdb), "waiting")
		require.Equal(t, n.s.replicationID(), a.id)

		n.online(2)
		heard := n.s.repl.primary.Replicas()[0].Status().AckedAt
		a.raw("\r\n\n") // it loads what it got
		poll.Until(t, func() bool { return n.s.repl.primary.Replicas()[0].Status().AckedAt > heard }, "it was heard")
		c.do("SELECT", "3")
		c.do("SET", "after", "1")
		require.True(t, a.quiet(), "nothing comes before the acknowledgement")
		for _, r := range []*fakeReplica{a, b} {
			r.ack()
			require.Equal(t, "SELECT 3", r.next())
			require.Equal(t, "SET after 1", r.next())
			r.ack()
		}
		poll.Until(t, func() bool {
			a.ack() // The lag is 0 only for one second after an acknowledgement.
			return n.info("replication", "slave0") == fmt.Sprintf("ip=h.example,port=7001,state=online,offset=%d,lag=0", a.offset) &&
				strings.Contains(n.info("replication", "slave1"), fmt.Sprintf(",offset=%d,", b.offset))
		}, "both acknowledge")
		require.Equal(t, fmt.Sprintf(`*[$"master" :%d *[*[$"h.example" $"7001" $"%d"] *[$"%s" $"0" $"%d"]]]`, a.offset, a.offset, n.path, b.offset), c.do("ROLE"))
		require.Equal(t, "2", n.info("stats", "sync_full"))
		require.Equal(t, "0", n.info("stats", "sync_partial_err"))
	})
}

// TestJoinedFile: a replica that gets the file of a BGSAVE which is under way hears the name that the history has now. If the data has become
// that of another history, it gets another file.
func TestJoinedFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--repl-diskless-sync", "no", "--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb")
	p := newFakePrimary(t)
	many := make([]string, 1000)
	for i := range many {
		many[i] = fmt.Sprint(i)
	}
	follow := func(offset int64, file []byte) *testClient {
		c := n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(offset, file)
		l.ack(offset)
		return c
	}
	c := follow(7, dumpOf(t, many...))
	save := func() {
		c.do("CONFIG", "SET", "rdb-key-save-delay", "2000")
		require.Equal(t, "+Background saving started", c.do("BGSAVE"))
		poll.Until(t, func() bool { _, running := n.s.snaps.Progress(); return running })
	}
	join := func() *fakeReplica {
		r := n.asks("?", -1, "capa", "psync2")
		r.full()
		return r
	}
	save()
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	c.do("SET", "new", "1")
	r := join()
	require.Equal(t, n.s.replicationID(), r.id)
	require.NotEqual(t, fakeID, r.id)
	require.Equal(t, r.offset == 7, !strings.Contains(string(r.rdb), "new"))

	save()
	follow(8, dumpOf(t, "other", "1"))
	c.do("CONFIG", "SET", "rdb-key-save-delay", "0")
	r = join()
	require.Equal(t, []any{fakeID, int64(8)}, []any{r.id, r.offset})
	require.Contains(t, string(r.rdb), "other")
	require.NotContains(t, string(r.rdb), "new")
}

func TestOldSync(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c := n.dial()
		c.do("SET", "before", "1")
		r := &fakeReplica{testClient: n.dial()}
		r.raw("SYNC\r\n")
		r.payload()
		require.Contains(t, string(r.rdb), "before")
		c.do("SET", "after", "1")
		require.Equal(t, "SELECT 0", r.next())
		require.Equal(t, "SET after 1", r.next())
	})
}

func TestPartialResync(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		c := n.dial()
		a := n.attach()
		c.do("SET", "k", "1")
		require.Equal(t, "SELECT 0", a.next())
		require.Equal(t, "SET k 1", a.next())
		a.nc.Close()
		poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 0 }, "it is gone")
		c.do("SET", "k", "2")

		back := n.asks(a.id, a.offset+1, "capa", "psync2")
		require.Equal(t, "+CONTINUE "+a.id, back.line())
		require.Equal(t, "SET k 2", back.next())
		old := n.asks(strings.ToUpper(a.id), a.offset+1)
		require.Equal(t, "+CONTINUE", old.line())
		require.Equal(t, "SET k 2", old.next())
		require.Equal(t, "2", n.info("stats", "sync_partial_ok"))

		stranger := n.asks(strings.Repeat("a", 40), 1, "capa", "eof")
		stranger.full()
		future := n.asks(a.id, 1<<40, "capa", "eof")
		future.full()
		require.Equal(t, "2", n.info("stats", "sync_partial_err"))
		require.Equal(t, "3", n.info("stats", "sync_full"))
		require.Equal(t, "4", n.info("replication", "connected_stream_readers"))
	})
}

func TestBacklogIsFreed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0", "--repl-backlog-ttl", "1", "--repl-backlog-size", "32kb")
		a := n.attach()
		require.Equal(t, "32768", n.info("replication", "repl_backlog_size"))
		n.dial().do("CONFIG", "SET", "repl-backlog-size", "64kb")
		require.EqualValues(t, 64<<10, n.s.repl.Stream.Backlog().Size)
		a.nc.Close()
		poll.Equal(t, "0", func() string { return n.info("replication", "repl_backlog_active") }, "the backlog is freed")
		require.NotEqual(t, a.id, n.s.replicationID())
		require.Equal(t, "0", n.info("replication", "repl_backlog_histlen"))
		require.False(t, n.s.repl.Stream.Active())
	})
}

func TestSyncRefusals(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		c := n.dial()
		require.Equal(t, "-ERR value is not an integer or out of range", c.do("PSYNC", "?", "x"))
		require.Equal(t, "-ERR PSYNC FAILOVER can't be sent to a master.", c.do("PSYNC", strings.Repeat("a", 40), "1", "FAILOVER"))
		c.do("MULTI")
		require.Equal(t, "-ERR Command not allowed inside a transaction", c.do("PSYNC", "?", "-1"))
		require.Contains(t, c.do("EXEC"), "-EXECABORT")
		c.send("PING")
		c.raw(encode("PING") + encode("SYNC"))
		require.Equal(t, "+PONG", c.read())
		require.Equal(t, "+PONG", c.read())
		require.Equal(t, "-ERR SYNC and PSYNC are invalid with pending output", c.read())
		require.Equal(t, "+OK", c.do("REPLCONF", "rdb-filter-only", "functions"))
		require.Equal(t, "-ERR Filtered replica requires EOF capability", c.do("PSYNC", "?", "-1"))
		require.Equal(t, "-ERR Unrecognized REPLCONF option: foo", c.do("REPLCONF", "foo", "bar"))
		require.Equal(t, "-ERR syntax error", c.do("REPLCONF", "foo"))
		c.send("REPLCONF", "ACK", "5") // no reply
		require.Equal(t, "+OK", c.do("REPLCONF"))
		require.Equal(t, 0, n.s.repl.primary.ReplicaCount())

		f := n.asks("?", -1, "capa", "eof", "rdb-filter-only", "functions")
		n.s.ks.Gate(func() {}) // it has been taken in
		f.full()
		require.NotContains(t, string(f.rdb), "before")

		only := n.asks("?", -1, "capa", "eof", "rdb-only", "1")
		only.full()
		require.True(t, only.closed())
	})
}

// A replica does not get replies: one that wants some is let go. What it may send
// without asking for any is run.
func TestReplicaCommands(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		c := n.dial()
		for _, cmd := range [][]string{{"PING"}, {"GET", "k"}, {"SUBSCRIBE", "c"}, {"SET", "k", "v"}} {
			r := n.attach()
			n.online(1)
			r.send("PSYNC", "?", "-1") // ignored
			r.send("SYNC")
			r.ack()
			r.send(cmd...)
			require.True(t, r.closed())
			poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 0 }, "it is gone")
		}
		require.Equal(t, "(null $)", c.do("GET", "k"))

		r := n.attach("listening-port", "1")
		n.online(1)
		list := c.do("CLIENT", "LIST", "TYPE", "replica")
		require.Contains(t, list, " flags=SU ")
		require.NotContains(t, list, " flags=N ")
		require.Equal(t, ":1", c.do("CLIENT", "KILL", "TYPE", "replica"))
		require.True(t, r.closed())

		r = n.attach()
		n.online(1)
		id := strings.Fields(strings.TrimPrefix(c.do("CLIENT", "LIST", "TYPE", "slave"), `$"id=`))[0]
		require.Equal(t, ":1", c.do("CLIENT", "KILL", "ID", id))
		require.True(t, r.closed())
	})
}

// A replica that does not read is let go at its limit, and holds nobody up.
func TestReplicaOutputLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64kb", "--client-output-buffer-limit", "replica 1mb 0 0")
		lazy, other := n.attach(), n.attach()
		go func() { _, _ = other.in.WriteTo(discardWriter{}) }()
		n.online(2)
		c := n.dial()
		value := strings.Repeat("x", 10_000)
		reads := n.s.repl.primary.Replicas()[1]
		for range 1000 {
			require.Equal(t, "+OK", c.do("SET", "k", value))
			poll.Until(t, func() bool { lag, _ := reads.Pending(); return lag < 500_000 }, "the other one has it")
		}
		poll.Until(t, func() bool { return n.s.repl.primary.ReplicaCount() == 1 }, "it is let go")
		require.Equal(t, "1", n.info("stats", "client_output_buffer_limit_disconnections"))
		lazy.nc.Close()
	})
}

type discardWriter struct{}

func (discardWriter) Write(b []byte) (int, error) { return len(b), nil }

func TestPausedPrimary(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0")
		c := n.dial()
		r := n.attach()
		n.online(1)
		require.Equal(t, "2", n.info("clients", "connected_clients"), "c, and the one that asks")
		c.do("SET", "k", "v")
		require.Equal(t, "SELECT 0", r.next())
		require.Equal(t, "SET k v", r.next())
		require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "3600000", "ALL"))
		r.ack()
		poll.Until(t, func() bool { return n.s.repl.primary.Replicas()[0].Status().Acked == r.offset }, "its acknowledgement is taken")
		behind, all := n.s.repl.primary.ReplicasBehind()
		require.Equal(t, [2]int{0, 1}, [2]int{behind, all})
	})
}
