package scratch

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

func TestRandomOperations(t *testing.T) {
	testrun.Tier2(t)
	t.Setenv("TMPDIR", t.TempDir())
	root, err := New()
	require.NoError(t, err)
	defer root.Close()
	dir, files := root.MkdirTemp("dir-")
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	model := map[string][]byte{}
	peak := 0
	for range 200 {
		name, other := fmt.Sprint(random.IntN(4)), fmt.Sprint(random.IntN(4))
		file, err := files.Append(name)
		require.NoError(t, err)
		data := model[name]
		delete(model, name)
		switch random.IntN(6) {
		case 0:
			require.NoError(t, files.Remove(name))
			require.ErrorIs(t, files.Remove(name), fs.ErrNotExist)
		case 1:
			require.NoError(t, files.Rename(name, other))
			model[other] = data
		case 2:
			model[name] = data[:random.IntN(len(data)+1)]
			require.NoError(t, file.Truncate(int64(len(model[name]))))
		default:
			more := make([]byte, random.IntN(3)*blockSize/2+random.IntN(2))
			source.Read(more)
			_, err := file.Write(more)
			require.NoError(t, err)
			model[name] = append(data, more...)
		}
		names, err := root.List(dir)
		require.NoError(t, err)
		require.Equal(t, slices.Sorted(maps.Keys(model)), names)
		if want, exists := model[other]; exists {
			got, err := vfs.ReadFile(root, dir+"/"+other, 1<<30)
			require.NoError(t, err)
			require.True(t, bytes.Equal(want, got))
		}
		used := 0
		for _, data := range model {
			used += (len(data) + blockSize - 1) / blockSize
		}
		peak = max(peak, used)
	}
	require.EqualValues(t, peak*blockSize, root.blocks.end, "freed blocks are reused")
	visible, err := os.ReadDir(os.TempDir())
	require.NoError(t, err)
	require.Empty(t, visible)
}
