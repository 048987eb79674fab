//go:build integration

package searchtest_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

func startOrderShards(t *testing.T) *shards {
	c := startShards(t, func() []string { return []string{exportLimit} })
	c.nodes[0].line(createOrder)
	writeOrders(c.proxy())
	for _, n := range c.nodes {
		poll.Until(t, func() bool { return !n.try("FT.SEARCH", "orders", "*", "LIMIT", "0", "0").IsError() }, "the index")
	}
	return c
}

func TestCursorsExportAllShards(t *testing.T) {
	t.Parallel()
	c, unlimited := startOrderShards(t), startOrders(t)
	requireSameExports(t, unlimited, c.proxy(), c.nodes[1].node, c.nodes[2].node)

	c.nodes[0].line("CLUSTER TENANT ADD wide SHARDED PASSWORD password-of-the-sharded-tenant")
	c.nodes[0].line("CLUSTER TENANT ADD narrow PASSWORD password-of-the-pinned-tenant")
	for _, password := range []string{"password-of-the-sharded-tenant", "password-of-the-pinned-tenant"} {
		var clients []*node
		for _, n := range c.nodes {
			clients = append(clients, c.connect(n.proxyAddr, password))
		}
		clients[0].line(createOrder)
		writeOrders(clients[0])
		for _, n := range clients {
			poll.Until(t, func() bool { return !n.try("FT.SEARCH", "orders", "*", "LIMIT", "0", "0").IsError() }, "the index")
		}
		first := clients[0].line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 50")
		requireEachOrderOnce(t, export(first, func(read int) *node { return clients[read%3] }))
	}
}

func TestCursorsSurviveAReshardAndAFailover(t *testing.T) {
	t.Parallel()
	c := startOrderShards(t)
	target, replica := c.add(), c.addReplica(c.nodes[1])
	poll.Until(t, func() bool {
		return !replica.try("FT.INFO", "orders").IsError() && !target.try("FT.INFO", "orders").IsError()
	}, "the index")
	var steps []func()
	for order := range 6 {
		slot := slots.Of([]byte(orderKey(order)))
		source, number := c.firstOwner(slot), strconv.Itoa(int(slot))
		migrate := func() {
			for _, key := range source.line("CLUSTER GETKEYSINSLOT", number, "6").Elems {
				source.do("MIGRATE", "127.0.0.1", target.Port, key.Str, "0", "60000", "AUTH", shardsPassword)
			}
		}
		steps = append(steps, func() {
			target.line("CLUSTER SETSLOT", number, "IMPORTING", source.id)
			source.line("CLUSTER SETSLOT", number, "MIGRATING", target.id)
			migrate()
		}, migrate, func() {
			target.line("CLUSTER SETSLOT", number, "NODE", target.id)
			source.line("CLUSTER SETSLOT", number, "NODE", target.id)
		})
	}
	steps = append(steps, func() { replica.line("CLUSTER FAILOVER") }, func() {
		poll.Equal(t, "slave", func() string { return c.nodes[1].info("replication", "role") }, "the failover")
	}, c.nodes[1].stop)

	owner := c.nodes[0].node
	sorted := owner.line("FT.AGGREGATE orders * LOAD * SORTBY 1 @total MAX 5000 WITHCURSOR COUNT 20")
	rows := sorted.Elems[0].Elems[1:]
	requireEachOrderOnce(t, export(owner.line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 20"), func(read int) *node {
		if read < len(steps) {
			steps[read]()
			sorted = owner.line("FT.CURSOR READ orders", sorted.Elems[1].Str)
			rows = append(rows, sorted.Elems[0].Elems[1:]...)
		}
		return c.nodes[2*(read%2)].node
	}))
	require.NotEqual(t, "0", sorted.Elems[1].Str)
	rest := export(owner.line("FT.CURSOR READ orders", sorted.Elems[1].Str), func(int) *node { return target.node })
	requireEachOrderOnce(t, append(rows, rest...))
}

func TestSmallCursorsOnSeveralShards(t *testing.T) {
	t.Parallel()
	c := startShards(t, func() []string { return nil })
	owner, other, proxy := c.nodes[0].node, c.nodes[1].node, c.proxy()
	owner.line("FT.CREATE items SCHEMA v TAG")
	for i := range 8 {
		proxy.line("HSET item:" + strconv.Itoa(i) + " v " + strconv.Itoa(i))
	}
	for _, n := range c.nodes {
		poll.Until(t, func() bool { return !n.try("FT.SEARCH", "items", "*").IsError() }, "the index")
	}
	id := owner.line("FT.AGGREGATE items * LOAD 1 v WITHCURSOR COUNT 1").Elems[1].Str
	for _, i := range []int{1, 3, 4, 6} {
		proxy.line("DEL item:" + strconv.Itoa(i))
	}
	// A transaction cannot ask the other shards.
	inTransaction := sendTogether(owner, []string{"MULTI"}, []string{"FT.CURSOR", "READ", "items", id}, []string{"EXEC"})[2]
	require.Equal(t, "[[8 [v 1]] "+id+"]", outline(inTransaction.Elems[0]))
	require.Equal(t, "[[8 [v 2] [v 5] [v 7]] 0]", outline(other.line("FT.CURSOR READ items "+id+" COUNT 9")))
}
