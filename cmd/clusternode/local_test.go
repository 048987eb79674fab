package main_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// local starts the subcommand on free ports and returns when it says that it is
// ready.
func local(t *testing.T, primaries int, args ...string) (*process, int) {
	port := freePorts(t, 2*primaries)
	args = append([]string{"local", "--port", strconv.Itoa(port), "--primaries", strconv.Itoa(primaries)}, args...)
	p := launch(t, nil, args...)
	p.prints("Ctrl-C stops")
	return p, port
}

// stop sends Ctrl-C.
func (p *process) stop() {
	p.t.Helper()
	p.signal(syscall.SIGINT)
	require.Zero(p.t, p.wait())
}

func TestLocal(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	for _, n := range []int{1, 3, 5} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			replicas := 1
			var args []string
			if n == 5 { // the default has been seen then
				replicas, args = 0, []string{"--replicas", "0"}
			}
			p, port := local(t, n, args...)
			out := p.output()
			require.Contains(t, out, fmt.Sprintf("redis-cli -c -p %d", port))
			for i := range n {
				require.Contains(t, out, fmt.Sprintf("127.0.0.1:%d", port+i))
				info := dial(t, port+i).do("CLUSTER", "INFO")
				require.Contains(t, info, "cluster_state:ok")
				require.Contains(t, info, "cluster_slots_assigned:16384")
				require.Contains(t, info, fmt.Sprintf("cluster_known_nodes:%d", n*(1+replicas)))
				require.Contains(t, info, fmt.Sprintf("cluster_size:%d", n))
			}
			require.Equal(t, n < 3, strings.Contains(out, "fewer than 3 primaries"))
			// "a" is slot 15495, of the last node.
			last := dial(t, port+n-1)
			require.Equal(t, "+OK", last.do("SET", "a", "1"))
			for range replicas { // the last node's replica has it too, for those who ask for it
				r := dial(t, port+2*n-1)
				require.Equal(t, ":1", last.do("WAIT", "1", "0"))
				require.Equal(t, fmt.Sprintf("-MOVED 15495 127.0.0.1:%d", port+n-1), r.do("GET", "a"))
				require.Equal(t, "+OK", r.do("READONLY"))
				require.Equal(t, `$"1"`, r.do("GET", "a"))
			}
			if n > 1 {
				require.Equal(t, fmt.Sprintf("-MOVED 15495 127.0.0.1:%d", port+n-1), dial(t, port).do("GET", "a"))
			}
			dirs, err := filepath.Glob(filepath.Join(temp, "clusternode-local-*"))
			require.NoError(t, err)
			require.Len(t, dirs, 1)
			p.stop()
			require.NoDirExists(t, dirs[0], "a temporary folder goes at the end")
			for i := range n {
				require.True(t, refused(port+i))
			}
		})
	}
}

// TestLocalRestarts: with --dir topology and data are found again, and replicas
// need nothing that they have; a folder of other nodes is refused.
func TestLocalRestarts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "cluster")
	p, port := local(t, 3, "--dir", dir)
	ids := make(map[string]bool)
	for i := range 3 {
		c := dial(t, port+i)
		ids[c.do("CLUSTER", "MYID")] = true
		for k := range 100 {
			c.do("SET", strconv.Itoa(k), "v") // a third of them is this node's
		}
		require.Equal(t, ":1", c.do("WAIT", "1", "0")) // on the connection that wrote: WAIT is about its writes
	}
	sizes := func() (out []string) {
		for i := range 6 {
			out = append(out, dial(t, port+i).do("DBSIZE"))
		}
		return out
	}
	before := sizes()
	require.Equal(t, before[:3], before[3:])
	require.Len(t, ids, 3)
	shards := dial(t, port).do("CLUSTER", "SLOTS")
	p.stop()
	require.DirExists(t, dir)

	p = launch(t, nil, "local", "--port", strconv.Itoa(port), "--dir", dir)
	p.prints("Ctrl-C stops")
	for i := range 3 {
		c := dial(t, port+i)
		require.True(t, ids[c.do("CLUSTER", "MYID")])
		require.Contains(t, c.do("CLUSTER", "INFO"), "cluster_state:ok")
	}
	require.Equal(t, shards, dial(t, port).do("CLUSTER", "SLOTS"))
	require.Equal(t, before, sizes())
	for i := range 3 {
		require.Contains(t, dial(t, port+i).do("INFO", "stats"), "sync_full:0")
	}
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())

	for _, args := range [][]string{{"--primaries", "2"}, {"--replicas", "0"}, {"--port", strconv.Itoa(freePorts(t, 6))}} {
		status, out := run(t, append([]string{"local", "--port", strconv.Itoa(port), "--dir", dir}, args...)...)
		require.Equal(t, 1, status)
		require.Contains(t, out, fmt.Sprintf("holds a cluster of nodes on the ports [%d %d %d %d %d %d]", port, port+1, port+2, port+3, port+4, port+5))
	}
}

