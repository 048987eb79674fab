package cli

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// votingNodes is a group of nodes with cluster-voters 3, for command lines in which $0 is the address of the first.
type votingNodes struct {
	t     *testing.T
	nodes []*testserver.Server
}

// steadyTimeout is for clusters in which no node has to be detected as failed. Their leases survive a busy machine.
var steadyTimeout = []string{"--cluster-node-timeout", "15000"}

// startSteady is start with steadyTimeout.
func (g *votingNodes) startSteady(count int, directives ...string) *votingNodes {
	return g.start(count, slices.Concat(steadyTimeout, directives)...)
}

// start adds nodes.
func (g *votingNodes) start(count int, directives ...string) *votingNodes {
	directives = append([]string{"--cluster-voters", "3", "--repl-diskless-sync-delay", "0"}, directives...)
	g.nodes = append(g.nodes, testserver.StartNodes(g.t, ourBinary(g.t), count, directives...)...)
	return g
}

func (g *votingNodes) words(line string) []string {
	for i, n := range g.nodes {
		line = strings.ReplaceAll(line, "$"+strconv.Itoa(i), n.Addr)
	}
	return strings.Fields(line)
}

// must runs a command line that has to succeed, and returns its output.
func (g *votingNodes) must(line string) string {
	g.t.Helper()
	got := run(g.t, append([]string{"--yes"}, g.words(line)...)...)
	require.Zero(g.t, got.status, "%s: %v", line, got)
	return got.out
}

func (g *votingNodes) refused(line, reason string) {
	g.t.Helper()
	got := run(g.t, append([]string{"--yes"}, g.words(line)...)...)
	require.Equal(g.t, exitProblems, got.status, "%s: %v", line, got)
	require.Contains(g.t, got.err, reason, line)
}

func (g *votingNodes) voters(line string) (result votersResult) {
	g.t.Helper()
	require.NoError(g.t, json.Unmarshal([]byte(g.must("voters --json "+line)), &result))
	return result
}

// awaitWrite waits until one of the nodes accepts a write, and returns it.
func awaitWrite(t *testing.T, nodes ...*testserver.Server) (primary *testserver.Server) {
	t.Helper()
	poll.Until(t, func() bool {
		for _, primary = range nodes {
			if v, _ := primary.Do("SET", "probe", "1"); v.Str == "OK" {
				return true
			}
		}
		return false
	})
	return primary
}

func indexOfAddress(result votersResult, addr string) int {
	return slices.IndexFunc(result.Nodes, func(r topology.NodeReport) bool { return r.Address == addr })
}

func TestCreateExplainsVoters(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(2, "--cluster-voters", "0").startSteady(1).startSteady(1, "--cluster-voters", "5")
	g.refused("create --replicas 1 $0 $1", "start at least 3 clusternode nodes with cluster-voters 3")
	g.refused("create $0 $2 $3", "cluster-voters is 3 on "+g.nodes[2].Addr+", but 5")
	g.must("create --replicas 2 $0 $1 $2") // One node's directive is enough.
	require.Equal(t, "on", g.voters("$0").State)
}

func TestVotersUsage(t *testing.T) {
	for line, want := range map[string]string{
		"set": "usage:", "remove": "usage:", "force now": "usage:", "add a": "usage:", "set 4": "must be 0, 3 or 5", "set x": "must be 0, 3 or 5",
	} {
		got := run(t, strings.Fields("voters 127.0.0.1:1 "+line)...)
		require.Equal(t, exitUsage, got.status, line)
		require.Contains(t, got.err, want, line)
	}
}

func TestVotersOfServersWithoutThem(t *testing.T) {
	m := newMockCluster(t)
	require.Contains(t, run(t, "voters", m.addrs[0]).out, "The primaries with slots vote: 2 of 2")
	require.Contains(t, run(t, "voters", m.addrs[0], "set", "3", "--yes").err, "does not support fixed voters")
}
