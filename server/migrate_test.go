package server

import (
	"bufio"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/migration/transfer"
	"clusternode/resp"
)

func TestMigrate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start()
		to, port := startPort(t, n.s.net.goroutines)
		c, d := n.dial(), to.dial()
		c.fill()
		size := to.dial().do("DBSIZE")
		digest := c.do("DEBUG", "DIGEST-VALUE", "bighash", "fleeting")
		require.Equal(t, ":0", size)
		require.Equal(t, "+OK", c.do("MIGRATE", "127.0.0.1", port, "", "0", "120000", "KEYS", "bighash", "fleeting", "nobody"))
		require.Equal(t, ":0", c.do("EXISTS", "bighash", "fleeting"))
		require.Equal(t, digest, d.do("DEBUG", "DIGEST-VALUE", "bighash", "fleeting"))
		require.NotEqual(t, ":-1", d.do("TTL", "fleeting"))

		c.do("SET", "a", "1")
		require.Equal(t, "+OK", c.do("MIGRATE", "127.0.0.1", port, "a", "3", "120000", "COPY"))
		require.Equal(t, `$"1"`, c.do("GET", "a"))
		require.Equal(t, "-ERR Target instance replied with error: BUSYKEY Target key name already exists.", c.do("MIGRATE", "127.0.0.1", port, "a", "3", "120000"))
		require.Equal(t, `$"1"`, c.do("GET", "a"))
		require.Equal(t, "+OK", c.do("MIGRATE", "127.0.0.1", port, "a", "3", "120000", "REPLACE"))
		require.Equal(t, "+NOKEY", c.do("MIGRATE", "127.0.0.1", port, "a", "3", "120000"))
		c.do("SET", "a", "1")
		require.Equal(t, "-IOERR error or timeout connecting to the client", c.do("MIGRATE", "127.0.0.1", "1", "a", "0", "120000"))
		require.Equal(t, "-ERR Target instance replied with error: ERR DB index is out of range", c.do("MIGRATE", "127.0.0.1", port, "a", "99", "120000"))
		require.Equal(t, "-ERR When using MIGRATE KEYS option, the key argument must be set to the empty string", c.do("MIGRATE", "127.0.0.1", port, "a", "0", "120000", "KEYS", "b"))
		require.Equal(t, "-ERR syntax error", c.do("MIGRATE", "127.0.0.1", port, "a", "0", "120000", "NOW"))

		c.do("MULTI")
		c.do("SET", "b", "2")
		c.do("MIGRATE", "127.0.0.1", port, "b", "0", "120000")
		require.Equal(t, "*[+OK +OK]", c.do("EXEC"))
		require.Equal(t, `$"2"`, d.do("GET", "b"))
	})
}

// moveTarget is the other side of a MIGRATE, made by hand.
type moveTarget struct {
	t  *testing.T
	ln net.Listener
	nc net.Conn
	in *bufio.Reader
}

func newMoveTarget(t *testing.T) *moveTarget {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { ln.Close() })
	return &moveTarget{t: t, ln: ln}
}

func (m *moveTarget) port() string { return strconv.Itoa(m.ln.Addr().(*net.TCPAddr).Port) }

func (m *moveTarget) accept() {
	nc, err := m.ln.Accept()
	require.NoError(m.t, err)
	m.t.Cleanup(func() { nc.Close() })
	m.nc = &testserver.Patient{Conn: nc, Wait: poll.Limit}
	m.in = bufio.NewReader(m.nc)
}

// expect reads a command that begins so.
func (m *moveTarget) expect(words ...string) (command []resp.Value) {
	v, err := resp.ReadValue(m.in, resp.DefaultReplyLimits)
	require.NoError(m.t, err)
	if len(v.Elems) == 0 { // a cluster node asks for a reserved connection
		return m.expect(words...)
	}
	for i, w := range words {
		require.Equal(m.t, w, v.Elems[i].Str)
	}
	return v.Elems
}

