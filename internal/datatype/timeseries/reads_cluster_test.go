//go:build integration

package timeseries_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const clusterPassword = "default-password"

// proxiedNode is a member of a cluster whose database 0 is sharded.
type proxiedNode struct {
	*node
	id, proxyPort string
}

func (n *node) login(port, credentials string) *node {
	c := node{t: n.t, port: port}.connect()
	poll.Equal(c.t, "OK", func() string { return c.run("AUTH " + credentials) }, "the login")
	return c
}

// startProxied returns three primaries, and a replica of the first.
func startProxied(t *testing.T) (nodes []proxiedNode) {
	var conns []*testserver.Conn
	for range 4 {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		n := start(t, strings.Fields(fmt.Sprintf(`--cluster-enabled yes --cluster-voters 3 --cluster-secret %032d --proxy-port %d
			--masterauth %s --cluster-databases 16 --cluster-pinned-from 1 --cluster-allow-replica-migration no`, 1, port, clusterPassword))...)
		n.run("CONFIG SET requirepass " + clusterPassword + "; AUTH " + clusterPassword)
		nodes = append(nodes, proxiedNode{n, n.run("CLUSTER MYID"), strconv.Itoa(port)})
		conns = append(conns, n.conn)
	}
	require.NoError(t, testserver.Form(testserver.Shards(3), conns...))
	require.NoError(t, testserver.Replicate(conns[3], conns[0]))
	return nodes
}

func TestLabelQueriesCoverTheCluster(t *testing.T) {
	t.Parallel()
	nodes, single, g := startProxied(t), start(t), newReadScript(1, true)
	first, second, replica := nodes[0], nodes[1], nodes[3]
	proxy, reader := first.login(first.proxyPort, clusterPassword), replica.login(replica.port, clusterPassword)
	reader.run("READONLY")
	lines := g.fill()
	for i := range 100 {
		lines = append(lines, fmt.Sprintf("TS.ADD k%d %d %s %s", i, 3*i, g.value(), g.labels()))
	}
	single.run(strings.Join(lines, ";"))
	proxy.run(strings.Join(lines, ";"))
	same := func(query string) {
		t.Helper()
		want := single.try(strings.Fields(query)...).String()
		for i, n := range []*node{proxy, reader, first.node, second.node, replica.node} {
			require.Equal(t, want, n.try(strings.Fields(query)...).String(), "client %d: %s", i, query)
		}
	}
	play := func() {
		t.Helper()
		change := "TS.ALTER " + g.key() + " " + g.labels()
		require.Equal(t, single.run(change), proxy.run(change))
		same(g.byLabel())
		same("TS.MGET LATEST FILTER all=1")
	}
	for _, hello := range []string{"HELLO 3", "HELLO 2"} {
		for _, n := range []*node{single, proxy, reader, first.node, second.node, replica.node} {
			n.run(hello)
		}
		for range 15 {
			play()
		}
	}
	require.Contains(t, first.run("MULTI; TS.QUERYINDEX all=1; EXEC"), "needs other nodes")

	// A key-by-key migration separates a compacted series from its source. LATEST waits for its end.
	slot := fmt.Sprint("CLUSTER SETSLOT ", int(slots.Of([]byte("3"))))
	migrate := func(key string) {
		first.do("MIGRATE", "127.0.0.1", second.port, key, "0", "60000", "AUTH", clusterPassword)
	}
	second.run(slot + " IMPORTING " + first.id + "; PING")
	first.run(slot + " MIGRATING " + second.id + "; PING")
	migrate("{3}d")
	same("TS.MRANGE - + FILTER all=1")
	latest := strings.Fields("TS.MGET LATEST FILTER all=1")
	require.NoError(t, reader.conn.Send(latest...))
	migrate("{3}s")
	reply, err := reader.conn.Receive()
	require.NoError(t, err)
	require.Equal(t, single.do(latest...), reply)
	for _, n := range []proxiedNode{second, first, nodes[2]} {
		n.run(slot + " NODE " + second.id + "; PING")
	}
	play()

	move := func(from, to proxiedNode) {
		from.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "2000", "5000", "NODE", to.id)
		poll.Until(from.t, func() bool {
			play()
			return !to.try("EXISTS", "b").IsError() && from.try("EXISTS", "b").IsError() // slot 3300
		}, "the reshard")
		play()
	}
	move(first, nodes[2])
	replica.do("CLUSTER", "FAILOVER")
	poll.Until(replica.t, func() bool {
		play()
		return first.info("role") == "slave"
	}, "the failover")
	play()
}

func TestLabelQueriesRespectUsersAndTenants(t *testing.T) {
	t.Parallel()
	nodes := startProxied(t)
	n := nodes[3]
	for _, tenant := range []string{"wide SHARDED PASSWORD password-of-the-sharded-tenant", "narrow PASSWORD password-of-the-pinned-tenant"} {
		poll.Until(n.t, func() bool {
			reply := nodes[0].try(strings.Fields("CLUSTER TENANT ADD " + tenant)...)
			return !reply.IsError() || strings.Contains(reply.Str, "exists")
		}, "the voters")
	}
	sharded, pinned := n.login(n.proxyPort, clusterPassword), n.login(n.proxyPort, clusterPassword)
	pinned.run("SELECT 1")
	wide, narrow := n.login(n.proxyPort, "password-of-the-sharded-tenant"), n.login(n.proxyPort, "password-of-the-pinned-tenant")
	clients := []*node{sharded, pinned, wide, narrow}
	for i, c := range clients {
		require.Empty(t, c.run("TS.QUERYINDEX l=1"))
		for _, key := range []string{"a", "b", "c"} { // one for each shard
			c.do("TS.ADD", key, "1", strconv.Itoa(i), "LABELS", "l", "1", "key", key)
		}
	}
	for _, c := range []*node{pinned, narrow} {
		require.Equal(t, "OK a b c d", c.run("MULTI; TS.CREATE d LABELS l 1; TS.QUERYINDEX l=1; EXEC"))
		require.Equal(t, "a b c d", c.run("EVAL return(redis.call('TS.QUERYINDEX','l=1')) 0"))
	}
	for i, c := range clients {
		require.Equal(t, []string{"l=1", "1", strconv.Itoa(3 * i)}, strings.Fields(c.run("TS.MRANGE - + FILTER l=1 GROUPBY l REDUCE sum")))
	}
	for _, c := range clients[1:] {
		require.Equal(t, "e", c.run("FLUSHDB; TS.CREATE e LABELS l 1; TS.QUERYINDEX l=1"))
	}

	for _, each := range nodes {
		each.run("ACL SETUSER u on >secret +@timeseries ~a ~b (db=1 ~c +@all); PING")
	}
	for _, port := range []string{nodes[0].port, nodes[1].port, n.proxyPort} {
		user := n.login(port, "u secret")
		require.Equal(t, "a b", user.run("TS.QUERYINDEX key=(a,b)"))
		require.Regexp(t, "^NOPERM TSDB", user.run("TS.QUERYINDEX l=1"))
		require.Len(t, user.do("TS.MGET", "FILTER", "key=(a,b)").Elems, 2)
		require.Regexp(t, "^NOPERM TSDB", user.run("TS.MRANGE - + FILTER l=1"))
	}
}
