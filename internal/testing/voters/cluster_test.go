//go:build integration

package voters

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestMain(m *testing.M) { testrun.Main(testserver.RaceDetection{Tests: m}, 4) }

type node struct {
	*testserver.Server
	t  *testing.T
	id string
}

func binary(t *testing.T) testserver.Binary {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return bin
}

// start starts a node. directives are words of its command line.
func start(t *testing.T, directives string) *node {
	args := append([]string{"--repl-diskless-sync-delay", "0"}, strings.Fields(directives)...)
	n := &node{Server: testserver.StartNodes(t, binary(t), 1, args...)[0], t: t}
	n.id = n.do("CLUSTER MYID").Str
	return n
}

// shard starts a node for each list of directives. The first owns all slots, and the others are its replicas or witnesses.
func shard(t *testing.T, directives ...string) (nodes []*node) {
	for _, d := range directives {
		nodes = append(nodes, start(t, d))
	}
	require.NoError(t, testserver.Form(testserver.Shards(1), nodes...))
	for _, n := range nodes[1:] {
		if n.info("cluster_witness") == "0" {
			require.NoError(t, testserver.Replicate(n, nodes[0]))
		}
	}
	return nodes
}

func (n *node) join(primary *node) {
	if n.info("cluster_witness") == "0" {
		require.NoError(n.t, testserver.Replicate(n, primary))
	} else {
		require.NoError(n.t, testserver.Meet(primary, n))
	}
}

func (n *node) do(command string) testserver.Value {
	n.t.Helper()
	v, err := n.Do(strings.Fields(command)...)
	require.NoError(n.t, err)
	return v
}

// reply is the text of a reply, which may be an error reply.
func (n *node) reply(command string) string {
	v, _ := n.Do(strings.Fields(command)...) // empty if the node is down
	return v.Str
}

func (n *node) info(field string) string {
	return client.InfoField(n.do("INFO default health").Str, field)
}

// list is a list in the reply of CLUSTER VOTERS.
func (n *node) list(name string) []string {
	fields := n.do("CLUSTER VOTERS").Elems
	return client.ElementTexts(fields[slices.IndexFunc(fields, func(v testserver.Value) bool { return v.Str == name })+1])
}

// awaitVoters waits until the nodes have so many voters, all reachable, and agree on the version.
func awaitVoters(t *testing.T, nodes []*node, state string, count int) {
	t.Helper()
	poll.Until(t, func() bool {
		version := nodes[0].info("cluster_voters_version")
		return !slices.ContainsFunc(nodes, func(n *node) bool {
			v := n.do("CLUSTER VOTERS LIST")
			return client.FieldOf(v, "state") != state || client.FieldOf(v, "reachable") != strconv.Itoa(count) ||
				len(n.list("voters")) != count || client.FieldOf(v, "version") != version
		})
	}, "the state "+state+" with "+strconv.Itoa(count)+" voters")
}

// report is the result of check --json.
type report struct {
	Nodes              []topology.NodeReport
	Problems, Warnings []topology.Problem
	Voters             topology.Voters
	Critical           []health.Risk
}

func (n *node) admin(subcommand string, args ...string) (status int, output string) {
	var out bytes.Buffer
	status = cli.Run(n.t.Context(), append([]string{subcommand, n.Addr}, args...), cli.Streams{In: strings.NewReader(""), Out: &out, Err: io.Discard, Getenv: func(string) string { return "" }})
	return status, out.String()
}

func (n *node) check() (r report) {
	_, out := n.admin("check", "--json")
	require.NoError(n.t, json.Unmarshal([]byte(out), &r), out)
	return r
}

func (r report) kinds() (kinds []health.Kind) {
	for _, p := range slices.Concat(r.Problems, r.Warnings) {
		kinds = append(kinds, p.Kind)
	}
	return kinds
}
