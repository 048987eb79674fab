package server

import (
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
	"clusternode/slots"
)

// proxied turns a connection into one of a proxy.
func (c *testClient) proxied() *testClient {
	c.t.Helper()
	c.talk("@proxy begin", "@=0 1")
	return c
}

// talk sends inline commands, separated by semicolons, in one write. Each reply or frame must contain its part of want.
func (c *testClient) talk(commands string, want ...string) {
	c.t.Helper()
	if commands != "" {
		c.raw(strings.ReplaceAll(commands, ";", "\r\n") + "\r\n")
	}
	for i, part := range want {
		if got := c.readFramed(); part == "@" || strings.HasPrefix(part, "@=") {
			require.Equal(c.t, part, got, "reply %d to %s", i, commands)
		} else {
			require.Contains(c.t, got, part, "reply %d to %s", i, commands)
		}
	}
}

func (c *testClient) readFramed() string {
	first, err := c.in.Peek(1)
	require.NoError(c.t, err)
	if first[0] != '@' {
		return c.read()
	}
	line, err := c.in.ReadString('\n')
	require.NoError(c.t, err)
	return strings.TrimSuffix(line, "\r\n")
}

// lastSlotKey is in slot 16383, which startDBCluster gives to the second node.
const lastSlotKey = "{hia}"

func TestProxiedConnectionSkipsAfterRefusal(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	require.EqualValues(t, 16383, slots.Of([]byte(lastSlotKey)))
	nodes := startDBCluster(t, 1, 1)
	a, moved := nodes[0], "@MOVED 16383 "+nodes[1].id
	a.c.talk("@proxy mark;GET {hia}", "-ERR unknown command", "-MOVED 16383 127.0.0.1:")
	c := a.dial().proxied()
	for _, refused := range []string{"GET {hia}", "MGET {hia}1 {hia}2", "BLPOP {hia} 0", "EVAL 'return 1' 1 {hia}", "WATCH {hia}",
		"EVAL 'return 1" + strings.Repeat(" ", inlineCompileLimit) + "' 1 {hia}"} {
		c.talk("SET b 0;INCR b;"+refused+";INCR b;INCR b;PING;nosuch;GET;RESET;QUIT;@proxy mark;INCR b;@proxy resume;INCR b",
			"+OK", ":1", moved, "@", "@", "@", "@", "@", "@", "@", "@=0", "@", "@=0", ":2")
	}
	c.talk("WATCH b;MULTI;INCR b;GET {hia};INCR b;EXEC;@proxy resume;EXEC;GET b", "+OK", "+OK", "+QUEUED", moved, "@", "@", "@=0", "without MULTI", `"2"`)
	require.Zero(t, a.s.counters.WatchingClients.Load())
	c.talk("MGET a b;SELECT 1;PING", "-"+resp.ErrProxyCrossSlot, resp.ErrDBIndex, "+PONG")
	c.talk(`EVAL "redis.call('incr', KEYS[1]) return redis.error_reply('MOVED 1 a:1')" 1 b;GET b`, "-MOVED 1 a:1", `"3"`)
	c.talk("SUBSCRIBE x y;@proxy mark;RESET;CLIENT INFO", "x", "y", "@=2", "+RESET", "flags=Up ")

	a.expect("ACL SETUSER nomulti on nopass ~* +@all -multi", "+OK")
	c.talk("AUTH nomulti x;MULTI;INCR b;EXEC;@proxy resume;GET b", "+OK", "@NOPERM", "@", "@", "@=0", `"3"`)

	a.s.deny(denyLoading, true)
	c.talk("@proxy slots;GET b;@proxy resume", "@=0 0", "@LOADING", "@=0")
	a.s.deny(denyLoading, false)
	c.talk("@proxy slots", "@=0 "+strconv.FormatUint(slots.Weight(slots.Range{Last: 16382}), 10))
}

func TestProxiedPipelineStaysSkippedWhenTheLeaseReturns(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 1, 1)
	a, c := nodes[0], nodes[0].dial().proxied()
	poll.Equal(t, "+OK", func() string { return a.c.do("SET", "b", "0") }, "the first write")
	release := nodes[1].s.env.Cluster.Hold()
	a.expect("CONFIG SET cluster-node-timeout 200", "+OK")
	poll.Until(t, func() bool { return a.s.table.Load().Down() }, "the lease lapses")
	c.talk("INCR b;INCR b;@proxy slots", "@CLUSTERDOWN", "@", "@=0 0")
	a.expect("CONFIG SET cluster-node-timeout 15000", "+OK")
	release()
	poll.Equal(t, `$"0"`, func() string { return a.c.do("GET", "b") }, "the lease returns")
	c.talk("INCR b;INCR b;@proxy resume;INCR b", "@", "@", "@=0", ":1")
}

