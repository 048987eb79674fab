package archive

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/testing/bitflip"
)

func TestFlippedBitsInSavedState(t *testing.T) {
	dir := t.TempDir()
	want := saved{Stop: machine.Stop{Offset: 1000, Tail: []byte("tail")}}
	want.Folder = format.Folder{Lineage: randomID(), Shard: randomID(), Branch: randomID()}
	require.NoError(t, want.write(dir))
	path := filepath.Join(dir, savedName)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, damaged := range bitflip.EveryByte(content) {
		require.NoError(t, os.WriteFile(path, damaged, 0o600))
		got, err := readSaved(dir)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
