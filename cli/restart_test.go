package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// outputHook calls a function for each write.
type outputHook func(text string)

func (h outputHook) Write(p []byte) (int, error) {
	h(string(p))
	return len(p), nil
}

// restartWith runs restart with a command that prints a port, and calls act for the node with that port.
func restartWith(t *testing.T, g *votingNodes, act func(*testserver.Server), args ...string) (result restartResult, status int) {
	var out strings.Builder
	hook := outputHook(func(text string) {
		for _, n := range g.nodes {
			if text == fmt.Sprintln(n.Port) {
				act(n)
			}
		}
	})
	args = append([]string{"restart", g.nodes[0].Addr, "--yes", "--json", "--exec", "echo {port}"}, args...)
	status = Run(t.Context(), args, Streams{In: strings.NewReader(""), Out: &out, Err: hook, Getenv: func(string) string { return "" }})
	require.NoError(t, json.Unmarshal([]byte(out.String()), &result))
	return result, status
}

func TestRestart(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(3, "--appendonly", "yes", "--cluster-durability", "sync")
	g.must("create --replicas 2 $0 $1 $2")
	require.Equal(t, "OK", mustDo(t, g.nodes[0], "SET", "key", "value").Str)
	restartNode := func(n *testserver.Server) {
		if err := n.Stop(time.Minute); err != nil {
			t.Error(err)
		}
		if err := n.Restart(); err != nil {
			t.Error(err)
		}
	}

	var order []*testserver.Server
	result, status := restartWith(t, g, func(n *testserver.Server) {
		order = append(order, n)
		for _, other := range g.nodes {
			info, _ := other.Do("INFO", "replication")
			if client.InfoField(info.Str, "in_sync_member") != "1" || other == n && client.InfoField(info.Str, "role") != "slave" {
				t.Errorf("%s is restarted while %s has:\n%s", n.Addr, other.Addr, info.Str)
			}
		}
		restartNode(n)
	})
	require.Zero(t, status, result.Error)
	require.ElementsMatch(t, g.nodes, order)
	require.Same(t, g.nodes[0], order[2])
	for i, n := range result.Nodes {
		require.True(t, n.Restarted)
		require.Equal(t, i == 2, n.FailedOver)
	}
	require.Equal(t, "value", mustDo(t, awaitWrite(t, g.nodes...), "GET", "key").Str)

	result, status = restartWith(t, g, func(n *testserver.Server) {
		at := slices.IndexFunc(g.nodes, func(o *testserver.Server) bool {
			role, _ := o.Do("INFO", "replication")
			return o != n && client.InfoField(role.Str, "role") == "slave"
		})
		restartNode(g.nodes[at])
	})
	require.Equal(t, exitProblems, status)
	require.Contains(t, result.Error, "has restarted unexpectedly")
	require.Equal(t, result.Nodes[0].ID, result.StoppedAt)
}
