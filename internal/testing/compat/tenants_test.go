//go:build release

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	adminclient "clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestTenantsNeedTheUpgradeOfEveryNode(t *testing.T) {
	t.Parallel()
	args := []string{"--cluster-voters", "3", "--cluster-secret", strings.Repeat("s", 32), "--appendonly", "yes"}
	released := testserver.StartNodes(t, thirdRelease.binary(t), 2, args...)
	old, outsider := released[0], released[1]
	nodes := append(testserver.StartNodes(t, current(t), 2, args...), old)
	first, oldID := nodes[0], nodeID(t, old)
	require.NoError(t, testserver.Form(testserver.Shards(1), old, first, nodes[1]))
	for _, n := range nodes {
		poll.Equal(t, "on", func() string { return info(t, n, "cluster_voters_state") }, "the voters")
	}
	requireError(t, first, "Upgrade these first: "+oldID, "CLUSTER", "TENANT", "ADD", "a")

	require.NoError(t, old.Stop(deadline))
	require.NoError(t, old.RestartAs(current(t)))
	require.NoError(t, testserver.AwaitCluster(nodes, 3))
	awaitReply := func(s *testserver.Server, args ...string) {
		poll.Until(t, func() bool {
			_, err := s.Do(args...)
			return err == nil
		}, strings.Join(args, " "))
	}
	awaitReply(first, "CLUSTER", "CONFIG", "SET", "hz", "11") // the voters have a leader again
	awaitReply(old, "SET", "ordinary", "v")

	// The helpers do not log in, so the password lasts only for the ADD.
	conns := []client{dial(t, nodes[0]), dial(t, nodes[1]), dial(t, old)}
	for _, c := range conns {
		c.do("CONFIG", "SET", "requirepass", "admin")
	}
	number := adminclient.FieldOf(conns[2].do("CLUSTER", "TENANT", "ADD", "a"), "number")
	for _, c := range conns {
		c.do("ACL", "SETUSER", "default", "nopass")
	}
	conns[2].do("SELECT", number)
	conns[2].do("SET", "k", "v")
	conf := func(s *testserver.Server) string { return readFile(t, filepath.Join(s.Dir, "nodes.conf")) }
	awaitFormat := func(format string) {
		poll.Until(t, func() bool {
			return !slices.ContainsFunc(nodes, func(s *testserver.Server) bool { return !strings.Contains(conf(s), " node-format "+format) })
		}, "format "+format)
	}
	awaitFormat("4")

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), []byte(conf(old)), 0o600))
	early, err := testserver.Launch(thirdRelease.binary(t), testserver.Options{Dir: dir, Args: []string{"--cluster-enabled", "yes"}})
	if err == nil {
		early.Kill()
	}
	require.ErrorContains(t, err, "format version 4")
	for _, n := range nodes {
		poll.Until(t, func() bool {
			return info(t, n, "cluster_shared_tenants") == "1" && info(t, n, "cluster_shared_state") == "current"
		}, "the tenant")
	}
	out, _ := exec.Command(current(t).Path, "cluster", "add-node", outsider.Addr, first.Addr).CombinedOutput()
	require.Contains(t, string(out), "the cluster has tenants")
	require.NoError(t, testserver.Meet(outsider, first))
	poll.Contains(t, "this cluster has tenants", func() string { return first.Log() }, "the refusal")
	require.NotContains(t, do(t, first, "CLUSTER", "NODES").Str, nodeID(t, outsider))
	outsider.Kill()

	// The rollback of docs/operate/upgrading.md.
	admin(t, current(t), "tenant", first.Addr, "remove", "a", "--yes")
	awaitReply(first, "CLUSTER", "TENANT", "DISABLE")
	awaitFormat("2")
	do(t, old, "BGREWRITEAOF")
	awaitAOF(t, old)
	require.NoError(t, old.Stop(deadline))
	require.NoError(t, old.RestartAs(thirdRelease.binary(t)))
	require.NoError(t, testserver.AwaitCluster(nodes, 3))
	awaitReply(old, "GET", "ordinary")
	require.Equal(t, "v", do(t, old, "GET", "ordinary").Str)
}

func TestTenantFunctionsNeedTheUpgradeOfEveryNode(t *testing.T) {
	t.Parallel()
	args := []string{"--cluster-voters", "3", "--cluster-secret", strings.Repeat("s", 32)}
	old := testserver.StartNodes(t, fourthRelease.binary(t), 1, args...)[0]
	nodes := append(testserver.StartNodes(t, current(t), 2, args...), old)
	require.NoError(t, testserver.Form(testserver.Shards(1), old, nodes[0], nodes[1]))
	var conns []client
	for _, n := range nodes {
		poll.Equal(t, "on", func() string { return info(t, n, "cluster_voters_state") }, "the voters")
		conns = append(conns, dial(t, n))
	}
	for _, c := range conns {
		c.do("CONFIG", "SET", "requirepass", "admin")
	}
	conns[0].do("CLUSTER", "TENANT", "ADD", "a")
	for _, c := range conns {
		c.do("ACL", "SETUSER", "default", "nopass")
	}
	load := []string{"CLUSTER", "TENANT", "SETFUNCTIONS", "a", "#!lua name=l\nredis.register_function('f', function() end)"}
	requireError(t, nodes[0], "Upgrade, start or remove: "+nodeID(t, old), load...)
	admin(t, current(t), "compare", old.Addr, nodes[0].Addr, "--from-tenant", "a", "--tenant", "default")

	require.NoError(t, old.Stop(deadline))
	require.NoError(t, old.RestartAs(current(t)))
	poll.Until(t, func() bool {
		_, err := nodes[0].Do(load...)
		return err == nil
	}, "the library is accepted")
}
