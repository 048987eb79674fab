//go:build qemu

package chaos

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestEmulatedFailover kills the primary of a synchronous shard of arm64 nodes under load, and restarts it from its AOF.
// A native node in the second shard checks that both architectures agree on the cluster bus and on replicated data.
func TestEmulatedFailover(t *testing.T) {
	emulated := testserver.Binary{Name: ours, Path: os.Getenv("EMULATED_SERVER")}
	require.NotEmpty(t, emulated.Path, "run .ci/arm64 cluster, which builds the server and sets EMULATED_SERVER")
	native, err := testserver.Ours()
	require.NoError(t, err)
	// Emulated nodes are slow. The long node timeout prevents other failovers.
	c := Start(t, Plan{
		Server: emulated, Releases: map[string]testserver.Binary{"b2": native}, Args: []string{"--appendonly", "yes"},
		Primaries: 2, Replicas: 1, Voters: 3, Timeout: 10 * time.Second, Synchronous: true,
	})
	load := c.WideLoad()
	shard := c.Shards[0]
	old := shard.Primary()
	load.awaitConfirmed()
	old.Kill()
	load.stop() // Emulated nodes under load answer status requests too slowly.
	shard.AwaitFailover(old)
	old.Restart()
	c.AwaitWhole()
	load.End().MustHold()

	load = c.Load()
	load.awaitConfirmed()
	load.End().MustHold()
}
