//go:build release

package chaos

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// lastRelease is the binary of 0.6.0.
func lastRelease(t *testing.T) testserver.Binary {
	dir := os.Getenv("RELEASES")
	require.NotEmpty(t, dir, "run .ci/release, which builds the released servers and sets RELEASES")
	return testserver.Binary{Name: "592563f", Path: filepath.Join(dir, "592563f", "clusternode")}
}

// startMixedProxies starts a cluster in which a primary, and the replica of another one, run the last release. The load
// has clients on all nodes, so each release is a proxy and an owner for the other.
func startMixedProxies(t *testing.T, timeout time.Duration) *Cluster {
	t.Parallel()
	old := lastRelease(t)
	current, err := testserver.Ours()
	require.NoError(t, err)
	c := Start(t, Plan{
		Server: current, Releases: map[string]testserver.Binary{"a1": old, "b2": old},
		Primaries: 3, Replicas: 1, Timeout: timeout, Synchronous: true, Proxy: true,
	})
	for i, s := range c.Shards[:2] {
		c.MigrateSlot(slots.OfDatabase(1+i), s)
		c.AwaitWhole()
	}
	return c
}

// TestMixedProxyPlanned checks that failovers and migrations between the releases cause no error and no disconnect.
func TestMixedProxyPlanned(t *testing.T) {
	testrun.Tier3(t)
	l := startMixedProxies(t, 10*time.Second).startProxyLoad()
	l.play(0, l.plannedScenes()...)
	require.Empty(t, l.problems)
	require.Empty(t, l.disruptions)
}

// TestMixedProxyFaults kills an owner of each release, and a replica of the other release replaces it.
func TestMixedProxyFaults(t *testing.T) {
	testrun.Tier3(t)
	c := startMixedProxies(t, 3*time.Second)
	for shard := range 2 {
		l := c.startProxyLoad()
		l.play(shard, Scene{"the primary crashes", func(_ *Cluster, s *Shard) {
			old := s.Primary()
			old.Kill()
			s.AwaitFailover(old)
			l.awaitProgress()
			old.Restart()
		}})
		require.Empty(t, l.problems)
	}
}
