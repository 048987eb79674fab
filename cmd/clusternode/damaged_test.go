package main_test

import (
	"crypto/tls"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// site is a cluster from init, with one shard of three nodes.
type site struct {
	t     *testing.T
	dir   string
	port  int
	nodes [3]*process
}

func newSite(t *testing.T, options ...string) *site {
	s := &site{t: t, dir: t.TempDir(), port: freePorts(t, 3)}
	args := append([]string{"init", "--out", s.dir, "--shards", "1", "--replicas", "2"}, options...)
	args = append(args, "--set", "proxy-tls-port 0", "--set", "metrics-port 0", "--set", "dashboard-port 0")
	for i := range s.nodes {
		args = append(args, s.address(i))
	}
	status, output := run(t, args...)
	require.Zero(t, status, output)
	for i := range s.nodes {
		s.start(i)
	}
	s.awaitClean()
	s.fill()
	return s
}

// fill keeps damage out of the header of an RDB file, without which a node cannot compare the file with its shard.
func (s *site) fill() {
	require.Contains(s.t, s.call(s.primary(), "SET", "key", strings.Repeat("0123456789", 100)), "OK")
}

func (s *site) primary() int {
	return slices.IndexFunc([]int{0, 1, 2}, func(i int) bool {
		return strings.Contains(s.call(i, "INFO", "replication"), "role:master")
	})
}

func (s *site) address(i int) string { return "127.0.0.1:" + strconv.Itoa(s.port+i) }

func (s *site) path(i int, name string) string {
	return filepath.Join(s.dir, "127.0.0.1-"+strconv.Itoa(s.port+i), name)
}

func (s *site) start(i int, args ...string) *process {
	s.nodes[i] = launch(s.t, nil, append([]string{s.path(i, "clusternode.conf")}, args...)...)
	return s.nodes[i]
}

func (s *site) stop(i int) {
	s.nodes[i].signal(syscall.SIGTERM)
	require.Zero(s.t, s.nodes[i].wait())
}

func (s *site) tool(args ...string) string {
	_, output := run(s.t, append(append([]string{"cluster"}, args...), "--profile="+filepath.Join(s.dir, "profile"))...)
	return output
}

func (s *site) call(i int, command ...string) string {
	profile := "--profile=" + filepath.Join(s.dir, "profile")
	_, output := run(s.t, append([]string{"cluster", "call", profile, "--one-node", s.address(i)}, command...)...)
	return output
}

func (s *site) awaitClean() {
	s.t.Helper()
	poll.Passes(s.t, func(a *poll.Attempt) {
		output := s.tool("check")
		require.Regexp(a, `(?s)autopilot is idle.*\[OK\]`, output)
		require.NotContains(a, output, "WARNING")
	})
}

// damage changes the middle byte of the last file that matches, and returns a function that puts it back.
func (s *site) damage(i int, pattern string) (repair func()) {
	paths, _ := filepath.Glob(s.path(i, "data/"+pattern))
	require.NotEmpty(s.t, paths, pattern)
	flip := func() {
		path := paths[len(paths)-1]
		content := []byte(readFile(s.t, path))
		at := len(content) / 2
		if pattern == "nodes.conf" { // addresses have no checksum
			at = 0
		}
		content[at] ^= 0x55
		require.NoError(s.t, os.WriteFile(path, content, 0o600))
	}
	flip()
	return flip
}

func (s *site) files(i int) map[string]string {
	all := map[string]string{}
	require.NoError(s.t, filepath.WalkDir(s.path(i, "data"), func(path string, d fs.DirEntry, err error) error {
		if all[path] = ""; err == nil && !d.IsDir() {
			all[path] = readFile(s.t, path)
		}
		return err
	}))
	return all
}

func TestDamagedNodesRejoin(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t)
	require.Contains(t, s.tool("configure", "--yes", "maxmemory-samples 7"), "maxmemory-samples")
	for i, c := range [][2]string{{"nodes.conf.raft", "a new ID"}, {"appendonlydir/*.base.rdb", "its ID"},
		{"nodes.conf.settings", "its ID"}} {
		s.stop(i)
		s.damage(i, c[0])
		s.start(i).prints("The node rejoins with " + c[1])
		s.awaitClean()
		require.NotContains(t, s.nodes[i].output(), "Founding")
	}

	s.stop(0)
	s.damage(0, "appendonlydir/*.manifest")
	s.start(0)
	poll.Contains(t, `"repeated-damage"`, func() string { return s.tool("check", "--json") })
	sets, _ := filepath.Glob(s.path(0, "data/damaged-*"))
	require.Len(t, sets, 2)
	s.nodes[0].prints("The earlier data files in " + sets[1] + " are not needed")
	for _, set := range sets {
		require.NoError(t, os.RemoveAll(set))
	}
	s.awaitClean()
}

