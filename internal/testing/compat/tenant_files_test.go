package compat

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// tenantDatabase is the number by which an administrator selects a tenant's database 2.
func (c client) tenantDatabase(tenant testserver.Value) string {
	first, err := strconv.Atoi(tenantField(tenant, "number"))
	require.NoError(c.t, err)
	return strconv.Itoa(first + 2)
}

func tenantField(tenant testserver.Value, name string) string {
	return tenant.Elems[slices.Index(texts(tenant), name)+1].Str
}

// tenantState lists the tenants with their limits, keys and functions, and the results of the cluster's indexes.
func tenantState(t *testing.T, primary *testserver.Server) string {
	text := searchResults(t, primary)
	c := dial(t, primary)
	for _, tenant := range c.do("CLUSTER", "TENANT", "LIST").Elems {
		c.do("SELECT", c.tenantDatabase(tenant))
		text += tenantField(tenant, "name") + " " + tenantField(tenant, "maxmemory") + " " + render(c.do("GET", "owner")) + "\n"
		// Release 0.4.0 replies with an error, which has no elements.
		libraries, err := c.conn.Do("CLUSTER", "TENANT", "GETFUNCTIONS", tenantField(tenant, "name"))
		require.NoError(t, err)
		for _, code := range libraries.Elems {
			text += "library " + render(code) + "\n"
		}
	}
	return text
}

// withPassword gives the default user the password "admin" while f runs, because adding a tenant requires one.
func withPassword(t *testing.T, nodes []*testserver.Server, f func()) {
	for _, s := range nodes {
		c := dial(t, s)
		c.do("CONFIG", "SET", "requirepass", "admin")
		defer c.do("ACL", "SETUSER", "default", "nopass")
	}
	f()
}

// loadTenants restarts a cluster with tenants and an index, whose nodes.conf has format 4.
func loadTenants(t *testing.T, bin testserver.Binary, dir, want string) {
	primary := awaitGoal(t, startPiloted(t, bin, dir, assignPorts(t, dir, pilotedNodes), "--appendonly", "yes"), 1)[0]
	require.Equal(t, want, tenantState(t, primary))
}

// loadTenantBackup restores a backup of version 3.
func loadTenantBackup(t *testing.T, bin testserver.Binary, dir, want string) {
	nodes := startPiloted(t, bin, "", freePorts(t, 3))
	primary := awaitGoal(t, nodes, 1)[0]
	withPassword(t, nodes, func() { admin(t, bin, "restore", primary.Addr, "--from", dir, "--yes", "-a", "admin") })
	require.Equal(t, want, tenantState(t, primary))
}
