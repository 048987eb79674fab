package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// loadModes are the ways of repl-diskless-load.
var loadModes = []string{"disabled", "on-empty-db", "swapdb"}

func TestFollow(t *testing.T) {
	t.Parallel()
	for _, mode := range loadModes {
		t.Run(mode, func(t *testing.T) {
			onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
				n := start("--repl-diskless-load", mode)
				p := newFakePrimary(t)
				c := n.dial()
				c.do("SET", "old", "1")
				n.follow(p)
				l := p.accept()
				require.Contains(t, l.handshake(), "PSYNC ")
				l.full(1000, dumpOf(t, "a", "1", "b", "2"))
				l.ack(1000)
				require.Equal(t, `$"1"`, c.do("GET", "a"))
				require.Equal(t, "(null $)", c.do("GET", "old"))
				require.Equal(t, "-READONLY You can't write against a read only replica.", c.do("SET", "x", "1"))

				stream := encode("SELECT", "2") + encode("SET", "c", "3") + encode("INCRBY", "c", "4")
				l.send(stream + encode("REPLCONF", "GETACK", "*"))
				offset := 1000 + int64(len(stream)+len(encode("REPLCONF", "GETACK", "*")))
				l.ack(offset)
				require.Equal(t, `$"7"`, n.inDB(2).do("GET", "c"))
				require.Equal(t, offset, n.s.repl.Stream.Offset())
				v := n.s.repl.link.Stats()
				require.True(t, v.Up)
				require.Equal(t, []int64{offset, offset}, []int64{v.Offset, v.ReadOffset})
				require.Contains(t, c.do("CLIENT", "LIST", "TYPE", "master"), "flags=M db=2")
			})
		})
	}
}

// inDB is a client with a database selected.
func (n *testNode) inDB(db int) *testClient {
	c := n.dial()
	c.do("SELECT", fmt.Sprint(db))
	return c
}

func TestMultiCountsAsAWhole(t *testing.T) {
	testrun.Tier2(t)
	n := startNode(t, false)
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t))
	l.ack(0)
	half := encode("MULTI") + encode("SET", "a", "1") + encode("SET", "b", "1")
	l.send(half)
	poll.Until(t, func() bool { return n.s.repl.link.Stats().ReadOffset == int64(len(half)) }, "the block is read")
	require.Equal(t, int64(0), n.s.repl.Stream.Offset())
	l.nc.Close()
	l = p.accept()
	require.Equal(t, "PSYNC "+fakeID+" 1", l.handshake())
	l.send("+CONTINUE\r\n" + half)
	l.send(encode("EXEC") + encode("SET", "c", "1"))
	l.ack(int64(len(half + encode("EXEC") + encode("SET", "c", "1"))))
	require.Equal(t, `*[$"1" $"1" $"1"]`, n.dial().do("MGET", "a", "b", "c"))
}

func TestNewNameOfTheHistory(t *testing.T) {
	n := startNode(t, false)
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(10, dumpOf(t))
	l.ack(10)
	l.nc.Close()
	l = p.accept()
	require.Equal(t, "PSYNC "+fakeID+" 11", l.handshake())
	other := strings.Repeat("a", 40)
	l.send("+CONTINUE " + other + "\r\n")
	l.ack(10)
	id := n.s.repl.Identity()
	require.Equal(t, []any{other, fakeID, int64(11)}, []any{id.ID, id.ID2, id.Second})
	// Promotion begins another one.
	c := n.dial()
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	id = n.s.repl.Identity()
	require.Equal(t, []any{other, int64(11)}, []any{id.ID2, id.Second})
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	require.Equal(t, "", n.s.cfg.String("replicaof"))
	// And who is demoted asks to go on.
	n.follow(p)
	l = p.accept()
	require.Equal(t, "PSYNC "+id.ID+" "+fmt.Sprint(n.s.repl.Stream.Offset()+1), l.handshake())
}

