package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// startPiloted adds a node with the autopilot, whose seed is the first node. Node i is named n-i.
func (g *votingNodes) startPiloted(directives ...string) *votingNodes {
	base := []string{"--cluster-autopilot", "yes", "--cluster-shards", "1", "--cluster-replicas", "2", "--cluster-announce-human-nodename", fmt.Sprint("n-", len(g.nodes))}
	if len(g.nodes) > 0 {
		base = append(base, "--cluster-seeds", g.nodes[0].Addr)
	}
	return g.start(1, append(base, directives...)...)
}

func (g *votingNodes) awaitAutopilot(state string, nodes ...*testserver.Server) {
	g.t.Helper()
	for _, n := range nodes {
		poll.Until(g.t, func() bool {
			v, _ := n.Do("CLUSTER", "AUTOPILOT")
			return client.FieldOf(v, "state") == state
		})
	}
}

func decoded[T any](t *testing.T, text string) (result T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &result))
	return result
}

func TestAutopilotSubcommandsWithoutIt(t *testing.T) {
	m := newMockCluster(t)
	require.Equal(t, "off", decoded[topology.Autopilot](t, run(t, "autopilot", "status", m.addrs[0], "--json").out).State)
	for line, want := range map[string]ran{
		"scale $ --shards 2":                      {status: exitProblems, err: "the autopilot is off"},
		"autopilot pause $":                       {status: exitProblems, err: "the autopilot is off"},
		"autopilot stop $":                        {status: exitUsage, err: "usage:"},
		"scale $ --shards 0":                      {status: exitUsage, err: "at least 1"},
		"scale $ --balance keys":                  {status: exitUsage, err: "slots, memory or load"},
		"scale $ --no-wait --wait-only-to-shrink": {status: exitUsage, err: "mutually exclusive"},
		"restart $":                               {status: exitUsage, err: "needs --exec"},
		"restart $ --exec true":                   {status: exitUsage, err: "must name the node"},
	} {
		got := run(t, strings.Fields(strings.Replace(line, "$", m.addrs[0], 1))...)
		require.Equal(t, want.status, got.status, line)
		require.Contains(t, got.err, want.err, line)
	}
}
