//go:build integration

package piloted

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
)

// Both replicas, and so two of the three voters, return empty. The primary keeps its keys and the shared users.
func TestCacheReplacesLostVoters(t *testing.T) {
	t.Parallel()
	const cache = "--maxmemory 1gb --maxmemory-policy allkeys-lru "
	g := newGroup(t, oneShard+cache+
		"--cluster-accept-data-loss yes --cluster-secret sesame --cluster-shared-users yes").add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	primary := g.withRole("master")
	poll.Contains(t, "yes", func() string { return client.FieldOf(primary.do("CLUSTER CONFIG GET *"), "cluster-shared-users") })
	poll.Contains(t, "OK", func() string { return primary.reply("ACL SETUSER app on >pw +ping") })
	primary.do("CONFIG SET cluster-autopilot join")
	lost := g.without(primary)
	for _, n := range lost {
		n.Crash()
	}
	poll.Contains(t, "to be replaced by a node with its name", func() string { return primary.status("waits-for") })
	for _, n := range lost {
		require.NoError(t, os.RemoveAll(n.Dir))
		require.NoError(t, os.Mkdir(n.Dir, 0o755))
		require.NoError(t, n.Restart())
	}
	settle(t, 1, g.nodes...)
	primary.verify()
	for _, n := range lost {
		require.Equal(t, "OK", n.reply("ACL DRYRUN app PING"))
	}
}
