package redislog

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestDiskWaitCoversTheLogFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	l := New(Options{File: file})
	require.NoError(t, syscall.Mkfifo(file, 0o600)) // opening it blocks until there is a reader
	logged := make(chan struct{})
	go func() {
		defer close(logged)
		l.Warning("a line")
	}()
	poll.Until(t, func() bool { return l.DiskWait() > 0 })
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, string(text), "a line")
	<-logged
	require.Zero(t, l.DiskWait())
}
