//go:build integration

package piloted

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// syncedShard forms one shard of three voters with appendfsync always, and waits until each has its proof.
func syncedShard(t *testing.T) (primary, back, lost *node) {
	const directives = "--cluster-shards 1 --cluster-replicas 2 --cluster-durability sync --appendonly yes " +
		"--appendfsync always --enable-debug-command yes"
	g := newGroup(t, directives).add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	primary = g.withRole("master")
	poll.Equal(t, "2", func() string { return primary.info("in_sync_replicas") })
	for _, n := range g.nodes {
		poll.Until(t, func() bool { return len(n.aofFile("*.proof")) > 0 })
	}
	replicas := g.without(primary)
	return primary, replicas[0], replicas[1]
}

// aofFile returns the content of the files in the AOF directory that match a pattern.
func (n *node) aofFile(pattern string) string {
	names, err := filepath.Glob(filepath.Join(n.Dir, "appendonlydir", pattern))
	require.NoError(n.t, err)
	var all strings.Builder
	for _, name := range names {
		content, _ := os.ReadFile(name) // a rewrite may have removed it
		all.Write(content)
	}
	return all.String()
}

func TestReplyWaitsForTheAOFOfEachMember(t *testing.T) {
	t.Parallel()
	primary, slow, _ := syncedShard(t)
	for _, n := range []*node{primary, slow} { // a stalled machine must not remove the replica from the set
		n.do("CONFIG SET cluster-min-in-sync-replicas 2")
	}
	slow.do("DEBUG AOF-FLUSH-SLEEP 100000")
	primary.route("SET", "k", "acknowledged")
	require.Contains(t, slow.aofFile("*.incr.aof"), "acknowledged")
}
