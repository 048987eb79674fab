package backup

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
	"clusternode/rdb"
)

func TestDumpName(t *testing.T) {
	require.Equal(t, "shard-2-slots-0-5460_7.rdb", dumpName(2, "0-5460 7"))
	require.Equal(t, "shard-1-slots-1_3_5_7_and-2-more.rdb", dumpName(1, "1 3 5 7 9 11-12"))
}

// TestDumpIsWholeOrAbsent takes data from a node whose connection ends in the middle, and then from one that sends all.
func TestDumpIsWholeOrAbsent(t *testing.T) {
	text, err := os.ReadFile("../../../testdata/rdb/redis8.rdb")
	require.NoError(t, err)
	d := vfs.NewDisk("/b")
	var f File
	counted := 0
	fetch := func(text []byte) error {
		return vfs.ReplaceBy(d, "/b", "/b/x.part", "/b/x.rdb", func(w io.Writer) error {
			return f.save(w, bytes.NewReader(text), func(rdb.Item) bool { return true }, func(n int) { counted += n })
		})
	}
	require.ErrorIs(t, fetch(text[:len(text)/2]), io.ErrUnexpectedEOF)
	names, err := d.List("/b")
	require.NoError(t, err)
	require.Empty(t, names)

	counted = 0
	require.NoError(t, fetch(text))
	got, err := vfs.ReadFile(d, "/b/x.rdb", 1<<30)
	require.NoError(t, err)
	require.Equal(t, text, got)
	golden, err := os.ReadFile("../../../testdata/rdb/redis8.txt")
	require.NoError(t, err)
	require.Equal(t, strings.Count(string(golden), "\n")-1, f.Keys) // its first line is about all
	require.Equal(t, f.Keys, counted)
	require.EqualValues(t, len(text), f.Bytes)
	require.ErrorContains(t, makeEmptyFolder(d, "/b"), "x.rdb already exists")
}
