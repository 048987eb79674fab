package appendonly

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

const corruptTail = "aof-load-corrupt-tail-max-size"

func TestCorruptTailLimit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files := filepath.Dir(firstIncrement(dir)) // as Redis has written them, without checksums
	require.NoError(t, os.Mkdir(files, 0o755))
	manifest := "file " + filepath.Base(firstIncrement(dir)) + " seq 1 type i\n"
	require.NoError(t, os.WriteFile(filepath.Join(files, "appendonly.aof.manifest"), []byte(manifest), 0o644))
	tail := "*1\r\n$5\r\nMULTI\r\n" + set("b") + "garbage\r\n" + set("c")
	require.NoError(t, os.WriteFile(firstIncrement(dir), []byte(set("a")+tail), 0o644))

	for _, limit := range []int{0, len(tail)} {
		n := newNode(t, vfs.OS, dir, corruptTail, strconv.Itoa(limit))
		require.ErrorContains(t, n.load(), "Bad file format")
		n.close()
	}
	startNode(t, vfs.OS, dir, corruptTail, strconv.Itoa(len(tail)+1), "aof-load-truncated", "no").close()
	copies, err := filepath.Glob(firstIncrement(dir) + ".cut-*")
	require.NoError(t, err)
	require.Len(t, copies, 1)
	kept, err := os.ReadFile(copies[0])
	require.NoError(t, err)
	require.Equal(t, tail, string(kept))
	n := startNode(t, vfs.OS, dir)
	require.True(t, n.replayed(set("a")))
	require.False(t, n.replayed(set("b")) || n.replayed(set("c")))
}

// A changed value still parses. It may be in what the last process wrote, or in the prefix that the manifest covers.
func TestCorruptTailWithChecksumMismatch(t *testing.T) {
	t.Parallel()
	for _, restarts := range []int{0, 1} {
		dir := t.TempDir()
		for _, key := range []string{"a", "b"} {
			n := startNode(t, vfs.OS, dir)
			n.write(set(key))
			n.close()
		}
		for range restarts {
			startNode(t, vfs.OS, dir).close()
		}
		content, err := os.ReadFile(firstIncrement(dir))
		require.NoError(t, err)
		content = bytes.Replace(content, []byte(set("b")), []byte(set("c")), 1)
		require.NoError(t, os.WriteFile(firstIncrement(dir), content, 0o644))

		n := newNode(t, vfs.OS, dir, corruptTail, "10")
		require.ErrorContains(t, n.load(), "Bad file format")
		n.close()

		n = startNode(t, vfs.OS, dir, corruptTail, "1mb")
		require.True(t, n.replayed(set("a")))
		require.False(t, n.replayed(set("c")))
		require.True(t, n.edited, "the shard must prefer an intact copy")
		n.write(set("d"))
		n.close()

		n = startNode(t, vfs.OS, dir, "aof-load-truncated", "no")
		require.True(t, n.replayed(set("a")) && n.replayed(set("d")))
		require.False(t, n.edited || n.replayed(set("c")))
	}
}
