package backup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

func TestSourceIncludesTheImportLog(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		return path
	}
	dump := write("dump.rdb", "")
	manifest := write("dump.rdb.import-log/appendonlydir/appendonly.aof.manifest", "file base seq 1 type b\n")
	src, err := findSource(dir)
	require.NoError(t, err)
	require.Empty(t, src.aofs, "the log may be incomplete")

	write("dump.rdb.import-log/supersedes", "none\n")
	src, err = findSource(dir)
	require.NoError(t, err)
	require.Empty(t, src.aofs, "the RDB file is newer")
	require.Len(t, src.others, 1)

	fingerprint, err := vfs.Fingerprint(vfs.OS, dump)
	require.NoError(t, err)
	write("dump.rdb.import-log/supersedes", fingerprint)
	src, err = findSource(dir)
	require.NoError(t, err)
	require.Len(t, src.aofs, 1)
	require.Equal(t, manifest, src.aofs[0].path)
}
