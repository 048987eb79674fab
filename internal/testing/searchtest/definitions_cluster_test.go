//go:build integration

package searchtest_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const adminPassword = "admin"

// startSharing starts two primaries and a replica of the first, with fixed voters.
func startSharing(t *testing.T, directives ...string) (nodes []*node) {
	for range 3 {
		proxyPort, err := testserver.FreePort()
		require.NoError(t, err)
		n := startNode(t, append(directives, "cluster-enabled yes", "cluster-voters 3", "cluster-secret "+strings.Repeat("s", 32), "proxy-port "+strconv.Itoa(proxyPort))...)
		nodes = append(nodes, n)
	}
	require.NoError(t, testserver.Form(testserver.Shards(2), nodes...))
	require.NoError(t, testserver.Replicate(nodes[2], nodes[0]))
	for _, n := range nodes {
		poll.Until(t, func() bool {
			return n.info("cluster", "cluster_voters_state") == "on" && !n.try("CLUSTER", "SHARED", "DUMP").IsError()
		}, "the voters")
	}
	return nodes
}

// proxySession is session on the proxy port.
func (n *node) proxySession(commands string) *node {
	proxy := *n
	proxy.Addr = "127.0.0.1:" + n.line("CONFIG GET proxy-port").Elems[1].Str
	return proxy.session(commands)
}

func (n *node) addBooks(count int) {
	for i := range count {
		n.line(fmt.Sprintf("HSET book:%d title tale year %[1]d", i))
	}
}

func awaitDefinitions(want string, nodes ...*node) {
	for _, n := range nodes {
		poll.Until(n.t, func() bool { return n.try("FT._DUMP").Str == want }, "the definitions")
	}
}

func TestClusterSharesDefinitions(t *testing.T) {
	t.Parallel()
	nodes := startSharing(t)
	replica, proxy := nodes[2], nodes[0].proxySession("SET other v")
	proxy.addBooks(40)
	replica.script(defineBooks)
	want := replica.definitions()
	awaitDefinitions(want, nodes...)
	for _, n := range nodes {
		n.requireDocuments("shelf", 40)
	}
	nodes[0].session("MULTI").rejects("FT.DROPINDEX books", "not allowed inside a transaction")
	nodes[0].rejects("EVAL return(redis.call('FT.ALIASDEL','shelf')) 0", "cannot run in a transaction or a script")
	nodes[0].rejects("CLUSTER VOTERS SET 0", "FT.DROPINDEX")
	proxy.rejects("FT.ALIASADD shelf books", "already exists")

	// Jedis 5 sends each change to every node.
	for _, command := range []string{"FT.CREATE j PREFIX 1 j: SCHEMA a TAG", "FT.ALTER j SCHEMA ADD b TAG", "FT.ALIASADD k j", "FT.ALIASDEL k", "FT.DROPINDEX j DD"} {
		for _, n := range nodes {
			n.line(command)
			n.rejects(command, "")
		}
	}
	nodes[1].rejects("FT.CREATE books SCHEMA other TAG", "Index already exists")

	// A shard that refuses the deletions keeps the index.
	nodes[1].line("CONFIG SET min-replicas-to-write 1")
	replica.rejects("FT.DROPINDEX books DD", "The index was kept")
	require.Equal(t, want, replica.definitions())
	nodes[1].line("CONFIG SET min-replicas-to-write 0")
	replica.line("FT.DROPINDEX shelf DD")
	require.Equal(t, `*[$"other"]`, proxy.line("KEYS *").String())
	awaitDefinitions("", nodes...)

	proxy.script(defineBooks + "; HSET book:1 title a; FLUSHALL")
	proxy.requireDocuments("books", 0)
	replica.restart()
	awaitDefinitions(want, replica)
}

func TestTenantsHaveTheirOwnIndexes(t *testing.T) {
	t.Parallel()
	nodes := startSharing(t)
	for _, n := range nodes {
		n.line("CONFIG SET masterauth " + adminPassword + " requirepass " + adminPassword)
	}
	admin := nodes[0]
	addTenant := func(name, options string) *node {
		password := strings.Repeat(name, 32)
		admin.line("CLUSTER TENANT ADD " + name + " PASSWORD " + password + options)
		return admin.proxySession("AUTH " + name + " " + password + "; SELECT 2")
	}
	a, b := addTenant("a", ""), addTenant("b", " SHARDED")
	a.script(defineBooksAndTerms)
	a.addBooks(10)
	a.requireDocuments("shelf", 10)
	require.Empty(t, b.indexNames()+admin.indexNames())
	b.rejects("FT.INFO shelf", "no such index")
	b.rejects("FT._DUMP", "")
	expectReplies(a, "FT.SPELLCHECK shelf 'tile sage' TERMS INCLUDE terms -> [[TERM tile [[1 tale]]] [TERM sage [[0 Saga]]]]")
	expectReplies(b, "FT.DICTDUMP terms -> []")
	b.rejects("FT.CONFIG SET TIMEOUT 1", "")

	dir := t.TempDir()
	requireTool(t, "backup "+admin.Addr+" --tenant a --to "+dir+" -a "+adminPassword)
	startNode(t, "dir "+dir).session("SELECT 2").requireDocuments("shelf", 10)
	requireTool(t, "restore "+admin.Addr+" --yes --from-tenant a --tenant b --from "+dir+" -a "+adminPassword)
	awaitDefinitions(admin.definitions(), nodes...)
	b.requireDocuments("shelf", 10)

	expectReplies(b, "FT.DICTDEL terms fable Saga -> 2")
	b.line("FT.DROPINDEX books DD")
	require.Equal(t, "0", b.line("DBSIZE").Str)
	a.requireDocuments("shelf", 10)
	admin.line("CLUSTER TENANT REMOVE a DELETE-KEYS")
	awaitDefinitions("", nodes...)
}
