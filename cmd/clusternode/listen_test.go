package main_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestUnixSocket(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "redis.sock")
	require.NoError(t, os.WriteFile(path, nil, 0o600)) // left over by somebody: replaced
	p := launch(t, nil, "--port", "0", "--unixsocket", path, "--unixsocketperm", "700")
	p.prints("Ready to accept connections unix")
	st, err := os.Stat(path)
	require.NoError(t, err)
	require.Equal(t, os.ModeSocket|0o700, st.Mode())
	c := dialAt(t, "unix", path)
	require.Equal(t, "+PONG", c.do("PING"))
	require.Contains(t, c.do("CLIENT", "INFO"), "addr="+path+":0 laddr="+path+":0")
	require.Contains(t, c.do("CLIENT", "INFO"), "flags=U")
	require.Contains(t, c.do("INFO", "server"), "tcp_port:0")
}

// TestMovePort: CONFIG SET port moves the listener; connections stay.
func TestMovePort(t *testing.T) {
	t.Parallel()
	_, port := serve(t)
	_, taken := serve(t)
	c := dial(t, port)
	next := freePort(t)
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "port", strconv.Itoa(next)))
	require.Equal(t, "+PONG", dial(t, next).do("PING"))
	require.True(t, refused(port))
	require.Equal(t, "+PONG", c.do("PING"))
	require.Contains(t, c.do("INFO", "server"), "tcp_port:"+strconv.Itoa(next))

	// A port in use: refused, and the old one is open again.
	require.Equal(t, "-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port. Check server logs.",
		c.do("CONFIG", "SET", "port", strconv.Itoa(taken)))
	require.Equal(t, "+PONG", dial(t, next).do("PING"))
	require.Equal(t, `*[$"port" $"`+strconv.Itoa(next)+`"]`, c.do("CONFIG", "GET", "port"))

	// 0 closes it.
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "port", "0"))
	require.True(t, refused(next))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "port", strconv.Itoa(port)))
	require.Equal(t, "+PONG", dial(t, port).do("PING"))
}

// TestMoveBind: CONFIG SET bind listens elsewhere.
func TestMoveBind(t *testing.T) {
	t.Parallel()
	_, port := serve(t)
	other := net.JoinHostPort("127.0.0.2", strconv.Itoa(port))
	if _, err := net.Dial("tcp", other); err == nil {
		require.Fail(t, "the node listens where it was not told to")
	}
	c := dial(t, port)
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "bind", "127.0.0.1 127.0.0.2"))
	require.Equal(t, "+PONG", dialAt(t, "tcp", other).do("PING"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "bind", "127.0.0.2"))
	require.True(t, refused(port))
	require.Contains(t, c.do("CONFIG", "SET", "bind", "203.0.113.1"), "-ERR CONFIG SET failed (possibly related to argument 'bind')")
	require.Equal(t, "+PONG", dialAt(t, "tcp", other).do("PING"))
	// '-' marks an address that may be missing.
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "bind", "127.0.0.1 -203.0.113.1"))
	require.Equal(t, "+PONG", dial(t, port).do("PING"))
}

// foreignAddress is an address of this machine that is not its loopback.
func foreignAddress(t *testing.T) string {
	addrs, err := net.InterfaceAddrs()
	require.NoError(t, err)
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && !n.IP.IsLoopback() && n.IP.To4() != nil {
			return n.IP.String()
		}
	}
	return ""
}

// TestProtectedMode: strangers are turned away until there is a password, or
// the mode is off. A machine without network has no strangers to test with.
func TestProtectedMode(t *testing.T) {
	t.Parallel()
	ip := foreignAddress(t)
	if ip == "" {
		t.Skip("this machine has no address but its loopback")
	}
	port := freePort(t)
	p := launch(t, nil, "--port", strconv.Itoa(port))
	p.prints("Ready to accept connections tcp")
	foreign := net.JoinHostPort(ip, strconv.Itoa(port))
	c := dialAt(t, "tcp", foreign)
	require.Contains(t, c.read(), "-DENIED Redis is running in protected mode")
	c.closed()
	home := dial(t, port)
	require.Equal(t, "+PONG", home.do("PING"))
	require.Contains(t, home.do("INFO", "stats"), "rejected_connections:1")

	require.Equal(t, "+OK", home.do("CONFIG", "SET", "requirepass", "secret"))
	require.Equal(t, "-NOAUTH Authentication required.", dialAt(t, "tcp", foreign).do("PING"))
	require.Equal(t, "+OK", home.do("CONFIG", "SET", "requirepass", "", "protected-mode", "no"))
	require.Equal(t, "+PONG", dialAt(t, "tcp", foreign).do("PING"))
}

// TestClusterListener: clients are sent to where others announce themselves in the same way, whatever CONFIG SET does to the sockets.
func TestClusterListener(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	inner, outer := freePorts(t, 2), freePorts(t, 2)
	var nodes, clients []*client
	for i := range 2 {
		launch(t, nil, "--port", strconv.Itoa(inner+i), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
			"--cluster-listener", strconv.Itoa(outer+i), "announce", fmt.Sprintf("localhost:%d", outer+i)).prints("Ready to accept connections tcp")
		nodes, clients = append(nodes, dial(t, inner+i)), append(clients, dial(t, outer+i))
	}
	require.NoError(t, testserver.Form(testserver.Shards(2), testserver.OnPort(inner), testserver.OnPort(inner+1)))
	const key = "foo" // in slot 12182
	require.Equal(t, fmt.Sprintf("-MOVED 12182 127.0.0.1:%d", inner+1), nodes[0].do("GET", key))
	require.Equal(t, fmt.Sprintf("-MOVED 12182 localhost:%d", outer+1), clients[0].do("GET", key))
	require.Equal(t, fmt.Sprintf("-MOVED 12182 localhost:%d", outer+1), clients[0].do("SSUBSCRIBE", key))
	require.Equal(t, "+OK", clients[1].do("SET", key, "1"))
	require.Contains(t, clients[1].do("CLUSTER", "NODES"), fmt.Sprintf(" localhost:%d@%d ", outer, inner+10000))

	require.Equal(t, "+OK", nodes[0].do("CONFIG", "SET", "bind", "127.0.0.1 -::1"))
	require.Equal(t, fmt.Sprintf("-MOVED 12182 localhost:%d", outer+1), dial(t, outer).do("GET", key))
	require.Contains(t, nodes[0].do("CONFIG", "SET", "cluster-listener", "1 announce a:1"), "can't set immutable config")

	status, out := run(t, "--cluster-enabled", "yes", "--port", strconv.Itoa(freePort(t)), "--cluster-listener", strconv.Itoa(outer), "announce", "localhost:1")
	require.Equal(t, 1, status)
	require.Contains(t, out, fmt.Sprintf("Failed listening on port %d (tcp)", outer))
}
