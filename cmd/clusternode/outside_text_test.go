package main_test

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestHTTPRequestRunsNoCommand(t *testing.T) {
	t.Parallel()
	p, port := serve(t)
	for _, head := range []string{"POST / HTTP/1.1", "PUT / HTTP/1.1\r\nHost: localhost"} {
		nc, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port))
		require.NoError(t, err)
		defer nc.Close()
		require.NoError(t, nc.SetDeadline(time.Now().Add(time.Minute)))
		_, err = io.WriteString(nc, head+"\r\n\r\nSET a 1\r\nSET b 1\r\n")
		require.NoError(t, err)
		_, err = io.ReadAll(nc)
		require.NoError(t, err)
	}
	require.Equal(t, ":0", dial(t, port).do("DBSIZE"))
	require.Equal(t, 1, strings.Count(p.output(), "# Possible SECURITY ATTACK detected."))
}

func TestReplicaAddressIsEscaped(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	metrics := strconv.Itoa(freePort(t))
	p, port := serve(t, "--metrics-port", metrics, "--repl-diskless-sync-delay", "0")
	serve(t, "--replicaof", "127.0.0.1", strconv.Itoa(port), "--replica-announce-ip", "\xff,a=b\r\nrole:slave")
	p.prints("Synchronization with replica")
	require.NotContains(t, p.output(), "\nrole:slave")
	info := strconv.Quote(`slave0:ip=\xff\x2ca\x3db\r\nrole:slave,port=`)
	require.Contains(t, dial(t, port).do("INFO", "replication"), strings.Trim(info, `"`))
	page, err := http.Get("http://127.0.0.1:" + metrics + "/metrics")
	require.NoError(t, err)
	defer page.Body.Close()
	require.Equal(t, http.StatusOK, page.StatusCode)
}

func TestUnknownAuthDoesNotEchoPassword(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	_, port := serve(t, "--rename-command", "AUTH", "")
	require.Equal(t, "-ERR unknown command 'AUTH', with args beginning with: (redacted)", dial(t, port).do("AUTH", "hunter2"))
	replica, _ := serve(t, "--replicaof", "127.0.0.1", strconv.Itoa(port), "--masterauth", "hunter2")
	replica.prints("Unable to AUTH to MASTER")
	require.NotContains(t, replica.output(), "hunter2")
}

func TestReplicaDoesNotLogBrokenStream(t *testing.T) {
	t.Parallel()
	primary, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer primary.Close()
	require.NoError(t, primary.SetDeadline(time.Now().Add(time.Minute)))
	replica, _ := serve(t, "--replicaof", "127.0.0.1", strconv.Itoa(primary.Addr().(*net.TCPAddr).Port))
	nc, err := primary.Accept()
	require.NoError(t, err)
	defer nc.Close()
	handshake := "+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+FULLRESYNC " + strings.Repeat("a", 40) + " 0\r\n"
	emptyRDB := "$18\r\nREDIS0011\xff" + strings.Repeat("\x00", 8)
	_, err = io.WriteString(nc, handshake+emptyRDB+"*2\r\n$4\r\nAUTH\r\n$x\r\nhunter2\r\n")
	require.NoError(t, err)
	replica.prints("invalid bulk length")
	require.NotContains(t, replica.output(), "hunter2")
}