func TestProxiedClientDuringMigration(t *testing.T) {
	t.Parallel()
	nodes := startDBCluster(t, 1, 1)
	a, b := nodes[0], nodes[1]
	source, target := a.dial().proxied(), b.dial().proxied()
	source.talk("BLPOP {b}list 0;SET a 1")
	poll.Until(t, func() bool { return a.s.clients.blocked.Load() == 1 })
	b.expect("CLUSTER SETSLOT 3300 IMPORTING "+a.id, "+OK")
	a.expect("CLUSTER SETSLOT 3300 MIGRATING "+b.id, "+OK")
	a.dial().proxied().talk("GET b", "@ASK 3300 "+b.id)
	target.talk("@proxy asking;MULTI;SET b 1;EXEC;GET b", "@=0", "+OK", "+QUEUED", "*[+OK]", "@MOVED 3300 "+a.id)
	b.expect("CLUSTER SETSLOT 3300 NODE "+b.id, "+OK")
	source.talk("", "@MOVED 3300 "+b.id, "@")
	source.talk("@proxy resume;EXISTS a", "@=0", ":0")
}

func TestProxiedClientDuringFailover(t *testing.T) {
	t.Parallel()
	p, r := startShardPair(t)
	poll.Equal(t, "+OK", func() string { return p.do("SET", "k", "1") }, "the first write")
	poll.Equal(t, ":1", func() string { return r.do("DBSIZE") }, "the replica has it")
	c := p.dial().proxied()
	c.talk("BLPOP list 0;PING")
	poll.Until(t, func() bool { return p.s.clients.blocked.Load() == 1 })
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
	require.Regexp(t, "^@(MOVED|TRYAGAIN|CLUSTERDOWN) ", c.readFramed())
	poll.Until(t, func() bool { return p.s.repl.Replica.Load() && strings.Contains(p.do("ROLE"), `"connected"`) }, "it is a replica")
	c.talk("@proxy resume;FLUSHALL;@proxy resume;@proxy slots", "@", "@=0", "@READONLY", "@=0", "@=0 0")

	// A replica looks like a standalone primary too.
	c.talk("ROLE;HELLO;INFO server;INFO cluster;INFO replication;CONFIG GET cluster-enabled;CONFIG GET databases",
		`*[$"master"`, `"mode" $"standalone"`, "redis_mode:standalone", `"# Cluster\r\ncluster_enabled:0\r\n"`, `role:master\r\nconnected_slaves`, `"no"`, `"1"`)
	c.talk("HELLO;PING;TIME;CLIENT SETNAME app;CLIENT SETINFO lib-name x;CLIENT LIST;CLIENT ID;COMMAND COUNT;SCRIPT EXISTS x;MEMORY STATS",
		`"role" $"master"`, "+PONG", "*[", "+OK", "+OK", "name=app", ":", ":", "*[:0]", "peak.allocated")
}

func TestProxiedConnectionHasNoPrivileges(t *testing.T) {
	t.Parallel()
	files := newCertificates(t)
	n := startProxyNode(t, append(files.Args(), "--tls-auth-clients-user", "cn", "--enable-debug-command", "local")...)
	secure := &tlsNode{n.testNode, files, n.openPort("tls-port")}
	name := secure.ClientConfig().Certificates[0].Leaf.Subject.CommonName
	require.Equal(t, "+OK", n.c.do("ACL", "SETUSER", name, "on", "+@all"))
	c := secure.dialTLS()
	c.talk("ACL WHOAMI;DEBUG SLEEP 0", name, "+OK")
	c.proxied().talk("ACL WHOAMI;DEBUG SLEEP 0;RESET;ACL WHOAMI;DEBUG SLEEP 0", `"default"`, "own port", "+RESET", `"default"`, "own port")
	n.expect("CONFIG SET requirepass x", "+OK")
	c = secure.dialTLS().proxied()
	c.talk("GET k;RESET;GET k;CONFIG SET hz 10;@proxy mark;QUIT", "-NOAUTH", "+RESET", "-NOAUTH", "-NOAUTH", "@=0", "+OK")
	_, err := c.in.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}
