package aof

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// meteredFS counts the bytes that are read from open files.
type meteredFS struct {
	vfs.FS
	read *int
}

type meteredFile struct {
	vfs.File
	read *int
}

func (m meteredFS) Open(path string) (vfs.File, error) {
	f, err := m.FS.Open(path)
	return meteredFile{f, m.read}, err
}

func (f meteredFile) ReadAt(b []byte, offset int64) (int, error) {
	*f.read += len(b)
	return f.File.ReadAt(b, offset)
}

func TestLastPlace(t *testing.T) {
	testrun.Tier2(t)
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	want := Place{ID: strings.Repeat("a", 40), Offset: 1000}
	l.Mark(want)
	write := func(command string, times int) {
		for range times {
			require.NoError(t, l.Append([]byte(command)))
			require.NoError(t, l.Flush())
			want.Offset += int64(len(command))
		}
	}
	check := func(what string) (read int) {
		t.Helper()
		killed, err := Open(meteredFS{vfs.OS, &read}, dir, testName)
		require.NoError(t, err)
		require.Equal(t, want, killed.LastPlace(), what)
		return read
	}
	require.NoError(t, l.Flush())
	check("no commands")

	forged := "\r\n#CRC:00000000:0:0:0000000000000001\r\n#REPL:" + strings.Repeat("b", 40) + ":1\r\n"
	set := cmd("SET", "k", strings.Repeat(forged, 100))
	write(set, 10)
	check("a small file")
	write(set, 2500)
	require.Less(t, check("a large file"), 8<<20, "of %d bytes", l.Size())
	write(cmd("SET", "k", strings.Repeat("x", 5<<20)), 1)
	check("a large value")
	_, loaded := contents(t, l)
	require.Equal(t, want, loaded)

	require.NoError(t, l.Append([]byte(cmd("MULTI")+set+set[:100])))
	require.NoError(t, l.write(len(l.buf)))
	check("an incomplete transaction")

	f, err := os.OpenFile(l.Path(l.incr), os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteString(set + set)
	require.NoError(t, err)
	want = Place{}
	check("damage, after which commands may follow")
}

// Earlier releases write a place only where the replication ID changes.
func TestLastPlaceDoesNotGuess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cmd("SET", "k", strings.Repeat("x", 2*placeEvery)))))
	require.NoError(t, l.Sync())
	require.Equal(t, Place{}, open(t, dir).LastPlace())
}
