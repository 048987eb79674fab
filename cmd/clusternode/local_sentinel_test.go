//go:build integration && !race

package main_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// sentinelArgs returns a command line whose nodes start at port, and whose sentinels start at port + 3.
func sentinelArgs(port int, args ...string) []string {
	return append([]string{"local", "--sentinel", "--port", strconv.Itoa(port), "--sentinel-port", strconv.Itoa(port + 3)}, args...)
}

func localSentinel(t *testing.T, port int, args ...string) *process {
	p := launch(t, nil, sentinelArgs(port, args...)...)
	p.prints("Ctrl-C stops")
	return p
}

// primaryPort asks a sentinel for the primary.
func primaryPort(sentinel *client) int {
	reply := sentinel.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
	m := regexp.MustCompile(`"(\d+)"`).FindStringSubmatch(reply)
	require.NotNil(sentinel.t, m, reply)
	port, _ := strconv.Atoi(m[1])
	return port
}

// TestLocalSentinel fails over, and restarts with other options. The writes that the old primary missed must survive.
func TestLocalSentinel(t *testing.T) {
	t.Parallel()
	const password = `two "words"`
	dir, port := filepath.Join(t.TempDir(), "data [1]"), freePorts(t, 6)
	login := func(port int) *client {
		c := dial(t, port)
		require.Contains(t, c.do("PING"), "NOAUTH")
		require.Equal(t, "+OK", c.do("AUTH", password))
		return c
	}
	p := localSentinel(t, port, "--dir", dir, "--requirepass", password, "--maxmemory", "100mb")
	require.Contains(t, p.output(), fmt.Sprintf("redis-cli -p %d --askpass sentinel get-master-addr-by-name mymaster", port+3))
	require.NotContains(t, p.output(), "words")
	require.NotContains(t, p.output(), "connection refused")
	for i := range 3 {
		require.Contains(t, login(port+3+i).do("SENTINEL", "CKQUORUM", "mymaster"), "+OK 3 usable")
		require.Equal(t, "+OK", login(port+3+i).do("SENTINEL", "DEBUG", "tilt-period", "500")) // A loaded machine can cause TILT.
		require.Contains(t, login(port+i).do("CONFIG", "GET", "maxmemory"), "104857600")
	}
	old, sentinel := login(port), login(port+3)
	require.Equal(t, "+OK", old.do("SET", "before", "1"))
	require.Equal(t, ":2", old.do("WAIT", "2", "0"))
	_, err := old.nc.Write([]byte("SHUTDOWN\r\n"))
	require.NoError(t, err)
	poll.Until(t, func() bool { return primaryPort(sentinel) != port }, "the failover")
	promoted := primaryPort(sentinel)
	require.Equal(t, "+OK", login(promoted).do("SET", "after", "2"))
	p.stop()

	for args, want := range map[string]string{
		fmt.Sprintf("local --port %d", freePorts(t, 6)):  "holds a Sentinel deployment: add --sentinel",
		strings.Join(sentinelArgs(freePorts(t, 6)), " "): fmt.Sprintf("whose primary is on port %d", promoted),
	} {
		status, out := run(t, append(strings.Fields(args), "--dir", dir)...)
		require.Equal(t, 1, status)
		require.Contains(t, out, want)
	}

	p = localSentinel(t, port, "--dir", dir, "--tls", "--requirepass", "other")
	require.Contains(t, p.output(), fmt.Sprintf("primary    127.0.0.1:%d\n", promoted))
	require.Contains(t, p.output(), fmt.Sprintf("redis-cli -p %d --tls --cacert", port+3))
	status, out := run(t, "health", strconv.Itoa(port+3), "--tls")
	require.Zero(t, status, out)
	p.stop()

	p = localSentinel(t, port, "--dir", dir)
	for i := range 3 {
		require.Equal(t, promoted, primaryPort(dial(t, port+3+i)))
		require.Equal(t, ":2", dial(t, port+i).do("EXISTS", "before", "after"))
	}
	p.stop()
}

