//go:build integration

package sharedtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestMain(m *testing.M) { testrun.Main(testserver.RaceDetection{Tests: m}, 4) }

// sharable are the directives that sharing needs.
const sharable = "--cluster-voters 3 --cluster-secret 0123456789abcdef0123456789abcdef "

type node struct {
	*testserver.Server
	t  *testing.T
	id string
}

// start starts a node that knows no other. directives are words of its command line.
func start(t *testing.T, directives string) *node {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	args := append([]string{"--repl-diskless-sync-delay", "0"}, strings.Fields(directives)...)
	n := &node{Server: testserver.StartNodes(t, bin, 1, args...)[0], t: t}
	n.id = n.do("CLUSTER MYID").Str
	return n
}

// form starts a node with sharable and each list of directives, and waits until three of them vote. The first owns all
// slots, and the others are primaries without slots.
func form(t *testing.T, directives ...string) (nodes []*node) {
	for _, d := range directives {
		nodes = append(nodes, start(t, sharable+d))
	}
	require.NoError(t, testserver.Form(testserver.Shards(1), nodes...))
	poll.Until(t, func() bool {
		return !slices.ContainsFunc(nodes, func(n *node) bool {
			return n.info("cluster_voters_state") != "on" || n.info("cluster_voters_reachable") != "3"
		})
	}, "three voters")
	return nodes
}

func (n *node) meet(other *node) { require.NoError(n.t, testserver.Meet(n, other)) }

// replicate makes a member the replica of another.
func (n *node) replicate(primary *node) {
	poll.Equal(n.t, "OK", func() string { return n.reply("CLUSTER REPLICATE " + primary.id) }, "the replica to know its primary")
	poll.Equal(n.t, "up", func() string { return n.info("master_link_status") }, "the replication link")
}

// restart kills the node, if it runs, and starts it again.
func (n *node) restart() {
	n.t.Helper()
	n.Crash()
	require.NoError(n.t, n.Restart())
}

// awaitCurrent waits until the nodes have applied the same, confirmed version.
func awaitCurrent(t *testing.T, nodes ...*node) {
	t.Helper()
	poll.Until(t, func() bool {
		version := nodes[0].status("version")
		return !slices.ContainsFunc(nodes, func(n *node) bool { return n.status("state") != "current" || n.status("applied-version") != version })
	}, "the nodes to apply the shared state")
}

// do runs a command that must succeed. Its arguments are the words of command, and then more.
func (n *node) do(command string, more ...string) testserver.Value {
	n.t.Helper()
	v, err := n.Do(append(strings.Fields(command), more...)...)
	require.NoError(n.t, err, command)
	return v
}

// reply is the text of a reply, which may be an error reply.
func (n *node) reply(command string, more ...string) string {
	v, _ := n.Do(append(strings.Fields(command), more...)...) // empty if the node is down
	return v.Str
}

// session opens a connection. The result runs a command on it, and returns the text of the reply.
func (n *node) session() func(command string, more ...string) string {
	c, err := n.Dial()
	require.NoError(n.t, err)
	n.t.Cleanup(func() { c.Close() })
	return func(command string, more ...string) string {
		v, _ := c.Do(append(strings.Fields(command), more...)...) // empty if the connection was closed
		return v.Str
	}
}

func (n *node) info(field string) string {
	return client.InfoField(n.do("INFO default health").Str, field)
}

// status is a field of CLUSTER SHARED STATUS.
func (n *node) status(field string) string {
	return client.FieldOf(n.do("CLUSTER SHARED STATUS"), field)
}

// problems are those of CLUSTER SHARED STATUS, one per line.
func (n *node) problems() string {
	fields := n.do("CLUSTER SHARED STATUS").Elems
	return strings.Join(client.ElementTexts(fields[len(fields)-1]), "\n")
}

// setting is the value that CONFIG GET shows.
func (n *node) setting(name string) string { return client.FieldOf(n.do("CONFIG GET "+name), name) }
