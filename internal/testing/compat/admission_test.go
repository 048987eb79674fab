//go:build release

package compat

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// guardedCluster has no cluster-secret. Its nodes need a password, and no two have the same.
type guardedCluster struct {
	t     *testing.T
	nodes []*testserver.Server
}

func passwordOf(s *testserver.Server) string { return "password-" + strconv.Itoa(s.Port) }

// do logs in, and returns the reply also if it is an error.
func (g guardedCluster) do(s *testserver.Server, args ...string) string {
	conn, err := testserver.Dial(s.Addr)
	require.NoError(g.t, err)
	defer conn.Close()
	_, err = conn.Do("AUTH", "default", passwordOf(s))
	require.NoError(g.t, err)
	v, err := conn.Do(args...)
	require.NoError(g.t, err)
	return v.Str
}

// restart gives the node its password, and waits until the cluster serves the key again.
func (g guardedCluster) restart(s *testserver.Server, bin testserver.Binary) {
	g.t.Logf("restart %s as %s", s.Addr, bin.Name)
	require.NoError(g.t, s.Stop(deadline))
	require.NoError(g.t, s.RestartAs(bin, "--requirepass", passwordOf(s)))
	for _, n := range g.nodes {
		poll.Until(g.t, func() bool {
			view := g.do(n, "CLUSTER", "NODES")
			return strings.Count(view, " connected") == len(g.nodes) && !strings.Contains(view, "fail")
		}, "the links of "+n.Addr)
		require.NotContains(g.t, n.Log(), "Cluster bus: refused")
	}
	for i, tag := range []string{"{b}", "{c}", "{a}"} {
		poll.Equal(g.t, "kept", func() string { return g.do(g.nodes[i], "GET", tag) }, "the key")
	}
}

// Members stay members through an upgrade, a rollback and a change of the passwords.
func TestMembersWithPasswordsAcrossReleases(t *testing.T) {
	t.Parallel()
	oldBin, newBin := lastRelease.binary(t), current(t)
	g := guardedCluster{t, testserver.StartCluster(t, oldBin, 3, "--appendonly", "yes", "--cluster-node-timeout", "4000")}
	for i, tag := range []string{"{b}", "{c}", "{a}"} {
		do(t, g.nodes[i], "SET", tag, "kept")
		awaitAOF(t, g.nodes[i])
	}
	for _, bin := range []testserver.Binary{newBin, oldBin, newBin} {
		for _, s := range g.nodes {
			g.restart(s, bin)
		}
	}

	outsider := testserver.StartNodes(t, oldBin, 1)[0]
	do(t, outsider, "CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(g.nodes[0].Port))
	poll.Contains(t, "cluster-secret", g.nodes[0].Log, "the refusal")
	require.NotContains(t, g.do(g.nodes[0], "CLUSTER", "NODES"), nodeID(t, outsider))
}

func TestReleaseBeforeTheLastIsRefused(t *testing.T) {
	t.Parallel()
	const advice = "Upgrade all nodes to 0.6.0 first"
	oldBin, newBin := refusedRelease.binary(t), current(t)
	nodes := testserver.StartCluster(t, oldBin, 3, "--appendonly", "yes", "--cluster-node-timeout", "1000")
	do(t, nodes[0], "SET", "{b}", "kept")
	awaitAOF(t, nodes[0])
	upgrade := func(s *testserver.Server) {
		require.NoError(t, s.Stop(deadline))
		require.NoError(t, s.RestartAs(newBin))
	}
	failure := func(args ...string) string {
		out, err := exec.Command(newBin.Path, append([]string{"cluster"}, args...)...).CombinedOutput()
		require.Error(t, err, "%s", out)
		return strings.Join(strings.Fields(string(out)), " ")
	}

	joiner := testserver.StartNodes(t, newBin, 1)[0]
	require.Contains(t, failure("add-node", joiner.Addr, nodes[0].Addr), advice)

	upgrade(nodes[0])
	poll.Contains(t, advice, nodes[0].Log, "the refusal of a member")
	poll.Contains(t, "master,fail ", func() string { return do(t, nodes[1], "CLUSTER", "NODES").Str }, "its failure")
	require.Contains(t, failure("check", nodes[1].Addr), advice)

	upgrade(nodes[1])
	upgrade(nodes[2])
	require.NoError(t, testserver.AwaitCluster(nodes, 3))
	require.Equal(t, "kept", do(t, nodes[0], "GET", "{b}").Str)

	old := testserver.StartNodes(t, oldBin, 1)[0]
	do(t, old, "CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(nodes[2].Port))
	poll.Contains(t, "is too old", nodes[2].Log, "the refusal of a new node")
	require.NotContains(t, do(t, nodes[2], "CLUSTER", "NODES").Str, nodeID(t, old))
}
