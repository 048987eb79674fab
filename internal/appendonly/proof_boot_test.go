package appendonly

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// startBootMember starts a member of a synchronous shard without appendfsync, and waits for its proof.
func startBootMember(t *testing.T, fs vfs.FS, dir, name string) *node {
	n := newNode(t, fs, dir)
	if n.boot.file.boot == "" {
		t.Skip("this system has no boot ID")
	}
	n.state.Clustered = true
	require.NoError(t, n.load())
	n.SetMember(name)
	n.awaitBootProof()
	return n
}

func (n *node) awaitBootProof() {
	poll.Until(n.t, func() bool {
		n.boot.mu.Lock()
		defer n.boot.mu.Unlock()
		return n.boot.written == n.member()
	})
}

func TestBootProofAfterRestart(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, c := range []struct {
		name   string
		proven bool
		before func(n *node)
		after  func(t *testing.T, dir string, next *node)
	}{
		{name: "killed", proven: true},
		{name: "a receipt was applied", proven: true, before: func(n *node) {
			require.True(n.t, n.Promise(n.state.Stream.Offset()+1))
			n.acknowledge("b")
		}},
		{name: "a receipt was not", before: func(n *node) { require.True(n.t, n.Promise(n.state.Stream.Offset()+1)) }},
		{name: "appendonly no", before: func(n *node) { require.NoError(n.t, n.configure("appendonly", "no")) }},
		{name: "rebooted", after: func(_ *testing.T, _ string, next *node) { next.boot.file.boot = "another" }},
		{name: "a copy", after: func(t *testing.T, dir string, _ *node) {
			time.Sleep(20 * time.Millisecond) // ctime has the resolution of the kernel's tick
			overwrite(t, dir, dir, func(string) bool { return true })
		}},
		{name: "truncated", before: func(n *node) {
			poll.Until(n.t, func() bool {
				n.boot.mu.Lock()
				defer n.boot.mu.Unlock()
				return n.boot.file.record.offset == n.state.Stream.Offset()
			})
		}, after: func(t *testing.T, dir string, _ *node) {
			path, content := lastIncrement(t, dir)
			require.NoError(t, os.Truncate(path, int64(bytes.Index(content, []byte(set("a"))))))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			n := startBootMember(t, vfs.OS, dir, "first")
			n.acknowledge("a")
			if c.before != nil {
				c.before(n)
			}
			n.kill(dir)
			n = newNode(t, vfs.OS, dir)
			if c.after != nil {
				c.after(t, dir, n)
			}
			require.NoError(t, n.load())
			require.Equal(t, c.proven, n.ConclusiveProof().Covers("first"))
			require.Empty(t, n.LoadedProof())
		})
	}
}

func TestBoundReplicaAcknowledgesOnlyWhatIsWritten(t *testing.T) {
	t.Parallel()
	fs := stallfs.New()
	n := startBootMember(t, fs, t.TempDir(), "first")
	n.acknowledge("a")
	before, resume := n.state.Stream.Offset(), fs.Writes.Stall(t)
	offset := n.write(set("b"))
	poll.Until(t, fs.Writes.Reached)
	n.behindFsyncSince.Store(n.sinceStart() - int64(aofStuckAfter))
	require.Equal(t, before, n.Acknowledgeable(offset))
	n.behindFsyncSince.Store(0)
	resume()
	for n.Acknowledgeable(offset) != offset {
		<-n.AckDue()
	}
}

func TestBootProofEndsBeforeItsPromise(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startBootMember(t, fs, dir, "first")
	path := n.boot.file.path
	fs.Writes.Fails.Store(true)
	offset := n.write(set("a"))
	poll.Until(t, func() bool { return n.ClearedOffset() >= offset || n.Acknowledgeable(offset) == offset })
	require.NoFileExists(t, path)
	fs.Writes.Fails.Store(false)
	n.awaitBootProof()

	require.NoError(t, os.Remove(path))
	require.NoError(t, os.MkdirAll(filepath.Join(path, "x"), 0o755))
	failures := n.Failures()
	require.NoError(t, n.configure("appendonly", "no"))
	require.Negative(t, n.Acknowledgeable(offset))
	require.False(t, n.Promise(offset))
	require.True(t, n.FailedSince(failures))
	require.True(t, n.refuses.Load())

	require.NoError(t, os.RemoveAll(path))
	poll.Until(t, func() bool {
		n.RetryProofRemoval()
		return n.Acknowledgeable(offset) == offset && !n.refuses.Load()
	})
}

func TestShutdownProof(t *testing.T) {
	t.Parallel()
	dir, end := t.TempDir(), snapshot.FileEnd{ID: "one", Offset: 100}
	n := newNode(t, vfs.OS, dir)
	n.SetMember("first")
	n.ProveShutdown(end)
	for loaded, proven := range map[snapshot.FileEnd]bool{
		end: true, {ID: "one", Offset: 101}: true, {ID: "one", Offset: 99}: false, {ID: "two", Offset: 100}: false,
	} {
		n = newNode(t, vfs.OS, dir)
		n.CheckShutdownProof(loaded)
		require.Equal(t, proven, n.ConclusiveProof().Covers("first"), loaded)
	}
}
