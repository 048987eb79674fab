package server

import (
	"bufio"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const adminPassword = "admin-password"

// tenantCluster is a cluster that can have tenants. The password of each tenant is its name followed by "-password".
type tenantCluster struct {
	t     *testing.T
	nodes []*testNode
}

// startTenantCluster starts three primaries with proxy ports. The first shards of them divide the slots evenly.
func startTenantCluster(t *testing.T, shards int, directives ...string) *tenantCluster {
	return startTenantClusterWith(t, func(d ...string) *testNode { return startNode(t, false, d...) }, shards, directives...)
}

// startTenantClusterWith is startTenantCluster for onBothPaths.
func startTenantClusterWith(t *testing.T, start func(...string) *testNode, shards int, directives ...string) *tenantCluster {
	tc := &tenantCluster{t: t}
	for range 3 {
		n := startWithProxy(t, start, append([]string{"--cluster-databases", "1", "--cluster-pinned-from", "0", "--requirepass", adminPassword,
			"--masterauth", adminPassword, "--cluster-secret", "the-secret-of-a-cluster-with-tenants"}, directives...)...)
		tc.nodes = append(tc.nodes, n)
	}
	form(t, testserver.Shards(shards), tc.nodes...)
	poll.Equal(t, "+OK", func() string { return tc.do(0, "CLUSTER", "VOTERS", "SET", "3") }, "the voters")
	tc.await("all nodes serve", func(n *testNode) bool { return n.s.bus.node.View().Voters().State == "on" })
	return tc
}

// await waits until all nodes serve and meet a condition.
func (tc *tenantCluster) await(what string, met func(*testNode) bool) {
	for _, n := range tc.nodes {
		poll.Until(tc.t, func() bool {
			hasSlots := len(n.s.bus.node.View().ShardSlots()) > 0 && !n.s.bus.node.View().IsReplica()
			return met(n) && !n.s.table.Load().Down() && (!hasSlots || n.serves())
		}, what)
	}
}

// admin connects to a node's own socket as the default user.
func (tc *tenantCluster) admin(node int) *testClient {
	c := tc.nodes[node].dialOwn()
	require.Equal(tc.t, "+OK", c.do("AUTH", adminPassword))
	return c
}

// do runs one command as the default user.
func (tc *tenantCluster) do(node int, args ...string) string {
	c := tc.admin(node)
	defer c.nc.Close()
	return c.do(args...)
}

// change runs CLUSTER TENANT, and waits until all nodes have applied the result.
func (tc *tenantCluster) change(args ...string) string {
	reply := tc.do(0, append([]string{"CLUSTER", "TENANT"}, args...)...)
	require.NotEqual(tc.t, byte('-'), reply[0], reply)
	version := tc.nodes[0].s.shared.Status().Applied
	tc.await("the change is applied", func(n *testNode) bool { return n.s.shared.Status().Applied >= version && n.s.env.Tenants.Confirmed() })
	return reply
}

// add adds a tenant with the options of CLUSTER TENANT ADD.
func (tc *tenantCluster) add(name string, options ...string) slots.Tenant {
	tc.change(append([]string{"ADD", name, "PASSWORD", name + "-password"}, options...)...)
	return tc.nodes[0].s.env.Tenants.WithPassword(name + "-password").Definition().Number
}

// dial connects to a node's proxy port without logging in.
func (tc *tenantCluster) dial(node int) *testClient {
	conn, err := net.Dial("tcp", tc.nodes[node].proxy)
	require.NoError(tc.t, err)
	tc.t.Cleanup(func() { conn.Close() })
	nc := &testserver.Patient{Conn: conn, Wait: time.Minute}
	return &testClient{t: tc.t, nc: nc, in: bufio.NewReader(nc)}
}

// login connects to a node's proxy port as a tenant.
func (tc *tenantCluster) login(node int, name string) *testClient {
	c := tc.dial(node)
	require.Equal(tc.t, "+OK", c.do("AUTH", name+"-password"))
	return c
}
