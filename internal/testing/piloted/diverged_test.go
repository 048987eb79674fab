//go:build integration

package piloted

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// startDivergent returns a shard, and a function that makes a command fail on one replica.
func startDivergent(t *testing.T, directives string) (primary, replica *node, diverge func()) {
	g := newGroup(t, "--cluster-shards 1 --cluster-replicas 2 --enable-debug-command yes "+directives).add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	for _, n := range g.nodes {
		poll.Contains(t, "keys=40", func() string { return n.info("db0") }, "the node has the keys")
	}
	primary, replica = g.withRole("master"), g.withRole("slave")
	return primary, replica, func() {
		replica.do("DEBUG POPULATE 1 only-here")
		primary.route("LPUSH", "only-here:0", "x")
	}
}

func (n *node) awaitHealth(text string) {
	n.t.Helper()
	poll.Contains(n.t, text, func() string { return n.reply("INFO health") }, "the finding")
}

func TestDivergedReplicaResynchronizes(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			primary, replica, diverge := startDivergent(t, "--cluster-durability "+mode)
			primary.do("CLUSTER AUTOPILOT PAUSE")
			poll.Equal(t, "paused", func() string { return replica.status("state") }, "the replica knows")
			diverge()
			replica.awaitHealth("Then start a full resynchronization")
			require.Empty(t, replica.info("retained_files_dirs"))

			primary.do("CLUSTER AUTOPILOT RESUME")
			poll.Equal(t, "", func() string { return replica.info("replica_diverged") }, "the replica is repaired")
			want := primary.do("DEBUG DIGEST").Str
			poll.Equal(t, want, func() string { return replica.reply("DEBUG DIGEST") }, "it has the primary's data")
			replica.awaitHealth("could not apply 'lpush' and resynchronized")
			file, err := os.ReadFile(filepath.Join(replica.info("retained_files_dirs"), "dump.rdb"))
			require.NoError(t, err)
			require.Contains(t, string(file), "value:0")
		})
	}
}

func TestDivergedReplicaKeepsDataThatItCannotRetain(t *testing.T) {
	t.Parallel()
	_, replica, diverge := startDivergent(t, "--retain-replaced-files no")
	diverge()
	replica.awaitHealth("because it cannot retain its data")
	require.Equal(t, "1", replica.info("replica_diverged"))
	replica.do("CLIENT KILL TYPE master") // as the finding advises
	poll.Equal(t, "", func() string { return replica.info("replica_diverged") }, "the replica is repaired")
}
