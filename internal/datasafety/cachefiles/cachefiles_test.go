package cachefiles

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// failingSync takes all bytes, and fails once.
type failingSync struct{ failed bool }

func (f *failingSync) Write(b []byte) (int, error) {
	if f.failed {
		return len(b), nil
	}
	f.failed = true
	return len(b), syscall.ENOSPC
}

func TestFailedSyncIsNotRepeated(t *testing.T) {
	_, err := Dir{}.Write(new(failingSync), []byte("data"))
	require.ErrorIs(t, err, syscall.ENOSPC)
}
