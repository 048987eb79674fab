//go:build oracle

package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestSpareReplicaMoves: a primary loses its only replica for good, and gets one of another primary that has two. That one takes
// over with the right data when the primary dies, too. (So it is with valkey-server 8.1; redis-server 8.0.2 moves nobody here.)
func TestSpareReplicaMoves(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartCluster(t, bin, 3, directives...)
		extra := testserver.StartNodes(t, bin, 4, directives...)
		require.NoError(t, testserver.Join(servers, extra...))
		var primaries, replicas []*node
		for _, s := range servers {
			primaries = append(primaries, &node{t: t, Server: s})
		}
		for i, s := range extra {
			n, p := &node{t: t, Server: s}, primaries[i%3] // the first one has two
			replicas = append(replicas, n)
			id := p.do("CLUSTER", "MYID").Str
			n.until("replica by CLUSTER REPLICATE", func() bool { return n.text("CLUSTER", "REPLICATE", id) == "OK" })
			n.linked()
		}
		rich, orphan := primaries[0], primaries[1]
		rich.do("SET", "{b}", "a key of slot 3300")
		orphan.do("SET", "{c}", "a key of slot 7365")
		rich.await("connected_slaves", "2")

		replicas[1].Crash()
		rich.await("connected_slaves", "1")
		spare := replicas[0]
		if spare.info("master_port") != orphan.port() {
			spare = replicas[3]
		}
		require.Equal(t, orphan.port(), spare.info("master_port"))
		same(orphan, spare)
		if orphan.info("cluster_durability") != "" { // the crashed replica may still be the member
			orphan.await("in_sync_replica_ids", spare.do("CLUSTER", "MYID").Str)
		}
		orphan.awaitSuccessor()

		orphan.Crash()
		spare.await("role", "master")
		spare.until("the keys of its new shard", func() bool { return spare.text("GET", "{c}") == "a key of slot 7365" })
		require.Equal(t, "1", spare.do("DBSIZE").Str)
	})
}
