//go:build integration

package replay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/scratch"
)

func TestServersShareNoDirectory(t *testing.T) {
	temporary := filepath.Join(t.TempDir(), "l") // a symbolic link, as on macOS
	require.NoError(t, os.Symlink(t.TempDir(), temporary))
	t.Setenv("TMPDIR", temporary)
	work, err := scratch.New()
	require.NoError(t, err)
	defer work.Close()
	for range 2 {
		_, files := work.MkdirTemp("server-")
		n, err := start(t.Context(), files, "--appendonly", "yes")
		require.NoError(t, err)
		defer n.close()
		require.NoError(t, n.save(t.Context()))
		_, err = files.Size(dumpPath)
		require.NoError(t, err)
	}
	left, err := os.ReadDir(temporary)
	require.NoError(t, err)
	require.Empty(t, left)
}
