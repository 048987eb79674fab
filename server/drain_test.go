package server

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// The client is still writing when the node closes it, and its reply does not fit into the sockets.
func TestLastReplySurvivesUnreadInput(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	t.Run("plain", func(t *testing.T) { checkLastReply(t, false) })
	t.Run("TLS", func(t *testing.T) { checkLastReply(t, true) })
}

func checkLastReply(t *testing.T, secure bool) {
	job := strings.Repeat("x", 6<<20)
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		files := newCertificates(t)
		port, err := testserver.FreePorts(2)
		require.NoError(t, err)
		n := startWithProxy(t, start, append(files.Args(), "--shutdown-timeout", "1000", "--tls-port", strconv.Itoa(port), "--proxy-tls-port", strconv.Itoa(port+1))...)
		dial := net.Dial
		if secure {
			dial = (&tls.Dialer{Config: files.ClientConfig()}).Dial
		} else {
			port = n.s.net.listeners.Port()
		}
		form(t, testserver.Shards(1), n)
		admin := n.dialOwn()
		pop := func(addr, next string) (check func()) {
			require.Equal(t, ":1", admin.do("LPUSH", "jobs", job))
			nc, err := dial("tcp", addr)
			require.NoError(t, err)
			t.Cleanup(func() { nc.Close() })
			_, err = io.WriteString(nc, "RPOP jobs\r\n"+next)
			require.NoError(t, err)
			poll.Equal(t, ":0", func() string { return admin.do("LLEN", "jobs") })
			return func() {
				defer nc.Close()
				buf := make([]byte, 32<<10)
				for got := 0; got < len(job); {
					_, _ = io.WriteString(nc, "\r\n") // this may fail once the reply has arrived
					size, err := nc.Read(buf)
					got += bytes.Count(buf[:size], []byte("x"))
					require.True(t, err == nil || got == len(job), err)
				}
			}
		}
		direct, proxied := "127.0.0.1:"+strconv.Itoa(port), "127.0.0.1:"+strconv.Itoa(port+1)
		pop(direct, "QUIT\r\n")()
		pop(proxied, "QUIT\r\n")()

		checkProxied, checkDirect := pop(proxied, "BRPOP none 0\r\n"), pop(direct, "BRPOP none 0\r\n")
		admin.send("SHUTDOWN")
		poll.Until(t, n.s.net.proxy.Draining)
		require.Contains(t, n.s.notReady(), "shutting_down")
		checkProxied()
		poll.Until(t, func() bool { return n.s.life.leaving.drain.finalSince.Load() != nil })
		checkDirect()
		require.True(t, admin.closed())
	})
}

func TestAbortedDrainServesAgain(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startWithProxy(t, start, "--shutdown-timeout", "1000")
		form(t, testserver.Shards(1), n)
		poll.Until(t, func() bool { return !n.s.table.Load().Closed(1) })
		worker, stuck, admin := n.dialProxy(), n.dialProxy(), n.dialOwn()
		worker.send("BRPOP", "jobs", "0")
		stuck.send("WAIT", "1", "0")
		poll.Equal(t, 2, n.s.clients.blocked.Load)
		admin.send("SHUTDOWN")
		require.True(t, worker.closed())
		require.Equal(t, "+OK", n.admin("SHUTDOWN", "ABORT"))
		require.Contains(t, admin.read(), "Errors trying to SHUTDOWN")
		require.Empty(t, n.s.notReady())
		n.dialProxy().talk("LPUSH jobs a;LLEN jobs", ":1", ":1")

		admin.send("SHUTDOWN", "NOW") // WAIT never ends, so the time limit must
		require.True(t, stuck.closed())
	})
}

func TestClusterResetDrainsTheProxy(t *testing.T) {
	t.Parallel()
	start := func(directives ...string) *testNode { return startNode(t, false, directives...) }
	owner, removed := startWithProxy(t, start), startWithProxy(t, start)
	form(t, testserver.Shards(1), owner, removed)
	worker := removed.dialProxy()
	worker.talk("PING", "+PONG")
	require.Equal(t, "-ERR syntax error", removed.admin("CLUSTER", "RESET", "HRAD"))
	worker.talk("PING", "+PONG")
	worker.send("BRPOP", "jobs", "0")
	poll.Equal(t, 1, owner.s.clients.blocked.Load)
	require.Equal(t, "+OK", removed.admin("CLUSTER", "RESET", "HARD"))
	require.True(t, worker.closed())
	owner.dialProxy().talk("LPUSH jobs a;LLEN jobs", ":1", ":1")
	require.NotEmpty(t, removed.s.notReady())
	poll.Equal(t, 0, removed.s.life.leaving.drain.linger.Draining.Load, "the limits on lingering sockets")

	require.Equal(t, "+OK", removed.admin("CLUSTER", "ADDSLOTS", "1"))
	poll.NoError(t, func() error {
		_, err := testserver.Do(removed.proxy, "PING")
		return err
	})
}