func (m *moveTarget) answer() {
	_, err := m.nc.Write([]byte("+OK\r\n"))
	require.NoError(m.t, err)
}

// TestMigrateOfChangingKeys: clients go on with keys that travel; what they change arrives.
func TestMigrateOfChangingKeys(t *testing.T) {
	n := startNode(t, false)
	to := newMoveTarget(t)
	c, other := n.dial(), n.dial()
	c.do("SET", "a", "1")
	c.do("SET", "b", "1")
	c.do("XADD", "tasks", "1", "do", "this")
	c.do("XGROUP", "CREATE", "tasks", "workers", "0")
	c.send("MIGRATE", "127.0.0.1", to.port(), "", "0", "120000", "KEYS", "a", "b", "tasks")
	to.accept()
	to.expect("RESTORE", "a", "0")
	to.expect("RESTORE", "b", "0")
	to.expect("RESTORE", "tasks", "0")
	require.Equal(t, ":2", other.do("INCR", "a"))
	require.Equal(t, ":1", other.do("DEL", "b"))
	other.do("XREADGROUP", "GROUP", "workers", "me", "STREAMS", "tasks", ">") // no change for WATCH
	for range 3 {
		to.answer()
	}
	to.expect("RESTORE", "a", "0")
	to.expect("DEL", "b")
	tasks := to.expect("RESTORE", "tasks", "0")
	require.Equal(t, `$"2"`, other.do("GET", "a"), "it is here until it has arrived")
	for range 3 {
		to.answer()
	}
	require.Equal(t, "+OK", c.read())
	require.Equal(t, ":0", other.do("EXISTS", "a", "b", "tasks"))
	require.Equal(t, "+OK", c.do("RESTORE", "tasks", "0", tasks[3].Str))
	require.Equal(t, ":1", c.do("XACK", "tasks", "workers", "1-0"))

	// A target that says nothing.
	c.do("SET", "a", "1")
	require.Equal(t, "-IOERR error or timeout reading from target instance", c.do("MIGRATE", "127.0.0.1", to.port(), "a", "0", "50"))
	require.Equal(t, `$"1"`, c.do("GET", "a"))
}

// TestMigrateAndDemotion: what a replica has is its primary's affair, also when the target answers.
func TestMigrateAndDemotion(t *testing.T) {
	n := startNode(t, false)
	to, p := newMoveTarget(t), newFakePrimary(t)
	c := n.dial()
	c.do("SET", "a", "1")
	c.send("MIGRATE", "127.0.0.1", to.port(), "a", "0", "120000")
	to.accept()
	to.expect("RESTORE", "a", "0")
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "a", "1"))
	l.ack(0)
	to.answer()
	require.Equal(t, "-"+errDemoted, c.read())
	require.Equal(t, `$"1"`, c.do("GET", "a"))
	require.Zero(t, n.s.repl.Stream.Offset())
}

