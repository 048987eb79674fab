//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestAOFFirstStart: who switches `appendonly yes` on in redis.conf and restarts has a dump.rdb and no append only file. Ours takes
// the dump as the base. Real servers start empty, and the next save overwrites the dump: that difference is meant.
func TestAOFFirstStart(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		before := start(t, bin)
		fill(t, before, mixed{keys: 1000, databases: 3})
		before.saves()
		whole := before.digest()
		before.Crash()

		n := startLogged(t, bin, before.Dir)
		if bin.Name != ours {
			require.Equal(t, "0", n.do("DBSIZE").Str)
			return
		}
		require.Equal(t, whole, n.digest())
		require.Equal(t, "b", parts(t, n.Dir)[0].kind)
		n.do("SET", "after", "the dump")
		whole = n.digest()
		n.killed()
		require.Equal(t, whole, n.digest())
		// From now on the dump does not count, whatever it holds.
		require.NoError(t, os.WriteFile(filepath.Join(n.Dir, "dump.rdb"), []byte("no dump"), 0o644))
		n.killed()
		require.Equal(t, whole, n.digest())
	})
}

// TestAOFWithoutManifest: a folder whose manifest is gone is taken for a new one. Ours says so, and leaves the files that are there
// to whoever can write the manifest again; real servers write their first base and their first part over them.
func TestAOFWithoutManifest(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		dir, whole := twoParts(t, bin)
		manifest, err := os.ReadFile(aofPath(dir, manifestName))
		require.NoError(t, err)
		require.NoError(t, os.Remove(aofPath(dir, manifestName)))
		before := files(t, dir)
		n := startLogged(t, bin, dir)
		require.Equal(t, "0", n.do("DBSIZE").Str)
		if bin.Name != ours {
			return
		}
		n.do("SET", "key", "value")
		n.rewrites()
		n.killed()
		require.Equal(t, "1", n.do("DBSIZE").Str)
		require.Contains(t, n.Log(), "no manifest")
		after := files(t, dir)
		for name, data := range before {
			require.Equal(t, len(data), len(after[name]), name)
			require.True(t, data == after[name], name)
		}
		n.Crash()

		require.NoError(t, os.WriteFile(aofPath(dir, manifestName), manifest, 0o644))
		require.Equal(t, whole, startLogged(t, bin, dir).digest())
	})
}

// TestAOFTwoProcesses: a second process that is started in the folder of a running one is refused, and the first one feels nothing.
// After a kill the folder is free. Real servers write both into one file, which is lost then.
func TestAOFTwoProcesses(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		first := startLogged(t, bin, "")
		fill(t, first, mixed{keys: 300})
		if bin.Name != ours {
			startLogged(t, bin, first.Dir)
			return
		}
		before := files(t, first.Dir)
		require.Contains(t, refuses(t, bin, first.Dir), "appendonlydir")
		require.Empty(t, changed(before, files(t, first.Dir)))
		first.do("SET", "goes", "on")
		whole := first.digest()
		first.killed()
		require.Equal(t, whole, first.digest())
	})
}
