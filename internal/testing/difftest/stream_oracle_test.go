//go:build oracle

package difftest

import (
	"path/filepath"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestStreamDiff plays $COMMANDS / 20 random commands (3,000) made from $SEED, and compares what every one sends to replicas.
func TestStreamDiff(t *testing.T) {
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	dir := filepath.Join(root, histories)
	commands := int(envInt(t, "COMMANDS", 60_000)) / 20
	seed := envInt(t, "SEED", uint64(time.Now().UnixNano())) + 2 // other histories than TestDiff's and TestEventDiff's
	forEachOracle(t, func(t *testing.T, s *Servers) {
		playRandom(t, dir, s, seed, commands, streamHistory)
	})
}
