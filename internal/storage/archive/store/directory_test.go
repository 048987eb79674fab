package store

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func openDirectory(t *testing.T, dir string) Streaming {
	return mustOpen(t, Location{URL: "file://" + dir})
}

func TestDirectory(t *testing.T) {
	conformance(t, func(t *testing.T) Streaming { return openDirectory(t, t.TempDir()) }, 9, 1<<20)
}

func TestDirectoryRoot(t *testing.T) {
	ctx, dir := t.Context(), filepath.Join(t.TempDir(), "root")
	require.ErrorIs(t, openDirectory(t, dir+"/deeper").Put(ctx, "x", nil), ErrNoDirectory)
	s := openDirectory(t, dir)
	_, err := s.Get(ctx, "x", 1)
	require.ErrorIs(t, err, ErrNoDirectory)
	require.NotErrorIs(t, err, fs.ErrNotExist)
	_, err = listNames(ctx, s, "", "")
	require.ErrorIs(t, err, ErrNoDirectory)

	names := []string{"a-b/x", "a.b", "a/x", "a0"} // "/" sorts between "." and "0"
	for _, name := range names {
		require.NoError(t, s.Put(ctx, name, nil))
	}
	require.Equal(t, names, mustList(t, s, "", ""))
	require.Equal(t, names[2:], mustList(t, s, "", "a.b"))
	for _, name := range []string{"", "a", "a/x"} {
		info, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
		require.Zero(t, info.Mode()&0o077, name)
	}
}

func TestDirectoryIsConfined(t *testing.T) {
	ctx, dir, outside := t.Context(), t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(outside+"/x", []byte("kept"), 0o600))
	require.NoError(t, os.Symlink(outside, dir+"/folder"))
	require.NoError(t, os.Symlink(outside+"/x", dir+"/file"))
	require.NoError(t, syscall.Mkfifo(dir+"/fifo", 0o600))
	s := openDirectory(t, dir)
	for _, name := range []string{"folder/x", "file", "fifo"} {
		_, err := s.Get(ctx, name, 100)
		require.Error(t, err, name)
	}
	require.Empty(t, mustList(t, s, "", ""))
	require.Error(t, s.Put(ctx, "folder/x", nil))
	require.Error(t, s.Delete(ctx, "folder/x"))
	require.NoError(t, s.Put(ctx, "file", nil))
	text, err := os.ReadFile(outside + "/x")
	require.NoError(t, err)
	require.Equal(t, "kept", string(text))
}

func TestDirectorySweepsStaleFiles(t *testing.T) {
	dir := t.TempDir()
	stale, fresh := filepath.Join(dir, temporaryPrefix+"stale"), filepath.Join(dir, temporaryPrefix+"fresh")
	require.NoError(t, os.WriteFile(stale, nil, 0o600))
	require.NoError(t, os.WriteFile(fresh, nil, 0o600))
	require.NoError(t, os.Chtimes(stale, time.Time{}, time.Now().Add(-2*staleAfter)))
	s := openDirectory(t, dir)
	require.NoError(t, s.Put(t.Context(), "x", nil))
	require.Equal(t, []string{"x"}, mustList(t, s, "", ""))
	require.NoFileExists(t, stale)
	require.FileExists(t, fresh)
}

func TestDirectoryWithSeveralWriters(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	var writers sync.WaitGroup
	for i := range 3 {
		s, name := openDirectory(t, dir), fmt.Sprint("a/b/", i)
		writers.Go(func() {
			for range 20 {
				assert.NoError(t, s.Put(ctx, name, nil))
				names, err := listNames(ctx, s, "", "")
				assert.NoError(t, err)
				assert.Contains(t, names, name)
				assert.NoError(t, s.Delete(ctx, name))
			}
		})
	}
	writers.Wait()
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
