package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// portPair is the plain port and the TLS port of a node; "0" is none.
type portPair struct{ plain, secure string }

func (p portPair) of(secure bool) string {
	if secure {
		return p.secure
	}
	return p.plain
}

// tlsCluster starts and reaches the nodes of a test, which share one certificate.
type tlsCluster struct {
	t     *testing.T
	files certgen.Files
}

func newTLSCluster(t *testing.T) tlsCluster {
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	return tlsCluster{t, files}
}

func (tc tlsCluster) freePorts() portPair {
	first, err := testserver.FreePorts(2)
	require.NoError(tc.t, err)
	return portPair{strconv.Itoa(first), strconv.Itoa(first + 1)}
}

func (tc tlsCluster) args(p portPair, directives ...string) []string {
	return slices.Concat(tc.files.Args(), []string{"--port", p.plain, "--tls-port", p.secure, "--bind", "127.0.0.1",
		"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, directives)
}

func (tc tlsCluster) start(p portPair, directives ...string) *testNode {
	n := startNode(tc.t, false, tc.args(p, directives...)...)
	<-n.s.Loaded()
	return n
}

func (tc tlsCluster) dial(p portPair, secure bool) *testClient {
	conn, err := net.Dial("tcp", "127.0.0.1:"+p.of(secure))
	require.NoError(tc.t, err)
	raw := conn
	tc.t.Cleanup(func() { raw.Close() })
	if secure {
		conn = tls.Client(conn, tc.files.ClientConfig())
	}
	nc := &testserver.Patient{Conn: conn, Wait: time.Minute}
	return &testClient{t: tc.t, nc: nc, in: bufio.NewReader(nc)}
}

func (c *testClient) awaitClusterInfo(text string) {
	c.t.Helper()
	poll.Contains(c.t, text, func() string { return c.do("CLUSTER", "INFO") }, text+" in CLUSTER INFO")
}

// checkPortsByClientKind forms a cluster of two primaries and a replica from new nodes with
// tls-cluster and tls-replication. It also runs against Redis 7.2.
func (tc tlsCluster) checkPortsByClientKind(a, b, r portPair, redis bool) {
	t := tc.t
	ac, bc, rc := tc.dial(a, true), tc.dial(b, true), tc.dial(r, true)
	aID, bID := ac.value("CLUSTER", "MYID").Str, bc.value("CLUSTER", "MYID").Str
	require.Equal(t, "+OK", ac.do("CLUSTER", "ADDSLOTSRANGE", "0", "9999"))
	require.Equal(t, "+OK", bc.do("CLUSTER", "ADDSLOTSRANGE", "10000", "16383"))
	for _, other := range []portPair{b, r} {
		require.Equal(t, "+OK", ac.do("CLUSTER", "MEET", "127.0.0.1", other.secure))
	}
	for _, c := range []*testClient{ac, bc, rc} {
		c.awaitClusterInfo("cluster_state:ok")
	}
	poll.Equal(t, "+OK", func() string { return rc.do("CLUSTER", "REPLICATE", string(bID)) }, "the replica to know its primary")
	poll.Contains(t, "master_link_status:up", func() string { return rc.do("INFO", "replication") }, "replication")
	require.Contains(t, rc.do("INFO", "replication"), "master_port:"+b.secure)
	ac.awaitNodesText("slave " + string(bID))
	require.Equal(t, "+OK", ac.do("CLUSTER", "SETSLOT", "3300", "MIGRATING", string(bID)))

	var blocked [2]*testClient
	for i, secure := range []bool{false, true} {
		c, port := tc.dial(a, secure), b.of(secure)
		require.Equal(t, "-MOVED 15495 127.0.0.1:"+port, c.do("GET", "a"))
		require.Equal(t, "-MOVED 15495 127.0.0.1:"+port, c.do("SSUBSCRIBE", "a"))
		require.Equal(t, "-ASK 3300 127.0.0.1:"+port, c.do("GET", "b"))
		require.Contains(t, c.do("CLUSTER", "SLOTS"), `$"127.0.0.1" :`+port)
		require.Contains(t, c.do("EVAL", "return redis.call('CLUSTER', 'SLOTS')", "0"), `$"127.0.0.1" :`+port)
		require.Contains(t, c.do("CLUSTER", "SHARDS"), `$"port" :`+b.plain+` $"tls-port" :`+b.secure)
		require.Contains(t, c.do("CLUSTER", "NODES"), " 127.0.0.1:"+port+"@"+plus10000(b.secure)+" ")
		require.Contains(t, c.do("CLUSTER", "REPLICAS", string(bID)), " 127.0.0.1:"+r.of(secure)+"@")
		c.send("BLPOP", "c", "0")
		blocked[i] = c
	}
	poll.Contains(t, "blocked_clients:2", func() string { return ac.do("INFO", "clients") }, "blocked clients")
	for _, c := range []*testClient{bc, ac} {
		require.Equal(t, "+OK", c.do("CLUSTER", "SETSLOT", "7365", "NODE", string(bID)))
	}
	// Redis 7.2 gives a blocked client the port that tls-cluster selects, which a plain client cannot use.
	require.Equal(t, "-MOVED 7365 127.0.0.1:"+b.of(redis), blocked[0].read())
	require.Equal(t, "-MOVED 7365 127.0.0.1:"+b.secure, blocked[1].read())

	require.Equal(t, "+OK", bc.do("CLUSTER", "SAVECONFIG"))
	saved, err := os.ReadFile(filepath.Join(string(bc.value("CONFIG", "GET", "dir").Elems[1].Str), "nodes.conf"))
	require.NoError(t, err)
	require.Contains(t, string(saved), fmt.Sprintf("%s 127.0.0.1:%s@%s,,tls-port=%s,shard-id=", aID, a.plain, plus10000(a.secure), a.secure))

	require.Equal(t, "+OK", bc.do("CONFIG", "SET", "cluster-announce-tls-port", "8"))
	poll.Equal(t, "-MOVED 15495 127.0.0.1:8", func() string { return ac.do("GET", "a") }, "the announced port")
	require.Equal(t, "-MOVED 15495 127.0.0.1:"+b.plain, blocked[0].do("GET", "a"))
}

func plus10000(port string) string {
	n, _ := strconv.Atoi(port)
	return strconv.Itoa(n + cluster.BusPortOffset)
}

var tlsBetweenNodes = []string{"--tls-cluster", "yes", "--tls-replication", "yes"}

func TestPortsByClientKind(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := newTLSCluster(t)
	var ports [3]portPair
	for i := range ports {
		ports[i] = tc.freePorts()
		tc.start(ports[i], tlsBetweenNodes...)
	}
	tc.checkPortsByClientKind(ports[0], ports[1], ports[2], false)
}

func TestTLSOnlyClusterWithSeeds(t *testing.T) {
	t.Parallel()
	tc := newTLSCluster(t)
	start := func(directives ...string) (portPair, *testClient) {
		p := portPair{"0", tc.freePorts().secure}
		tc.start(p, slices.Concat(tlsBetweenNodes, directives)...)
		return p, tc.dial(p, true)
	}
	a, ac := start()
	b, bc := start()
	ac.awaitClusterInfo("cluster_bus_authentication:tls")
	require.NoError(t, testserver.Form(testserver.Shards(1), ac.endpoint(), bc.endpoint()))
	require.Equal(t, "+OK", ac.do("SET", "a", "1"))
	require.NotContains(t, ac.do("CLUSTER", "SHARDS"), `$"port"`)

	_, rc := start("--cluster-seeds", "127.0.0.1:"+a.secure)
	// A synchronous primary closes the connections of the reads that overlap its demotion.
	poll.Contains(t, "master_link_status:up", func() string { return rc.do("INFO", "replication") })
	rc.do("READONLY")
	poll.Equal(t, `$"1"`, func() string { return rc.do("GET", "a") }, "the new node to replicate")

	require.Equal(t, "+OK", ac.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "15495", "15495", "NODE", string(bc.value("CLUSTER", "MYID").Str)))
	poll.Equal(t, `$"1"`, func() string { return bc.do("GET", "a") }, "the slot to move")
	poll.Until(t, func() bool { return ac.do("GET", "a") == "-MOVED 15495 127.0.0.1:"+b.secure }, "a redirect")
}

// The file is as Redis 7.2 writes it with port 0 and tls-cluster.
func TestRedisTLSNodesConf(t *testing.T) {
	t.Parallel()
	tc, dir := newTLSCluster(t), t.TempDir()
	own, other := portPair{"0", tc.freePorts().secure}, tc.freePorts().secure
	peer := fmt.Sprintf("%s 127.0.0.1:0@%s,,tls-port=%s,shard-id=%s master", strings.Repeat("a", 40), plus10000(other), other, strings.Repeat("b", 40))
	text := fmt.Sprintf("%s - 0 1798225711894 1 connected 101-16383\n"+
		"%s 127.0.0.1:0@%s,,tls-port=%s,shard-id=%s myself,master - 0 0 0 connected 0-100\nvars currentEpoch 1 lastVoteEpoch 0\n",
		peer, strings.Repeat("c", 40), plus10000(own.secure), own.secure, strings.Repeat("d", 40))
	file := filepath.Join(dir, "nodes.conf")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	tc.start(own, "--dir", dir, "--tls-cluster", "yes")
	c := tc.dial(own, true)
	require.Contains(t, c.do("CLUSTER", "SLOTS"), `:101 :16383 *[$"127.0.0.1" :`+other)
	require.Equal(t, "+OK", c.do("CLUSTER", "SAVECONFIG"))
	saved, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, string(saved), peer)
}

