//go:build integration && !race && linux

package hostile

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// target is the process under attack and its witness.
type target struct {
	*testserver.Server
	t      *testing.T
	entry  string             // the address for the guilty and the witness
	front  *testserver.Server // the node with that address, unless it is the one with the data
	full   string             // its error at maxclients
	before int64              // resident bytes
	stop   chan struct{}
	done   chan error
	served atomic.Int64
}

func attack(t *testing.T, args ...string) *target {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Args: args})
	return (&target{Server: s, t: t, entry: s.Addr, full: "-ERR max number of clients reached\r\n"}).begin()
}

// onEachPort runs a test against the ordinary port, and against a proxy port whose data is behind a link.
func onEachPort(t *testing.T, f func(t *testing.T, x *target), args ...string) {
	t.Run("port", func(t *testing.T) { f(t, attack(t, args...)) })
	t.Run("proxy-port", func(t *testing.T) {
		bin, err := testserver.Ours()
		require.NoError(t, err)
		port, err := testserver.FreePort()
		require.NoError(t, err)
		x := &target{t: t, entry: "127.0.0.1:" + strconv.Itoa(port), full: "-ERR max number of clients + cluster connections reached\r\n"}
		args := append([]string{"--cluster-node-timeout", "15000"}, args...)
		x.Server = testserver.StartNodes(t, bin, 1, args...)[0]
		x.front = testserver.StartNodes(t, bin, 1, append(args, "--proxy-port", strconv.Itoa(port))...)[0]
		require.NoError(t, testserver.Form(testserver.Shards(1), x.Server, x.front))
		f(t, x.begin())
	})
}

func (x *target) processes() []*testserver.Server {
	if x.front == nil {
		return []*testserver.Server{x.Server}
	}
	return []*testserver.Server{x.Server, x.front}
}

// begin starts the witness.
func (x *target) begin() *target {
	x.stop, x.done = make(chan struct{}), make(chan error, 1)
	x.before = x.resident()
	go func() { x.done <- x.witness() }()
	poll.Until(x.t, func() bool { return x.served.Load() > 0 }, "the witness is served")
	return x
}

// witness counts up and reads back until stopped.
func (x *target) witness() error {
	c, err := testserver.Dial(x.entry)
	if err != nil {
		return err
	}
	defer c.Close()
	for n := 1; ; n++ {
		select {
		case <-x.stop:
			return nil
		default:
		}
		for _, cmd := range [][]string{{"INCR", "witness"}, {"GET", "witness"}} {
			v, err := c.Do(cmd...)
			if err != nil {
				return fmt.Errorf("witness: %w", err)
			}
			if v.Str != strconv.Itoa(n) {
				return fmt.Errorf("witness: %q answered %s, want %d", cmd, v, n)
			}
		}
		x.served.Add(1)
		time.Sleep(time.Millisecond)
	}
}

// end stops the witness and checks the server: alive, the same, all guilty connections gone, memory within the bound.
func (x *target) end(bound int64) {
	x.t.Helper()
	at := x.served.Load()
	poll.Until(x.t, func() bool { return x.served.Load() > at+3 || len(x.done) > 0 }, "the witness is served")
	close(x.stop)
	require.NoError(x.t, <-x.done)
	require.Less(x.t, x.resident()-x.before, bound, "resident memory grew")
	for _, s := range x.processes() {
		select {
		case <-s.Exited():
			x.t.Fatal("the server ended")
		default:
		}
		require.NotContains(x.t, s.Log(), "panic")
	}
	poll.Until(x.t, func() bool { return x.clients() <= 1 }, "guilty connections are gone")
	if x.front != nil {
		poll.Until(x.t, func() bool { return !strings.Contains(x.fine("INFO", "proxy").Str, "proxy_linked_clients") }, "the link is empty")
	}
}

// resident leaves out the pages of the executable, which are mapped as its code first runs.
func (x *target) resident() (total int64) {
	for _, s := range x.processes() {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
		require.NoError(x.t, err)
		_, rest, _ := strings.Cut(string(text), "RssAnon:")
		kb, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
		require.NoError(x.t, err)
		total += kb << 10
	}
	return total
}

// clients counts the connections of the node that the guilty use.
func (x *target) clients() int64 { return x.infoOf(cmp.Or(x.front, x.Server), "connected_clients:") }

// info sums a number of INFO over the processes.
func (x *target) info(name string) (total int64) {
	for _, s := range x.processes() {
		total += x.infoOf(s, name)
	}
	return total
}

func (x *target) infoOf(s *testserver.Server, name string) int64 {
	v, err := s.Do("INFO", "everything")
	if err != nil {
		return -1
	}
	_, rest, found := strings.Cut(v.Str, name)
	require.True(x.t, found, name)
	text, _, _ := strings.Cut(rest, "\r\n")
	n, err := strconv.ParseInt(text, 10, 64)
	require.NoError(x.t, err)
	return n
}

func (x *target) dial() net.Conn {
	nc, err := net.Dial("tcp", x.entry)
	require.NoError(x.t, err)
	return nc
}

// readAll reads what the server sends until it closes the connection.
func readAll(t *testing.T, nc net.Conn) string {
	require.NoError(t, nc.SetReadDeadline(time.Now().Add(poll.Limit)))
	var out []byte
	buf := make([]byte, 4096)
	for {
		n, err := nc.Read(buf)
		out = append(out, buf[:n]...)
		if err != nil {
			require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "still open after %q", out)
			return string(out)
		}
	}
}

const mib = 1 << 20