func TestNodeWithAnEmptiedNodesConfRejoins(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t)
	s.stop(0)
	require.NoError(t, os.Truncate(s.path(0, "data/nodes.conf"), 0))
	s.start(0).prints("The node rejoins with a new ID")
	s.awaitClean()

	// A crash precedes the last step of the move, so the node has yet to look at the files.
	s.stop(0)
	sets, _ := filepath.Glob(s.path(0, "data/damaged-*"))
	require.Len(t, sets, 1)
	for _, name := range []string{"reason", "retained.json"} {
		require.NoError(t, os.Remove(filepath.Join(sets[0], name)))
	}
	s.start(0).prints("The earlier data files in " + sets[0] + " are not needed")
}

// The seed names the other voters by their addresses for clients, which a node cannot use.
func TestDamagedNodeRejoinsWithAddressesForClients(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t)
	for i := range s.nodes {
		require.Contains(t, s.call(i, "CONFIG", "SET", "cluster-announce-client-tls-port", "1"), "OK")
	}
	s.stop(0)
	s.damage(0, "nodes.conf.raft")
	s.start(0, "--cluster-seeds", s.address(1)).prints("The node rejoins with a new ID")
}

func TestDamagedNodeWaitsForTheCluster(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t, "--set", "appendonly no", "--set", "save 3600 1", "--set", "rdbcompression no")
	for _, p := range s.nodes {
		p.signal(syscall.SIGKILL)
		p.wait()
	}
	repair := s.damage(0, "nodes.conf")
	before := s.files(0)
	for _, mode := range []string{"no", "observe"} {
		require.Equal(t, 1, s.start(0, "--cluster-autopilot", mode).wait())
	}

	probePort := strconv.Itoa(freePort(t))
	systemd, err := net.ListenPacket("unixgram", "@clusternode-damaged-"+probePort)
	require.NoError(t, err)
	defer systemd.Close()
	s.nodes[0] = launch(t,
		func(c *exec.Cmd) { c.Env = append(os.Environ(), "NOTIFY_SOCKET="+systemd.LocalAddr().String()) },
		s.path(0, "clusternode.conf"), "--metrics-port", probePort, "--supervised", "systemd")
	s.nodes[0].prints("waiting for a majority of the voters to answer")
	message := make([]byte, 1024)
	n, _, err := systemd.ReadFrom(message)
	require.NoError(t, err)
	require.Regexp(t, `^STATUS=damaged_files: waiting for a majority.*\nEXTEND_TIMEOUT_USEC=\d+\n$`,
		string(message[:n]))
	systemd.Close() // a full queue would block the node
	web := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DisableKeepAlives: true}}
	for path, want := range map[string]int{"/livez": 200, "/readyz": 503, "/healthz": 503, "/metrics": 503} {
		reply, err := web.Get("https://127.0.0.1:" + probePort + path)
		require.NoError(t, err)
		body, _ := io.ReadAll(reply.Body)
		reply.Body.Close()
		require.Equal(t, want, reply.StatusCode, path)
		require.Equal(t, want == 503, strings.HasPrefix(string(body), "damaged_files: waiting for"), string(body))
	}
	s.start(1)
	s.start(2)
	s.nodes[0].prints("to serve the slots 0-16383") // it may have the only copy of the last writes
	s.stop(0)
	require.Equal(t, before, s.files(0))

	repair()
	s.start(0)
	s.awaitClean()

	s.fill()
	s.stop(1)
	s.damage(1, "dump.rdb")
	s.start(1).prints("The node rejoins with its ID")
	s.awaitClean()
}

