package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/slots"
)

// startProxyNode starts a cluster of one node with a proxy port, whose databases 1 to 3 are pinned.
func startProxyNode(t *testing.T, directives ...string) dbNode {
	port, err := testserver.FreePorts(2)
	require.NoError(t, err)
	n := startNode(t, false, append(directives, "--port", strconv.Itoa(port), "--proxy-port", strconv.Itoa(port+1), "--bind", "127.0.0.1",
		"--proxy-split-writes", "yes",
		"--cluster-enabled", "yes", "--cluster-databases", "4", "--cluster-pinned-from", "1")...)
	node := dbNode{n, n.dial(), n.s.bus.node.View().MyID(), strconv.Itoa(port)}
	form(t, testserver.Shards(1), n)
	node.expect("SELECT 1", "+OK")
	poll.Equal(t, ":0", func() string { return node.c.do("EXISTS", "k") }, "the pinned databases open")
	return node
}

func TestProxiedRefusals(t *testing.T) {
	t.Parallel()
	n := startProxyNode(t)
	c := n.dial().proxied()
	for _, admin := range []string{"CONFIG SET hz 10", "CONFIG REWRITE", "DEBUG SLEEP 0", "SHUTDOWN", "MONITOR", "MIGRATE 127.0.0.1 " + n.port + " k 0 1", "FAILOVER",
		"REPLICAOF NO ONE", "PSYNC ? -1", "REPLCONF x y", "BGSAVE", "CLIENT PAUSE 0", "ACL SETUSER x", "ACL DELUSER x", "ACL LOAD"} {
		c.talk(admin, "own port")
	}
	for _, cluster := range []string{"CLUSTER INFO", "CLUSTER SLOTS", "READONLY", "READWRITE", "ASKING", "CLUSTERSCAN 0", `EVAL "return redis.call('cluster', 'info')" 0`} {
		c.talk(cluster, resp.ErrNoCluster)
	}
	sharded := []string{"CLIENT TRACKING ON", "SUBSCRIBE x __keyspace@0__:k", "PSUBSCRIBE __key*__:*", "PSUBSCRIBE __keyevent@*__:expired", "SSUBSCRIBE x",
		`EVAL "return redis.call('get', 'b')" 1 a`, `EVAL "return redis.call('get', 'b')" 0`, `EVAL "return redis.call('dbsize')" 1 a`}
	for _, command := range sharded {
		c.talk(command, resp.PinAdvice+", or use a pinned tenant")
	}
	c.talk("MULTI;KEYS *;EXEC;MULTI;SELECT 1;KEYS *;EXEC", "+OK", resp.PinAdvice, "EXECABORT", "+OK", "+QUEUED", "+QUEUED", "*[+OK *[]]")
	c.talk(`MULTI;FLUSHALL;FUNCTION FLUSH;DISCARD;EVAL "return redis.call('flushall')" 0`, "+OK", "all shards", "all shards", "+OK", "all shards")
	c.talk(`SUBSCRIBE __keyspace@2__:k;EVAL "#!lua flags=no-cluster\nreturn 7" 0`, "Select database 2", ":7")
	c.talk(`EVAL "return redis.call('incr', 'b') + redis.call('dbsize')" 1 a;CLIENT TRACKING ON;PSUBSCRIBE __keyevent@*__:expired __keyspace@1__:*`, ":2", "+OK", ":1", ":2")
	n.dial().proxied().talk("SUBSCRIBE __key __keyboard@0 news;PSUBSCRIBE * __*", ":1", ":2", ":3", ":4", ":5")
}

func TestProxiedShardChannelsBelongToThePinnedDatabase(t *testing.T) {
	t.Parallel()
	n := startProxyNode(t, "--cluster-require-full-coverage", "no")
	listener, publisher, direct := n.dial().proxied(), n.dial().proxied(), n.dial()
	listener.talk("SELECT 1;SSUBSCRIBE a b", "+OK", ":1", ":2")
	direct.talk("SSUBSCRIBE b", ":1")
	n.expect("CLUSTER DELSLOTS "+strconv.Itoa(int(slots.Of([]byte("b")))), "+OK")
	direct.talk("", "sunsubscribe")
	direct.talk("SELECT 1;SPUBLISH b 0;SPUBLISH b 0", "+OK", "-CLUSTERDOWN", "-CLUSTERDOWN")
	publisher.talk(`SELECT 1;SPUBLISH b 1;SPUBLISH b 2;MULTI;SPUBLISH b 3;SET a 1;EXEC;EVAL "return redis.call('spublish', 'b', 4)" 0`,
		"+OK", ":1", ":1", "+OK", "+QUEUED", "+QUEUED", "*[:1 +OK]", ":1")
	listener.talk("", `"1"`, `"2"`, `"3"`, `"4"`)
}

func TestInfoProxy(t *testing.T) {
	t.Parallel()
	n := startProxyNode(t)
	c := (&tlsNode{testNode: n.testNode, port: strconv.Itoa(int(n.s.cfg.Int("proxy-port")))})
	c.clientOn(c.dialTCP()).talk("MSET a 1 b 2", "+OK")
	n.expect("INFO", `# Proxy\r\nproxy_clients:1\r\n`, "INFO proxy", "proxy_split_commands:1", "CONFIG RESETSTAT", "+OK", "INFO proxy", "proxy_split_commands:0",
		"CONFIG SET port 0", "Unable to listen")
	require.NotContains(t, strings.ToLower(startNode(t, false).dial().do("INFO", "everything")), "# proxy")
}
