//go:build oracle

package difftest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestDiffThroughProxy compares a pinned database on another node with a standalone Redis 7.2.
func TestDiffThroughProxy(t *testing.T) {
	if !slices.Contains(OraclesWanted(), "redis72") {
		t.Skip("needs the oracle redis72")
	}
	t.Parallel()
	seed := envInt(t, "SEED", uint64(time.Now().UnixNano()))
	fmt.Printf("SEED=%d through the proxy\n", seed)
	ours, oracle := binaries(t, "redis72")
	s, err := StartProxied(t, ours, oracle)
	require.NoError(t, err)
	playRandom(t, t.TempDir(), s, seed, int(envInt(t, "COMMANDS", 100_000)), func(h History) History { return h })
}
