//go:build integration

package piloted

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// tool runs a subcommand of clusternode cluster against the node, and requires that it succeeds.
func (n *node) tool(subcommand string, args ...string) {
	n.t.Helper()
	out, err := n.tryTool(subcommand, args...)
	require.NoError(n.t, err, "%s", out)
}

func (n *node) tryTool(subcommand string, args ...string) ([]byte, error) {
	return exec.Command(n.Binary.Path, slices.Concat([]string{"cluster", subcommand, n.Addr}, args)...).CombinedOutput()
}

// advised waits for an advice, and returns the words of the pattern's group.
func (n *node) advised(pattern string) (words []string) {
	n.t.Helper()
	poll.Equal(n.t, "", func() string {
		text := n.status("waits-for")
		match := regexp.MustCompile(pattern).FindStringSubmatch(text)
		if match == nil {
			return "got " + text
		}
		words = strings.Fields(match[1])
		return ""
	}, pattern)
	return words
}

func TestAdviceRestoresOnlyTheLostShard(t *testing.T) {
	t.Parallel()
	g := newGroup(t, "--cluster-shards 3 --cluster-replicas 0").add(3)
	settle(t, 3, g.nodes...)
	first, backup := g.nodes[0], filepath.Join(t.TempDir(), "backup")
	first.fill()
	healthy := first.do("RANDOMKEY").Str
	first.do("SET {" + healthy + "} old")
	first.tool("backup", "--to", backup)
	first.do("SET {" + healthy + "} new")
	g.nodes[2].loseDisk()

	restore := first.advised(`cluster restore' with (--slots \S+)`)
	// fix exits with 1 if the autopilot has not forgotten the lost node by the time it checks the cluster.
	out, _ := first.tryTool("fix", append(first.advised(`cluster fix' with (\S+)`), "--yes")...)
	require.Contains(t, string(out), "becomes the owner")
	first.tool("restore", append(restore, "--from", backup, "--yes")...)
	settle(t, 3, g.nodes...)
	first.verify()
	require.Equal(t, "new", first.route("GET", "{"+healthy+"}").Str)
}

func TestAdviceForNodesWithoutARole(t *testing.T) {
	t.Parallel()
	g := newGroup(t, oneShard).add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	primary := g.withRole("master")
	for _, n := range g.nodes {
		poll.Contains(t, "keys=40,", func() string { return n.info("db0") })
	}
	n := g.withRole("slave")
	n.do("SAVE")
	n.Crash()
	require.NoError(t, os.Remove(filepath.Join(n.Dir, "nodes.conf")))
	require.NoError(t, n.Restart())
	n.do(primary.advised(`run (FLUSHALL) on it`)[0])
	settle(t, 1, g.nodes...)
	n.verify()
}
