//go:build oracle

package scenarios

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestDamagedFiles starts servers from files with a few bytes changed and no checksum that would tell. Such a file is refused,
// or it is served, read, and saved again; nothing crashes. $DAMAGED says how many files are tried.
func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	bin := binary(t, ours)
	source := start(t, bin, "--rdbcompression", "no")
	fill(t, source, mixed{keys: 600, databases: 2, fieldTTL: true})
	good := snapshotOf(t, source)
	rng := rand.New(rand.NewPCG(uint64(envNumber(t, "SEED", 72)), 3))
	for range envNumber(t, "DAMAGED", testrun.Count(15, 40)) {
		bad := append([]byte{}, good...)
		for range 1 + rng.IntN(4) {
			bad[9+rng.IntN(len(bad)-17)] = byte(rng.Uint32())
		}
		clear(bad[len(bad)-8:]) // a checksum of zero is none
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), bad, 0o644))
		s, err := testserver.Launch(bin, testserver.Options{Dir: dir, Args: directives})
		if err == nil {
			n := &node{t: t, Server: s}
			_ = n.digest()
			_ = contents(t, n)
			n.save()
			s.Crash()
		}
		log, err := os.ReadFile(filepath.Join(dir, "server.log"))
		require.NoError(t, err)
		require.NotRegexp(t, "panic:|fatal error:|unexpected fault", string(log))
	}
}
