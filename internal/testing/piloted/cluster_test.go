//go:build integration

package piloted

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

func TestMain(m *testing.M) { testrun.Main(testserver.RaceDetection{Tests: m}, 6) }

type node struct {
	*testserver.Server
	t        *testing.T
	httpPort int
}

func freePort(t *testing.T) int {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	return port
}

func launch(t *testing.T, port int, args ...string) *node {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	n := &node{t: t, httpPort: freePort(t)}
	args = append([]string{"--metrics-port", strconv.Itoa(n.httpPort), "--repl-diskless-sync-delay", "0"}, args...)
	n.Server = testserver.Start(t, bin, testserver.Options{Port: port, Dir: t.TempDir(), Args: args})
	return n
}

// group is nodes with the same directives. The first three are the seeds, and their names are node-0, node-1 and so on.
type group struct {
	t     *testing.T
	ports []int
	args  []string
	nodes []*node
}

// forMigrations is for tests that move many slots. A migration fails if the voters need half a node timeout to confirm it,
// and the race detector makes each change of the slot table much slower.
const forMigrations = "--cluster-node-timeout 5000 "

func newGroup(t *testing.T, directives string) *group {
	g := &group{t: t, ports: []int{freePort(t), freePort(t), freePort(t)}}
	seeds := fmt.Sprintf("127.0.0.1:%d 127.0.0.1:%d 127.0.0.1:%d", g.ports[0], g.ports[1], g.ports[2])
	g.args = append(strings.Fields("--cluster-enabled yes --cluster-autopilot yes --cluster-node-timeout 1000 "+directives), "--cluster-seeds", seeds)
	return g
}

func (g *group) add(count int) *group {
	for range count {
		i := len(g.nodes)
		if i == len(g.ports) {
			g.ports = append(g.ports, freePort(g.t))
		}
		g.nodes = append(g.nodes, launch(g.t, g.ports[i], slices.Concat(g.args, []string{"--cluster-announce-human-nodename", "node-" + strconv.Itoa(i)})...))
	}
	return g
}

// settle waits until the nodes are ready, know just each other, and have nothing left to do for so many shards.
func settle(t *testing.T, shards int, nodes ...*node) {
	t.Helper()
	poll.Equal(t, "", func() string {
		for _, n := range nodes {
			members := testserver.CheckMembers(n.reply("CLUSTER NODES"), len(nodes))
			got := fmt.Sprintln(n.status("state"), n.status("shards"), client.InfoField(n.reply("CLUSTER INFO"), "cluster_state"), n.probe("/readyz"))
			if members != nil || got != fmt.Sprintln("idle", shards, "ok", "200 ok") {
				return n.Addr + ": " + got + n.status("step") + n.status("waits-for") + n.status("paused") + "\n" + n.reply("CLUSTER NODES")
			}
		}
		return ""
	}, "the cluster to settle")
}

func (n *node) do(command string) testserver.Value {
	n.t.Helper()
	v, err := n.Do(strings.Fields(command)...)
	require.NoError(n.t, err, command)
	return v
}

// reply is the text of a reply, which may be an error reply.
func (n *node) reply(command string) string {
	v, _ := n.Do(strings.Fields(command)...) // empty if the node is down
	return v.Str
}

func (n *node) id() string               { return n.do("CLUSTER MYID").Str }
func (n *node) info(field string) string { return client.InfoField(n.do("INFO").Str, field) }

func (n *node) status(field string) string {
	v, _ := n.Do("CLUSTER", "AUTOPILOT") // has no fields while the node loads
	return client.FieldOf(v, field)
}

// probe returns the status code and the body.
func (n *node) probe(path string) string {
	r, err := http.Get("http://127.0.0.1:" + strconv.Itoa(n.httpPort) + path)
	if err != nil {
		return err.Error()
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	require.NoError(n.t, err)
	return strconv.Itoa(r.StatusCode) + " " + strings.TrimSpace(string(body))
}

// route sends a command, and follows redirections. It waits while the shard is not serving.
func (n *node) route(args ...string) (v resp.Value) {
	n.t.Helper()
	addr := n.Addr
	poll.Equal(n.t, "", func() string {
		var err error
		if v, err = testserver.Do(addr, args...); err == nil {
			return ""
		}
		if addr = n.Addr; strings.HasPrefix(v.Str, "MOVED ") {
			addr = strings.Fields(v.Str)[2]
		}
		return err.Error()
	}, args[0])
	return v
}

const (
	keys     = 40
	expireAt = 4_000_000_000
)

func (n *node) fill() {
	for i := range keys {
		n.route("SET", "key:"+strconv.Itoa(i), strconv.Itoa(i), "EXAT", strconv.Itoa(expireAt+i))
	}
}

func (n *node) verify() {
	n.t.Helper()
	for i := range keys {
		key := "key:" + strconv.Itoa(i)
		require.Equal(n.t, strconv.Itoa(i), n.route("GET", key).Str)
		require.Equal(n.t, strconv.Itoa(expireAt+i), n.route("EXPIRETIME", key).Str)
	}
}

func (g *group) withRole(role string) *node {
	return g.nodes[slices.IndexFunc(g.nodes, func(n *node) bool { return n.info("role") == role && n.info("db0") != "" })]
}

func (g *group) without(n *node) []*node {
	return slices.DeleteFunc(slices.Clone(g.nodes), func(o *node) bool { return o == n })
}
