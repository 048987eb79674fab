//go:build integration

package searchtest_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/searchmodel"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

func TestShardsReplyAsOneNode(t *testing.T) {
	t.Parallel()
	c, single, m := startShards(t, nil), startNode(t), searchmodel.New("first", 300, 2)
	proxy := c.proxy()
	write := func(commands [][]string) {
		sendTogether(single, commands...)
		sendTogether(proxy, commands...)
	}
	single.do(searchmodel.Create()...)
	write(m.Fill())
	slotless, replica := c.add(), c.addReplica(c.nodes[1])
	coordinators := []*node{proxy, c.nodes[1].node, slotless.node, replica.node}
	for _, n := range []*shardNode{replica, c.nodes[2]} {
		reader := c.connect(n.Addr, shardsPassword)
		reader.do("READONLY")
		coordinators = append(coordinators, reader)
	}
	for i := range testrun.Count(180, 6000) {
		write(m.Write())
		q := m.Query()
		want, got := askModel(single, m, q), askModel(coordinators[i%len(coordinators)], m, q)
		require.Equal(t, string(testserver.AppendValue(nil, want)), string(testserver.AppendValue(nil, got)), "%q", q.Args)
	}
	poll.Until(t, func() bool {
		profile := coordinators[len(coordinators)-1].line("FT.PROFILE model SEARCH QUERY *")
		return strings.Contains(fmt.Sprint(profile), replica.id)
	}, "a replica to answer after READONLY")

	// Each batch of a cursor is read on another node.
	batch, seen := replica.line("FT.AGGREGATE model * LOAD 1 @__key WITHCURSOR COUNT 25"), map[string]bool{}
	for i := 0; ; i++ {
		for _, row := range batch.Elems[0].Elems[1:] {
			require.False(t, seen[row.Elems[1].Str])
			seen[row.Elems[1].Str] = true
		}
		if batch.Elems[1].Str == "0" {
			break
		}
		replica.line("CLIENT KILL TYPE normal") // the other nodes' idle connections
		batch = c.nodes[i%4].line("FT.CURSOR READ model", batch.Elems[1].Str)
	}
	require.Equal(t, single.do("DBSIZE").Str, strconv.Itoa(len(seen)))

	slotless.line("FT.DROPINDEX model DD")
	require.Equal(t, "0", proxy.do("DBSIZE").Str)
	poll.Equal(t, "0", func() string { return replica.do("DBSIZE").Str }, "the deletions to be replicated")
}

func TestShardsWithAnOpenSlot(t *testing.T) {
	t.Parallel()
	c := startShards(t, nil)
	m := c.fill(40)
	slot := slots.Of([]byte(m.Key(0)))
	source, target, number := c.firstOwner(slot), c.add(), strconv.Itoa(int(slot))
	exact := func() {
		t.Helper()
		for _, n := range c.nodes {
			require.Equal(t, "40", n.do(countAll...).Elems[0].Str)
			askModel(n.node, m, m.Query())
		}
	}
	migrate := func(key int, option string) {
		source.do("MIGRATE", "127.0.0.1", target.Port, m.Key(key), "0", "60000", option, "AUTH", shardsPassword)
	}
	source.line("CLUSTER SETSLOT", number, "MIGRATING", target.id)
	awaitRefusal(source.node, "does not import it")
	target.line("CLUSTER SETSLOT", number, "IMPORTING", source.id)
	exact()
	migrate(0, "COPY") // as after a MIGRATE whose reply was lost
	awaitRefusal(c.nodes[0].node, "both the source and the target")
	for key := range 8 {
		migrate(key, "REPLACE")
		exact()
	}
	target.line("CLUSTER SETSLOT", number, "NODE", target.id)
	exact()
	source.line("CLUSTER SETSLOT", number, "NODE", target.id)
	exact()

	c.nodes[2].stop()
	awaitRefusal(c.nodes[0].node, "CLUSTERDOWN The command needs node "+c.nodes[2].id)
}

// awaitRefusal expects only errors. A query may time out before it has found the reason.
func awaitRefusal(n *node, reason string) {
	n.t.Helper()
	poll.Until(n.t, func() bool {
		reply := n.try("FT.SEARCH", searchmodel.Index, "*", "TIMEOUT", "100")
		require.True(n.t, reply.IsError())
		return strings.Contains(reply.Str, reason)
	}, reason)
}

// All databases have the same names for their index and their keys, but other documents.
func TestShardsKeepDatabasesAndTenantsApart(t *testing.T) {
	t.Parallel()
	c := startShards(t, nil)
	c.nodes[0].line("CLUSTER TENANT ADD wide SHARDED PASSWORD password-of-the-sharded-tenant")
	c.nodes[0].line("CLUSTER TENANT ADD narrow PASSWORD password-of-the-pinned-tenant")
	owner := c.firstOwner(slots.OfDatabase(1))
	replica := c.addReplica(owner)
	sharded, pinned := c.proxy(), c.proxy()
	pinned.line("SELECT 1")
	wide, narrow := c.connect(replica.proxyAddr, "password-of-the-sharded-tenant"), c.connect(replica.proxyAddr, "password-of-the-pinned-tenant")
	clients, models := []*node{sharded, pinned, wide, narrow}, map[*node]*searchmodel.Model{}
	for i, n := range clients {
		models[n] = searchmodel.New("first", 40, uint64(i))
		sendTogether(n, models[n].Fill()...)
		if n != sharded {
			require.True(t, n.try(countAll...).IsError(), "it sees the index of another database")
			sendTogether(n, searchmodel.Create(), countAll)
		}
	}
	play := func() {
		for _, n := range clients {
			askModel(n, models[n], models[n].Query(), models[n].Write()...)
		}
	}
	playWithTransactions := func() {
		for range 8 {
			play()
			askModelInTransaction(pinned, models[pinned])
			askModelInTransaction(narrow, models[narrow])
		}
	}
	playWithTransactions()
	replica.line("CLUSTER FAILOVER")
	poll.Until(t, func() bool {
		play()
		return owner.info("replication", "role") == "slave"
	}, "the failover")
	playWithTransactions()

	wide.do("MULTI")
	require.Contains(t, wide.try(countAll...).Str, "not allowed in a transaction")
	wide.do("DISCARD")
	require.Contains(t, sendTogether(replica.node, []string{"MULTI"}, countAll, []string{"EXEC"})[2].Elems[0].Str, "needs other nodes")

	cursor := wide.line("FT.AGGREGATE model * LOAD 1 @title WITHCURSOR COUNT 1").Elems[1].Str
	for _, other := range []*node{sharded, narrow} {
		require.True(t, other.try("FT.CURSOR", "READ", "model", cursor).IsError())
	}
	for len(clients) > 1 {
		last := clients[len(clients)-1]
		last.line("FT.DROPINDEX model DD")
		require.Equal(t, "0", last.do("DBSIZE").Str)
		clients = clients[:len(clients)-1]
		play()
	}
}

func TestDialect3AcrossShards(t *testing.T) {
	t.Parallel()
	expectReplies(startShards(t, func() []string { return nil }).proxy(), dialect3Replies)
}
