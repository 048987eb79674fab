package osproc

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestAsideKeepsThePriority(t *testing.T) {
	nice := func() int {
		raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
		return 20 - raw
	}
	before, inside := nice(), 0
	Aside(func() { inside = nice() })
	require.Equal(t, before, inside)
}

func TestMemory(t *testing.T) {
	require.Positive(t, ResidentBytes())
	require.Greater(t, SystemMemory(), ResidentBytes())
}

func TestRangeSyncAndWriteSocket(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	require.NoError(t, err)
	var sync RangeSync
	for size := int64(4096); size <= 3*4096; size += 4096 {
		require.Equal(t, 4096, WriteSocket(f.Fd(), make([]byte, 4096)))
		require.NoError(t, sync.Reach(f, size))
	}
	require.NoError(t, f.Close())
	require.Zero(t, WriteSocket(f.Fd(), []byte("x")))
	require.Error(t, sync.Reach(f, 4*4096))
}
