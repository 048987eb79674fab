package snapshot_test

import (
	"bytes"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/snapshottest"
)

func TestCheckDoesNotBuildStrings(t *testing.T) {
	const size = 8 << 20
	for _, compression := range []string{"yes", "no"} {
		dir := t.TempDir()
		n := snapshottest.New(t, "--rdbcompression", compression, "--dir", dir)
		n.Set("bitmap", strings.Repeat("\x00", size))
		require.NoError(t, n.Snapshots.Save())
		file, err := os.ReadFile(dir + "/dump.rdb")
		require.NoError(t, err)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		checked, err := n.Snapshots.Check(bytes.NewReader(file), snapshot.CheckValues)
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		require.Equal(t, 1, checked.Keys)
		require.InDelta(t, size, checked.PlainBytes, size/1000)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size))
	}
}