// The procedure of docs/security/tls.md, on a running primary and its replica.
func TestRunningClusterTurnsTLSOn(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := newTLSCluster(t)
	p, r := startShardPair(t, tc.files.Args()...)
	ports := map[*restartable]string{}
	for _, n := range []*restartable{p, r} {
		ports[n] = tc.freePorts().secure
		require.Equal(t, "+OK", n.do("CONFIG", "SET", "tls-port", ports[n]))
	}
	for _, n := range []*restartable{r, p} {
		require.Equal(t, "+OK", n.do("CONFIG", "SET", "tls-replication", "yes", "tls-cluster", "yes"))
		n.awaitClusterInfo("cluster_bus_authentication:tls")
	}
	for _, n := range []*restartable{p, r} {
		require.Equal(t, "+OK", n.do("CONFIG", "SET", "port", "0"))
	}
	poll.Until(t, func() bool { return r.testNode.info("replication", "master_port") == ports[p] }, "the replica to use the TLS port")
	r.awaitNodesText(" 127.0.0.1:" + ports[p] + "@")
	require.Equal(t, "+OK", p.do("SET", "k", "v"))
	synced(t, p.testNode, r.testNode)
}

func TestReplicaWaitsForPortOfItsKind(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := newTLSCluster(t)
	a := portPair{tc.freePorts().plain, "0"}
	p, r := tc.start(a), tc.start(tc.freePorts(), "--tls-replication", "yes")
	pc := p.dial()
	form(t, testserver.Shards(1), p, r)
	require.NoError(t, testserver.StartReplication(r, p))
	poll.Equal(t, "down", func() string { return r.info("replication", "master_link_status") }, "the new role")
	require.Equal(t, "+OK", pc.do("CONFIG", "SET", "tls-port", tc.freePorts().secure))
	synced(t, p, r)
}