// TestLocalRestartsWithOtherRoles: a replica has taken over, and a primary has given all its slots away.
func TestLocalRestartsWithOtherRoles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, port := local(t, 3, "--dir", dir)
	addr := func(node int) string { return fmt.Sprintf("127.0.0.1:%d", port+node) }
	require.Equal(t, "+OK", dial(t, port).do("SET", "b", "1")) // slot 3300
	for _, args := range [][]string{
		{"failover", addr(3)},
		{"reshard", addr(0), "--from", addr(1), "--to", addr(2), "--slots", "5461", "--yes"},
	} {
		status, out := run(t, append([]string{"cluster"}, args...)...)
		require.Zero(t, status, out)
	}
	p.stop()

	p = launch(t, nil, "local", "--port", strconv.Itoa(port), "--dir", dir)
	p.prints("Ctrl-C stops")
	require.Contains(t, p.output(), fmt.Sprintf("  %s   slots 0-5460, replica %s\n", addr(3), addr(0)))
	require.Contains(t, p.output(), fmt.Sprintf("  %s   slots 5461-16383, replica ", addr(2)))
	c := dial(t, port+3)
	require.Equal(t, `$"1"`, c.do("GET", "b"))
	require.Contains(t, c.do("INFO", "stats"), "sync_full:0")
	p.stop()
}

// TestSeeds: a node without a nodes.conf finds its cluster and becomes a replica, whatever
// its data was.
func TestSeeds(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, port := local(t, 3)
	require.Equal(t, "+OK", dial(t, port+2).do("SET", "a", "1"))
	_, own := serve(t, "--cluster-enabled", "yes", "--cluster-seeds", fmt.Sprintf("nowhere.invalid:1 localhost:%d", port+1))
	c := dial(t, own)
	poll.Contains(t, "master_link_status:up", func() string { return c.do("INFO", "replication") }, "it is a replica")
	require.NoError(t, testserver.AwaitCluster([]testserver.Node{testserver.OnPort(port)}, 7))
	p.stop()
}

func TestLocalFailsOverAfterShutdown(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, port := local(t, 3, "--dir", dir)
	primary := dial(t, port)
	require.Equal(t, "+OK", primary.do("SET", "b", "1")) // slot 3300
	_, err := primary.nc.Write([]byte("SHUTDOWN\r\n"))
	require.NoError(t, err)
	p.prints(fmt.Sprintf("Node 127.0.0.1:%d has stopped; 5 nodes are still running.", port))
	replica := dial(t, port+3)
	poll.Equal(t, "+OK", func() string { return replica.do("SET", "{b}2", "2") }, "the replica is promoted")
	p.stop()

	p = launch(t, nil, "local", "--port", strconv.Itoa(port), "--dir", dir)
	p.prints("Ctrl-C stops")
	require.Equal(t, ":2", dial(t, port+3).do("EXISTS", "b", "{b}2"))
	p.stop()
}

func TestLocalExitsWithItsLastNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, port := local(t, 1, "--replicas", "0")
	_, err := dial(t, port).nc.Write([]byte("SHUTDOWN NOSAVE\r\n"))
	require.NoError(t, err)
	require.Zero(t, p.wait())
}

func TestLocalDirectives(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, args := range [][]string{nil, {"--dir", t.TempDir()}} {
		metrics := freePorts(t, 2)
		p, port := local(t, 1, append(args, "--maxmemory", "64mb", "--requirepass", "-port", "--bind", "127.0.0.1", "-::1", "-replicas", "1",
			"--timeout=77", "--include", writeFile(t, "more.conf", "hz 20\n"), "--metrics-port", strconv.Itoa(metrics))...)
		require.Contains(t, p.output(), fmt.Sprintf("redis-cli -c -p %d --askpass set", port))
		for i := range 2 {
			c := dial(t, port+i)
			require.Contains(t, c.do("PING"), "NOAUTH")
			require.Equal(t, "+OK", c.do("AUTH", "-port"))
			for name, want := range map[string]int{"maxmemory": 64 << 20, "timeout": 77, "hz": 20, "metrics-port": metrics + i} {
				require.Contains(t, c.do("CONFIG", "GET", name), fmt.Sprintf(`"%d"`, want))
			}
			if i == 0 {
				require.Equal(t, "+OK", c.do("SET", "a", "1"))
				require.Equal(t, ":1", c.do("WAIT", "1", "0"))
			}
		}
		p.stop()
		require.True(t, strings.HasSuffix(p.output(), "Stopping all nodes.\n"), p.output())
	}
}

