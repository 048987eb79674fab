package server

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// fakePrimary is what a node is told to follow. The test plays its part.
type fakePrimary struct {
	t  testing.TB
	ln net.Listener
}

const fakeID = "1111111111222222222233333333334444444444"

func newFakePrimary(t testing.TB) *fakePrimary {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { ln.Close() })
	return &fakePrimary{t: t, ln: ln}
}

func (p *fakePrimary) port() string { return strconv.Itoa(p.ln.Addr().(*net.TCPAddr).Port) }

// fakeLink is one connection of a replica to it.
type fakeLink struct {
	t  testing.TB
	nc net.Conn
	in *bufio.Reader
}

// accept waits for the replica to connect.
func (p *fakePrimary) accept() *fakeLink {
	p.t.Helper()
	require.NoError(p.t, p.ln.(*net.TCPListener).SetDeadline(time.Now().Add(poll.Limit)))
	conn, err := p.ln.Accept()
	require.NoError(p.t, err)
	p.t.Cleanup(func() { conn.Close() })
	nc := &testserver.Patient{Conn: conn, Wait: poll.Limit}
	return &fakeLink{t: p.t, nc: nc, in: bufio.NewReader(nc)}
}

func (l *fakeLink) send(text string) {
	l.t.Helper()
	_, err := l.nc.Write([]byte(text))
	require.NoError(l.t, err)
}

// command reads a command, words joined by blanks; newlines between are skipped.
func (l *fakeLink) command() string {
	l.t.Helper()
	for {
		b, err := l.in.Peek(1)
		require.NoError(l.t, err)
		if b[0] != '\n' {
			break
		}
		l.in.ReadByte()
	}
	v, err := resp.ReadValue(l.in, resp.DefaultReplyLimits)
	require.NoError(l.t, err)
	var words []string
	for _, e := range v.Elems {
		words = append(words, e.Str)
	}
	return strings.Join(words, " ")
}

// handshake answers everything up to PSYNC, which it returns.
func (l *fakeLink) handshake() string {
	l.t.Helper()
	for {
		c := l.command()
		if strings.HasPrefix(c, "PSYNC") {
			return c
		}
		l.send(map[bool]string{true: "+PONG\r\n", false: "+OK\r\n"}[c == "PING"])
	}
}

// full sends a full resynchronization of a size that is known.
func (l *fakeLink) full(offset int64, file []byte) {
	l.send(fmt.Sprintf("+FULLRESYNC %s %d\r\n$%d\r\n%s", fakeID, offset, len(file), file))
}

// ack waits for an acknowledgement of the offset.
func (l *fakeLink) ack(offset int64) {
	l.t.Helper()
	want := fmt.Sprintf("REPLCONF ACK %d", offset)
	for {
		if c := l.command(); c == want {
			return
		}
	}
}

// dumpOf is an RDB with strings.
func dumpOf(t testing.TB, pairs ...string) []byte {
	var b bytes.Buffer
	w := rdb.NewFileWriter(&b, rdb.FileOptions{Checksum: true})
	require.NoError(t, w.Header([]rdb.Aux{{Name: "redis-ver", Value: "7.2.4"}}))
	require.NoError(t, w.SelectDB(0, len(pairs)/2, 0))
	for i := 0; i < len(pairs); i += 2 {
		require.NoError(t, w.Key(rdb.Entry{Key: []byte(pairs[i]), Idle: -1, Freq: -1,
			Value: rdb.Value{Type: object.Type(keyspace.TypeString), Bytes: []byte(pairs[i+1])}}))
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}

// hurry lets the node try again soon.
func (n *testNode) hurry() {
	if n.s.repl.link.RetryEvery == time.Second {
		n.s.repl.link.RetryEvery = 10 * time.Millisecond
		n.s.repl.link.Primary() // its mutex orders the write before the start of the next follower; raw socket calls do not
	}
}

// follow tells the node to follow the primary.
func (n *testNode) follow(p *fakePrimary) *testClient {
	n.hurry()
	c := n.dial()
	if n.s.cfg.Int("repl-timeout") == 60 { // the default would end a link within poll.Limit, and hide that nothing else did
		require.Equal(n.t, "+OK", c.do("CONFIG", "SET", "repl-timeout", "3600"))
	}
	require.Equal(n.t, "+OK", c.do("REPLICAOF", "127.0.0.1", p.port()))
	return c
}