// TestLocalSentinelUser takes the ACL rules from the error message, and fails over with them.
func TestLocalSentinelUser(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 6)
	args := func(rules string) []string {
		return strings.Fields("--replicas 1 --user default off --masteruser node --masterauth secret --user node on >secret " + rules)
	}
	status, out := run(t, sentinelArgs(port, args("allchannels +@all -slaveof")...)...)
	require.Equal(t, 1, status)
	require.Contains(t, out, "the sentinels need the command SLAVEOF")
	_, rules, _ := strings.Cut(out, "an enabled user with ")

	p := localSentinel(t, port, args(rules)...)
	require.True(t, refused(port+2))
	sentinel := dial(t, port+3)
	require.Equal(t, "+OK", sentinel.do("AUTH", "secret"))
	require.Equal(t, "+OK", sentinel.do("SENTINEL", "DEBUG", "tilt-period", "500"))
	require.Equal(t, "+OK", sentinel.do("SENTINEL", "FAILOVER", "mymaster", "COORDINATED"))
	poll.Until(t, func() bool { return primaryPort(sentinel) == port+1 }, "the failover")
	p.stop()
	require.NotContains(t, p.output(), "NOPERM")
}

func TestLocalSentinelLogAndMetrics(t *testing.T) {
	t.Parallel()
	dir, port, metrics := t.TempDir(), freePorts(t, 6), freePorts(t, 6)
	p := localSentinel(t, port, "--dir", dir, "--logfile", "log", "--metrics-port", strconv.Itoa(metrics))
	require.Contains(t, dial(t, port+5).do("INFO", "server"), "redis_mode:sentinel")
	require.False(t, refused(metrics+5))
	require.Contains(t, readFile(t, filepath.Join(dir, strconv.Itoa(port+5), "log")), "+monitor master mymaster")
	require.NotContains(t, p.output(), "+monitor")
	p.stop()
}

func TestLocalSentinelRefusals(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 6)
	saved := func(name, text string) string {
		dir := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(dir, "7000"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "7000", name), []byte(text), 0o600))
		return "--dir " + dir
	}
	metrics := freePorts(t, 8)
	taken := metrics + 5 // the metrics port of the last sentinel
	ln, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(taken))
	require.NoError(t, err)
	defer ln.Close()
	for _, c := range [][2]string{
		{"--primaries 3", "--sentinel runs one primary"},
		{"--replicas 0", "--replicas must be between 1 and 5"},
		{"--port 65534", "--port must be between 1 and 65533"},
		{"--sentinel-port 65534", "--sentinel-port must be between 1 and 65533"},
		{"--replicas 3", "overlap"},
		{"--sentinel-port " + strconv.Itoa(taken), "choose other ports with --sentinel-port"},
		{"--metrics-port " + strconv.Itoa(metrics), "sentinel on port " + strconv.Itoa(port+5)},
		{"--sentinel=false", "--sentinel-port needs --sentinel"},
		{"--sentinel monitor a", `unknown argument "monitor"`},
		{"--cluster-node-timeout 100", "cannot set cluster-node-timeout: --sentinel runs no cluster"},
		{"--replicaof 127.0.0.1 " + strconv.Itoa(port), "cannot set replicaof"},
		{"--daemonize yes", "cannot set daemonize"},
		{"--metrics-port 65531", "--metrics-port must be at most 65530"},
		{"--rename-command SLAVEOF other", "the sentinels need the command SLAVEOF"},
		{saved("nodes.conf", ""), "holds a cluster: remove --sentinel"},
		{saved("sentinel.conf", "port 7000\n"), "the primary is unknown"},
		{saved("sentinel.conf", "sentinel config-epoch mymaster x\n"), "sentinel.conf: invalid line"},
	} {
		status, out := run(t, sentinelArgs(port, strings.Fields(c[0])...)...)
		require.Equal(t, 1, status, c[0])
		require.Contains(t, out, c[1])
	}
}