func TestBadPrimary(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	whole := dumpOf(t, "new", "1", "more", strings.Repeat("x", 1000))
	damaged := []byte(string(whole))
	damaged[len(damaged)-20] ^= 1
	for name, play := range map[string]func(l *fakeLink){
		"garbage at once":  func(l *fakeLink) { l.send("SSH-2.0-OpenSSH\r\n") },
		"no answer":        func(l *fakeLink) { l.command() },
		"wrong password":   func(l *fakeLink) { l.command(); l.send("+PONG\r\n-WRONGPASS no\r\n") },
		"bad FULLRESYNC":   func(l *fakeLink) { l.handshake(); l.send("+FULLRESYNC x y\r\n") },
		"no length":        func(l *fakeLink) { l.handshake(); l.send("+FULLRESYNC " + fakeID + " 5\r\nhello\r\n") },
		"error for length": func(l *fakeLink) { l.handshake(); l.send("+FULLRESYNC " + fakeID + " 5\r\n-ERR no\r\n") },
		"truncated":        func(l *fakeLink) { l.handshake(); l.full(5, whole[:len(whole)-10]) },
		"cut off": func(l *fakeLink) {
			l.handshake()
			l.send(fmt.Sprintf("+FULLRESYNC %s 5\r\n$%d\r\n%s", fakeID, len(whole), whole[:30]))
		},
		"damaged":  func(l *fakeLink) { l.handshake(); l.full(5, damaged) },
		"too long": func(l *fakeLink) { l.handshake(); l.full(5, append(whole[:len(whole):len(whole)], "xx"...)) },
		"no RDB":   func(l *fakeLink) { l.handshake(); l.full(5, []byte("REDIS9999 and so on")) },
	} {
		for _, mode := range []string{"disabled", "swapdb"} {
			t.Run(name+" "+mode, func(t *testing.T) {
				t.Parallel()
				n := startNode(t, false, "--masterauth", "secret", "--repl-diskless-load", mode)
				c := n.dial()
				require.Equal(t, "+OK", c.do("SET", "old", "kept"))
				p := newFakePrimary(t)
				n.follow(p)
				l := p.accept()
				play(l)
				l.nc.Close()
				l = p.accept() // it tries again
				require.Equal(t, `$"kept"`, c.do("GET", "old"))
				require.Equal(t, int64(1), n.s.ksKeys())
				l.handshake()
				l.full(7, whole)
				l.ack(7)
				require.Equal(t, int64(2), n.s.ksKeys())
			})
		}
	}
}

// ksKeys is the number of keys of database 0.
func (s *Server) ksKeys() int64 { return int64(s.ks.DBSize(0)) }

func TestBadStream(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	p := newFakePrimary(t)
	c := n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "s", "x"))
	l.ack(0)
	// What cannot run is passed over, and counts.
	stream := encode("NOSUCH", "a") + encode("LPUSH", "s", "1") + encode("SET", "a") + encode("SET", "a", "1")
	l.send(stream)
	l.ack(int64(len(stream)))
	require.Equal(t, int64(3), n.s.counters.UnexpectedErrors.Load())
	require.Equal(t, `$"1"`, c.do("GET", "a"))
	// After garbage the node begins anew.
	l.send("garbage\r\n")
	l = p.accept()
	require.Equal(t, "PSYNC ? -1", l.handshake())
	l.full(50, dumpOf(t, "fresh", "1"))
	l.ack(50)
	require.Equal(t, int64(1), n.s.ksKeys())
}

func TestStaleData(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--replica-serve-stale-data", "no", "--replica-read-only", "no")
		p := newFakePrimary(t)
		c := n.dial()
		c.do("SET", "a", "1")
		n.follow(p)
		const down = "-MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
		require.Equal(t, down, c.do("GET", "a"))
		require.Contains(t, c.do("INFO", "server"), "redis_version")
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t, "a", "2"))
		l.ack(0)
		require.Equal(t, `$"2"`, c.do("GET", "a"))
		require.Equal(t, "+OK", c.do("SET", "mine", "1"))
		l.nc.Close()
		p.ln.Close()
		poll.Until(t, func() bool { return c.do("GET", "a") == down }, "the link is down")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "replica-serve-stale-data", "yes"))
		require.Equal(t, `$"2"`, c.do("GET", "a"))
	})
}