func TestLocalBind(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, host := range []string{"127.0.0.2", "::1"} {
		t.Run(host, func(t *testing.T) {
			ln, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
			if err != nil {
				t.Skipf("the address is not available: %v", err)
			}
			ln.Close()
			p, port := local(t, 2, "--bind", host)
			require.Contains(t, p.output(), fmt.Sprintf("redis-cli -c -h %s -p %d set", host, port))
			c := dialAt(t, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
			require.Equal(t, fmt.Sprintf("-MOVED 15495 %s:%d", host, port+1), c.do("GET", "a"))
			p.stop()
		})
	}
}

// TestLocalNamesPortsInUse: a client port, and a bus port, before anything is
// started.
func TestLocalNamesPortsInUse(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]int{"client port": 1, "bus port": 10005} {
		t.Run(name, func(t *testing.T) {
			port := freePorts(t, 6)
			taken, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port+offset))
			require.NoError(t, err)
			defer taken.Close()
			dir := filepath.Join(t.TempDir(), "d")
			status, out := run(t, "local", "--port", strconv.Itoa(port), "--dir", dir)
			require.Equal(t, 1, status)
			require.Contains(t, out, strconv.Itoa(port+offset))
			require.Contains(t, out, "address already in use")
			require.NoDirExists(t, dir)
			require.True(t, refused(port))
		})
	}
}

func TestLocalBadFlags(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--bogus"}, "bogus"},
		{[]string{"extra"}, `unknown argument "extra"`},
		{[]string{"--primaries", "0"}, "--primaries must be between 1 and"},
		{[]string{"--primaries", "x"}, "primaries"},
		{[]string{"--primaries", "101"}, "--primaries must be between 1 and"},
		{[]string{"--replicas", "-1"}, "--replicas must be between 0 and"},
		{[]string{"--replicas", "6"}, "--replicas must be between 0 and"},
		{[]string{"--port", "0"}, "--port must be between 1 and"},
		{[]string{"--port", "60000"}, "--port must be between 1 and"},
		{[]string{"--loglevel", "loud"}, "loglevel"},
		{[]string{"--primarys", "3"}, "unknown option --primarys"},
		{[]string{"--maxmemory"}, "--maxmemory needs a value"},
		{[]string{"--maxmemory", "much"}, "--maxmemory: argument must be a memory value"},
		{[]string{"--cluster-enabled", "no"}, "cannot set cluster-enabled"},
		{[]string{"--daemonize", "yes"}, "cannot set daemonize"},
		{[]string{"--cluster-witness", "yes"}, "cannot set cluster-witness"},
		{[]string{"--primaries", "1", "--cluster-voters", "3"}, "needs at least 3 nodes, but the cluster would have 2"},
		{[]string{"--unixsocket", "s"}, "cannot set unixsocket"},
		{[]string{"--include", writeFile(t, "a.conf", "port 1\n")}, "cannot set port"},
		{[]string{"--requirepass", "a", "--masterauth", "b"}, "masterauth must equal requirepass"},
		{[]string{"--bind", ""}, "bind needs an address"},
	} {
		status, out := run(t, append([]string{"local"}, c.args...)...)
		require.Equal(t, 1, status, c.args)
		require.Contains(t, out, c.want)
	}
	status, out := run(t, "local", "--help")
	require.Zero(t, status)
	require.Contains(t, out, "Usage: clusternode local")
}

// TestLocalUnusableDir is an error that names the folder.
func TestLocalUnusableDir(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	status, out := run(t, "local", "--port", strconv.Itoa(freePorts(t, 6)), "--dir", file)
	require.Equal(t, 1, status)
	require.Contains(t, out, file)
}

// TestLocalGoesOnHalfMade: the program was killed while it made the cluster. The next start makes it whole.
func TestLocalGoesOnHalfMade(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, dir := freePorts(t, 6), filepath.Join(t.TempDir(), "cluster")
	p := launch(t, nil, "local", "--port", strconv.Itoa(port), "--dir", dir)
	p.prints("Ctrl-C stops")
	for i := range 6 { // as it is after the first CLUSTER ADDSLOTSRANGE
		dial(t, port+i).do("CLUSTER", "RESET", "HARD")
	}
	for i := range 6 {
		dial(t, port+i).do("CLUSTER", "RESET", "HARD") // those that were replicas are empty primaries now
	}
	dial(t, port).do("CLUSTER", "ADDSLOTSRANGE", "0", "5460")
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())

	p = launch(t, nil, "local", "--port", strconv.Itoa(port), "--dir", dir)
	p.prints("3 primaries and 3 replicas is ready")
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
}