// TestMigrateOfLongKeys: a long value that changes while it is sent is sent again, at last while
// writers wait.
func TestMigrateOfLongKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	to := newMoveTarget(t)
	c, other := n.dial(), n.dial()
	for i := range 400 { // more than sockets keep
		c.do("HSET", "long", "f"+strconv.Itoa(i), strings.Repeat("x", 80_000))
	}
	c.do("SET", "short", "1")
	c.send("MIGRATE", "127.0.0.1", to.port(), "", "0", "60000", "KEYS", "long", "short")
	to.accept()
	to.expect("RESTORE", "short", "0")
	to.answer()
	for i := range transfer.MigrateAttempts - 1 {
		_, err := to.in.Peek(20)
		require.NoError(t, err)
		require.Equal(t, ":1", other.do("HSET", "long", "new"+strconv.Itoa(i), "1"))
		_, err = resp.ReadValue(to.in, resp.DefaultReplyLimits)
		require.ErrorIs(t, err, io.ErrUnexpectedEOF, "no server can take it for a command")
		to.accept()
	}
	_, err := to.in.Peek(20)
	require.NoError(t, err)
	late := n.dial()
	late.send("HSET", "long", "late", "1")
	poll.Until(t, func() bool { return n.s.slotMoves.holds.Lot.Blocked.Load() == 1 })
	require.Equal(t, ":402", other.do("HLEN", "long"), "reads go on")
	long := to.expect("RESTORE", "long", "0")
	to.answer()
	require.Equal(t, "+OK", c.read())
	require.Equal(t, ":1", late.read())
	require.Equal(t, ":1", c.do("HLEN", "long"))
	require.Equal(t, "+OK", c.do("RESTORE", "copy", "0", long[3].Str))
	require.Equal(t, ":402", c.do("HLEN", "copy"))

	// One that stays here.
	c.send("MIGRATE", "127.0.0.1", to.port(), "copy", "0", "60000", "COPY", "REPLACE")
	require.Equal(t, "REPLACE", to.expect("RESTORE", "copy", "0")[4].Str)
	to.answer()
	require.Equal(t, "+OK", c.read())
	require.Equal(t, ":402", c.do("HLEN", "copy"))

	// One that becomes short meanwhile.
	c.send("MIGRATE", "127.0.0.1", to.port(), "copy", "0", "60000")
	_, err = to.in.Peek(20)
	require.NoError(t, err)
	require.Equal(t, "+OK", other.do("SET", "copy", "short"))
	_, err = resp.ReadValue(to.in, resp.DefaultReplyLimits)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	to.accept()
	to.expect("RESTORE", "copy", "0")
	to.answer()
	require.Equal(t, "+OK", c.read())
	require.Equal(t, "+OK", c.do("RESTORE", "copy", "0", long[3].Str))

	// One that goes away meanwhile, with everything.
	c.send("MIGRATE", "127.0.0.1", to.port(), "copy", "0", "60000")
	_, err = to.in.Peek(20)
	require.NoError(t, err)
	require.Equal(t, "+OK", other.do("FLUSHALL"))
	_, err = resp.ReadValue(to.in, resp.DefaultReplyLimits)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	require.Equal(t, "+OK", c.read())
}

// TestMigrateAmidChanges: whatever becomes of a long key, or of its whole database, while it is
// read in pieces, the other side gets a sound value or none.
func TestMigrateAmidChanges(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	to, port := startPort(t, false)
	c, other, there := n.dial(), n.dial(), to.dial()
	field := strings.Repeat("x", 100)
	fill := func() {
		for i := range 100 {
			words := []string{"HSET", "long"}
			for j := range 100 {
				words = append(words, "f"+strconv.Itoa(100*i+j), field)
			}
			other.do(words...)
		}
	}
	changes := []string{
		"HSET long f1 1", "HDEL long f1 f2 f3", "DEL long", "FLUSHALL", "SWAPDB 0 1", "SWAPDB 0 1", "MEMORY PURGE", "BGSAVE", "EXPIRE long 1000", "PERSIST long",
		"RENAME long {long}", "HPEXPIRE long 1 FIELDS 2 f5 f6", "SET long short",
	}
	rng := rand.New(rand.NewPCG(5, 6))
	for range repeats(8, 25) {
		fill()
		c.send("MIGRATE", "127.0.0.1", port, "long", "0", "60000", "REPLACE")
		for range 1 + rng.IntN(3) {
			time.Sleep(time.Duration(rng.IntN(2000)) * time.Microsecond)
			other.do(strings.Fields(changes[rng.IntN(len(changes))])...)
		}
		require.Contains(t, []string{"+OK", "+NOKEY"}, c.read())
		if there.do("TYPE", "long") == "+hash" {
			require.NotContains(t, there.do("DEBUG", "DIGEST-VALUE", "long"), "-ERR")
		}
	}
}