func TestPrimaryStopsAfterItsReplicasHaveResynchronized(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t, "--set", "repl-diskless-sync-delay 3", "--set", "cluster-min-in-sync-replicas 0")
	primary := s.primary()
	replica, voter := (primary+1)%len(s.nodes), (primary+2)%len(s.nodes)
	s.stop(voter)
	s.start(voter, "--masterauth", "wrong").prints("Ready to accept") // it cannot synchronize
	s.stop(replica)
	s.damage(replica, "appendonlydir/*.manifest")
	s.start(replica).prints("Ready to accept")
	s.stop(primary)
	require.Contains(t, s.nodes[primary].output(), "Waiting for a replica to synchronize")
	require.Contains(t, s.nodes[primary].output(), "Failover completed")
}

func TestOtherFailuresAreNotDamage(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const unknownCommand = "*1\r\n$10\r\nMODULE.CMD\r\n"
	for name, content := range map[string]string{
		"dump.rdb":            "REDIS0099\xff\x00\x00\x00\x00\x00\x00\x00\x00",
		"appendonly.aof":      unknownCommand,
		"nodes.conf":          "a line that an operator has written\n",
		"nodes.conf.settings": "CNSTATE\x02" + strings.Repeat("x", 64),
		"nodes.conf/file":     "",
	} {
		dir, port := t.TempDir(), strconv.Itoa(freePort(t))
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		status, output := run(t, "--dir", dir, "--port", port, "--bind", "127.0.0.1", "--appendonly", "yes",
			"--cluster-enabled", "yes", "--cluster-autopilot", "join", "--cluster-seeds", "127.0.0.1:"+port)
		require.Equal(t, 1, status, output)
		require.NotContains(t, output, "The autopilot sets", name)
	}
}

func TestNodeWithDamagedFilesAsideFoundsNoCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "damaged-20270104T000000.000Z"), 0o700))
	_, port := serve(t, "--dir", dir, "--cluster-enabled", "yes", "--cluster-autopilot", "yes", "--cluster-shards", "1")
	c := dial(t, port)
	poll.Contains(t, "as no node has cluster-autopilot yes", func() string { return c.do("CLUSTER", "AUTOPILOT") })
}

// The shard serves as soon as the node asks, but only because an operator has given up the node's last write.
func TestDamagedFilesWithALostWriteWarn(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newSite(t, "--set", "cluster-min-in-sync-replicas 0")
	old := s.primary()
	stale, other := (old+1)%len(s.nodes), (old+2)%len(s.nodes)
	s.stop(other)
	s.start(other, "--masterauth", "wrong").prints("Ready to accept") // it votes, but cannot synchronize
	s.stop(stale)
	require.Contains(t, s.call(old, "SET", "only", "copy"), "OK")
	s.nodes[old].signal(syscall.SIGKILL)
	s.nodes[old].wait()
	s.start(stale)
	poll.Contains(t, "OK", func() string { return s.call(stale, "CLUSTER", "FAILOVER", "TAKEOVER") })
	poll.Contains(t, "OK", func() string { return s.call(stale, "SET", "later", "write") })
	s.damage(old, "appendonlydir/*.manifest")
	s.start(old)
	poll.Passes(t, func(a *poll.Attempt) {
		require.Regexp(a, "'damaged-.* The shard lacks its last writes.* repair a copy",
			strings.Join(strings.Fields(s.tool("check")), " "))
	})
}
