//go:build integration

package searchtest_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestIndexesOfAFullTenant(t *testing.T) {
	t.Parallel()
	const password, writes = "password-of-the-full-tenant", 2000
	c := startShards(t, nil)
	requireDocuments := func(want int) {
		poll.Until(t, func() bool {
			total := 0
			for _, n := range c.nodes {
				total += infoNumber(n.node, "search", "search_documents")
			}
			return total == want
		}, "the documents")
	}
	c.nodes[0].line("CLUSTER TENANT ADD full PASSWORD " + password)
	c.nodes[0].line("CLUSTER TENANT SET full maxmemory 2mb maxmemory-policy allkeys-lru")
	n := c.connect(c.nodes[0].proxyAddr, password)
	const field = " VECTOR FLAT 6 TYPE UINT8 DIM 1000 DISTANCE_METRIC L2 "
	n.line("FT.CREATE i SCHEMA v" + field + "v AS w" + field + "v AS x" + field)
	require.Zero(t, pipelineWrites(n, writes, func(i int) []string { return []string{"HSET", fmt.Sprint("k", i), "v", seededBytes(i, 1000)} }))
	poll.Until(t, func() bool {
		keys, _ := strconv.Atoi(n.do("DBSIZE").Str)
		require.Greater(t, keys, 100)
		return keys < 550 && n.line("FT.SEARCH i * LIMIT 0 0").Elems[0].Str == strconv.Itoa(keys)
	}, "eviction to make room for the index")

	n.do("FLUSHALL")
	const script = "redis.call('HSET', 'k', 'f', 'v'); return redis.call('FT.SEARCH', 'i', '*')[1]"
	require.Equal(t, "1", n.do("EVAL", script, "0").Str)
	requireDocuments(1)
	c.nodes[0].line("CLUSTER TENANT REMOVE full DELETE-KEYS")
	requireDocuments(0)
}

func TestCursorsOfAllDatabasesShareTheLimits(t *testing.T) {
	t.Parallel()
	const password, open = "password-of-the-small-tenant", "FT.AGGREGATE i * LOAD 1 long APPLY exists(@long) AS has GROUPBY 2 @has @long WITHCURSOR COUNT 1"
	fill := func(n *node) {
		for db := range 2 {
			n.script(fmt.Sprintf("SELECT %d; FT.CREATE i SCHEMA t TAG; HSET a t x", db))
			n.line("HSET b t x long", strings.Repeat("x", 1<<20))
		}
	}
	exceed := func(n *node) {
		n.script("SELECT 0; " + open + "; " + open + "; SELECT 1; " + open)
		n.rejects(open, "too much memory")
	}
	standalone := startNode(t, "maxmemory 8mb")
	fill(standalone)
	exceed(standalone)

	nodes := startSharing(t)
	for _, n := range nodes {
		n.line("CONFIG SET masterauth " + adminPassword + " requirepass " + adminPassword)
	}
	nodes[0].line("CLUSTER TENANT ADD small PASSWORD " + password + " maxmemory 8mb")
	fill(nodes[0].proxySession("AUTH " + password))
	awaitDefinitions(nodes[0].definitions(), nodes...)
	for _, n := range nodes {
		exceed(n.proxySession("AUTH " + password))
	}
}
