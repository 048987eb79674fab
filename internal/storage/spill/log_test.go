package spill

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLog(t *testing.T) {
	dir := t.TempDir()
	f, err := Create(dir)
	require.NoError(t, err)
	l := NewLog(f, 4)
	defer l.Close()
	names, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, names, "a crash leaves no file")
	read := func(offset int64) string {
		b, err := l.Read(offset, make([]byte, 4))
		if err != nil {
			return err.Error()
		}
		return string(b)
	}

	require.NoError(t, l.Append(10, []byte("abcd")))
	require.NoError(t, l.Append(20, []byte("ef")))
	l.Discard(13)
	require.True(t, l.Full())
	require.Equal(t, "d", read(13))
	require.Contains(t, read(14), "is not in")
	require.Contains(t, read(22), "is not in")

	l.Discard(14)
	require.NoError(t, l.Append(22, []byte("ghij")))
	require.EqualValues(t, 8, l.size, "the space is reused")
	require.Equal(t, "efghij", read(20)+read(22))

	_, err = f.WriteAt([]byte("abcd"), 0) // as if the disk had lost the last write
	require.NoError(t, err)
	require.Equal(t, ErrDamaged.Error(), read(22))
}
