package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func ourBinary(t *testing.T) testserver.Binary {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return bin
}

func mustDo(t *testing.T, n *testserver.Server, command ...string) testserver.Value {
	t.Helper()
	reply, err := n.Do(command...)
	require.NoError(t, err)
	return reply
}

func createFrom(t *testing.T, nodes []*testserver.Server, replicas int) {
	args := []string{"create", "--yes", "--replicas", strconv.Itoa(replicas)}
	for _, n := range nodes {
		args = append(args, n.Addr)
	}
	got := run(t, args...)
	require.Zero(t, got.status, got.err)
}

// awaitCheck runs check until its result meets a condition.
func awaitCheck(t *testing.T, addr string, ok func(checkResult) bool) (result checkResult) {
	t.Helper()
	poll.Passes(t, func(attempt *poll.Attempt) {
		got := run(t, "check", "--json", addr)
		result = checkResult{}
		require.NoError(t, json.Unmarshal([]byte(got.out), &result))
		require.True(attempt, ok(result), got.out)
	})
	return result
}

func kindsOf(found []topology.Problem) (kinds []health.Kind) {
	for _, p := range found {
		kinds = append(kinds, p.Kind)
	}
	return kinds
}

func TestAdviceFromAnEmptyNodeToANewShard(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := testserver.StartNodes(t, ourBinary(t), 4, "--cluster-node-timeout", "60000", "--cluster-allow-replica-migration", "no")
	got := run(t, "check", nodes[0].Addr)
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.out, "cluster create "+nodes[0].Addr)
	require.NotContains(t, got.out, "cluster fix")

	mustDo(t, nodes[0], "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	result := awaitCheck(t, nodes[0].Addr, func(r checkResult) bool { return len(r.Problems) == 0 })
	require.Equal(t, []health.Kind{health.NoReplica}, kindsOf(result.Warnings))

	require.Zero(t, run(t, "add-node", nodes[1].Addr, nodes[0].Addr).status)
	for i, primary := range nodes[:2] { // first the shard that has data to lose
		require.Contains(t, run(t, "add-node", nodes[2+i].Addr, nodes[0].Addr, "--replica").out, "replica of "+primary.Addr)
	}
}

// A primary waits for the voters at each change of its in-sync set, and a new primary for its replicas.
func TestCheckReportsAWaitingPrimaryOnlyIfItLasts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, kind := range []health.Kind{health.Durability, health.TooFewReplicas} {
		for _, lasts := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " ", lasts), func(t *testing.T) {
				t.Parallel()
				m, looks := newMockCluster(t), 0
				m.intercept(func(command string) string {
					if command != "INFO health" {
						return ""
					}
					looks++
					if looks > 1 && !lasts {
						return ""
					}
					return bulk("# Health\r\nhealth_status:problem\r\nproblem_" + strings.ReplaceAll(string(kind), "-", "_") + ":waits\r\n")
				})
				var result checkResult
				require.NoError(t, json.Unmarshal([]byte(run(t, "check", "--json", m.addrs[0]).out), &result))
				require.Equal(t, lasts, slices.Contains(kindsOf(result.Problems), kind), result.Problems)
			})
		}
	}
}

func TestOrphansGoToPrimariesWithSlots(t *testing.T) {
	m := newMockCluster(t)
	c, err := client.Dial(t.Context(), m.addrs[0], client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	primary, first, second := member(t, "a", "0-16383"), member(t, "b", ""), member(t, "c", "")
	v := agree(primary, first, second)
	first.Conn, second.Conn = c, c
	require.NoError(t, v.Adopt([]*topology.Node{first, second}))
	require.Equal(t, []string{primary.ID, primary.ID}, []string{first.Primary, second.Primary})
}
