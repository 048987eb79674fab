package aof

import (
	"io"
	"math"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

// What is appended while Continue is postponed follows the loaded commands once the disk has room.
func TestPostponedContinue(t *testing.T) {
	const first, second = "*1\r\n$5\r\nFIRST\r\n", "*1\r\n$6\r\nSECOND\r\n"
	for _, hasIncrement := range []bool{false, true} {
		root := t.TempDir()
		disk, dir := vfs.NewDisk(root), filepath.Join(root, "aof")
		l, err := Open(disk, dir, "a")
		require.NoError(t, err)
		base, err := l.NewBase(false)
		require.NoError(t, err)
		require.NoError(t, base.Finish(nil))
		require.NoError(t, l.Adopt(base, math.MaxInt64))
		want, size := second, int64(0)
		if hasIncrement {
			require.NoError(t, l.Continue(0))
			require.NoError(t, l.Append([]byte(first)))
			require.NoError(t, l.Sync())
			want, size = first+second, l.size
			require.NoError(t, l.Append([]byte("*1\r\n$4\r\nCU")))
			require.NoError(t, l.Flush())
		}

		disk.Fail("", syscall.ENOSPC, vfs.Always)
		l, err = Open(disk, dir, "a")
		require.NoError(t, err)
		require.ErrorIs(t, l.Continue(size), syscall.ENOSPC)
		l.Postpone(size)
		require.NoError(t, l.Append([]byte(second)))
		require.ErrorIs(t, l.Sync(), syscall.ENOSPC)
		disk.Heal()
		require.NoError(t, l.Sync())

		l, err = Open(disk, dir, "a")
		require.NoError(t, err)
		require.Len(t, l.Files(), 2)
		f, err := disk.Open(l.Path(l.Files()[1]))
		require.NoError(t, err)
		tail, err := ReadTail(f, l.Size(), l.Seals())
		require.NoError(t, err)
		var got strings.Builder
		for r := NewReader(f, 0, tail); err == nil; {
			var b []byte
			b, err = r.Next(nil)
			got.Write(b)
		}
		require.Equal(t, io.EOF, err)
		require.Equal(t, want, got.String())
	}
}
