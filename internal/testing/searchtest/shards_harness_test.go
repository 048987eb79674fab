//go:build integration

package searchtest_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/searchmodel"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const shardsPassword = "default-password"

// shardNode is a member of shards. Its connection is logged in.
type shardNode struct {
	*node
	id, proxyAddr string
}

// shards is a cluster whose first three nodes are primaries. Database 0 is sharded, and the others are pinned.
type shards struct {
	t          *testing.T
	nodes      []*shardNode
	directives func() []string // for each node; may be nil
}

func sparePort(t *testing.T) string {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	return strconv.Itoa(port)
}

// startShards returns when all nodes have the model's index.
func startShards(t *testing.T, directives func() []string) *shards {
	c := &shards{t: t, directives: directives}
	for range 3 {
		c.start()
	}
	require.NoError(t, testserver.Form(testserver.Shards(3), c.nodes...))
	poll.Until(t, func() bool {
		reply := c.nodes[0].try(searchmodel.Create()...)
		return !reply.IsError() || strings.Contains(reply.Str, "already exists")
	}, "the voters")
	for _, n := range c.nodes {
		awaitModelIndex(n.node)
	}
	return c
}

func awaitModelIndex(n *node) {
	poll.Until(n.t, func() bool { return !n.try(countAll...).IsError() }, "the index")
}

var countAll = []string{"FT.SEARCH", searchmodel.Index, "*", "LIMIT", "0", "0"}

func (c *shards) start() *shardNode {
	bus, proxy := sparePort(c.t), sparePort(c.t)
	directives := []string{
		"cluster-enabled yes", "cluster-port " + bus, "cluster-node-timeout 15000", "cluster-voters 3", "io-threads 1",
		"cluster-secret 0123456789abcdef0123456789abcdef", "requirepass " + shardsPassword, "masterauth " + shardsPassword,
		"proxy-port " + proxy, "cluster-databases 16", "cluster-pinned-from 1", "cluster-allow-replica-migration no",
	}
	if c.directives != nil {
		directives = append(directives, c.directives()...)
	}
	n := &shardNode{node: startNode(c.t, directives...), proxyAddr: "127.0.0.1:" + proxy}
	n.do("AUTH", shardsPassword)
	n.id = n.line("CLUSTER MYID").Str
	c.nodes = append(c.nodes, n)
	return n
}

// add adds a primary without slots.
func (c *shards) add() *shardNode {
	members := c.nodes
	n := c.start()
	require.NoError(c.t, testserver.Join(members, n))
	awaitModelIndex(n.node)
	return n
}

func (c *shards) addReplica(primary *shardNode) *shardNode {
	n := c.add()
	n.line("CLUSTER REPLICATE", primary.id)
	poll.Equal(c.t, "up", func() string { return n.info("replication", "master_link_status") }, "the replica")
	return n
}

// firstOwner returns the node that had a slot at the start.
func (c *shards) firstOwner(slot slots.Slot) *shardNode { return c.nodes[(3*int(slot)+2)/slots.Count] }

// connect returns a node that stands only for a new connection.
func (c *shards) connect(addr string, login ...string) *node {
	n := &node{t: c.t, Addr: addr}
	n.conn = n.dial()
	poll.Until(c.t, func() bool { return !n.try(append([]string{"AUTH"}, login...)...).IsError() }, "the login")
	return n
}

func (c *shards) proxy() *node { return c.connect(c.nodes[0].proxyAddr, shardsPassword) }

// fill writes the documents of a new model to database 0.
func (c *shards) fill(keys int) *searchmodel.Model {
	m := searchmodel.New("first", keys, 1)
	sendTogether(c.proxy(), m.Fill()...)
	return m
}
