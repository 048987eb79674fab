package appendonly

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

func firstIncrement(dir string) string {
	return filepath.Join(dir, "appendonlydir", "appendonly.aof.1.incr.aof")
}

func TestClearedWritesAreInTheFile(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"no", "everysec", "always"} {
		dir := t.TempDir()
		n := startNode(t, vfs.OS, dir, "appendfsync", policy)
		require.True(t, n.HoldsReplies())
		require.Equal(t, policy == "always", n.Strict())
		offset := n.write(set("a"))
		n.Current().WriteHere()
		poll.Until(n.t, func() bool { return n.ClearedOffset() == offset })
		text, err := os.ReadFile(firstIncrement(dir))
		require.NoError(t, err)
		require.Contains(t, string(text), set("a"))
		n.close()
		require.False(t, n.HoldsReplies())

		n = startNode(t, vfs.OS, dir)
		require.Equal(t, 1, n.rdbs)
		require.True(t, n.replayed(set("a")))
	}
}

// Nothing else wakes the writer with appendfsync no, so bytes that all workers leave behind would stop the test.
func TestParallelWorkersLeaveNothingUnwritten(t *testing.T) {
	t.Parallel()
	const workers, writes = 3, 200
	dir := t.TempDir()
	n := startNode(t, vfs.OS, dir, "appendfsync", "no")
	stream := n.AOF.repl.Stream
	for range writes {
		var done sync.WaitGroup
		for range workers {
			done.Go(func() {
				end := stream.Append(0, 0, []byte(set("a")))
				n.Current().WriteHere()
				stream.WakeBehind(end)
			})
		}
		done.Wait()
		poll.Every(50*time.Microsecond, poll.Limit).Until(t, func() bool { return n.ClearedOffset() >= stream.Offset() })
	}
	text, err := os.ReadFile(firstIncrement(dir))
	require.NoError(t, err)
	require.Equal(t, workers*writes, strings.Count(string(text), set("a")))
}

func TestAlwaysWaitsForFsync(t *testing.T) {
	t.Parallel()
	fs := stallfs.New()
	n := startNode(t, fs, t.TempDir(), "appendfsync", "always")
	size := n.Stats().Size
	resume := fs.Syncs.Stall(t)
	offset := n.write(set("a"))
	poll.Until(n.t, func() bool { return n.Stats().Size > size })
	require.Less(t, n.ClearedOffset(), offset)
	resume()
	poll.Until(n.t, func() bool { return n.ClearedOffset() == offset })
	require.Equal(t, offset, n.Synced())

	failures := n.Failures()
	fs.Syncs.Fails.Store(true)
	offset = n.write(set("b"))
	poll.Until(n.t, func() bool { return n.ClearedOffset() >= offset })
	require.True(t, n.FailedSince(failures), "the reply must be dropped")
	require.True(t, n.refuses.Load())
	require.Less(t, n.Synced(), offset)
}

// The bus and each request to /healthz ask at the same time.
func TestStalledForHasSeveralCallers(t *testing.T) {
	t.Parallel()
	fs := stallfs.New()
	n := startNode(t, fs, t.TempDir(), "appendfsync", "always")
	resume := fs.Syncs.Stall(t)
	defer resume()
	n.write(set("a"))
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() { n.StalledFor(100) })
	}
	callers.Wait()
	require.EqualValues(t, 50, n.StalledFor(150))
}

func TestRewriteKeepsOnlyLaterCommands(t *testing.T) {
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startNode(t, fs, dir)
	n.write(set("a"))
	resume := fs.Bases.Stall(t)
	require.NoError(t, n.Rewrite())
	poll.Until(n.t, func() bool { return n.Stats().Rewriting })
	require.ErrorIs(t, n.Rewrite(), ErrRewriteRunning)
	n.write(set("b"))
	resume()
	poll.Until(n.t, func() bool { return n.Stats().Rewrites == 1 })
	require.NoFileExists(t, firstIncrement(dir))

	n.SetHollow(true)
	require.Error(t, n.Rewrite(), "a flushed replica must keep its files")
	n.close()

	n = startNode(t, vfs.OS, dir)
	require.False(t, n.replayed(set("a")))
	require.True(t, n.replayed(set("b")))
}

func TestTruncatedIncrement(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startNode(t, vfs.OS, dir).close()
	require.NoError(t, os.WriteFile(firstIncrement(dir), []byte(set("a")+set("b")[:20]), 0o644))

	n := newNode(t, vfs.OS, dir, "aof-load-truncated", "no")
	require.ErrorContains(t, n.load(), "Unexpected end of file")
	n.close()

	n = startNode(t, vfs.OS, dir)
	require.Equal(t, set("a"), string(n.commands))
	n.write(set("c"))
	n.close()

	n = startNode(t, vfs.OS, dir, "aof-load-truncated", "no")
	require.True(t, n.replayed(set("a")) && n.replayed(set("c")))
}

func TestReloadSeesUnwrittenCommands(t *testing.T) {
	t.Parallel()
	n := startNode(t, vfs.OS, t.TempDir())
	n.write(set("a"))
	l, err := n.Reload()
	require.NoError(t, err)
	_, err = n.Reload()
	require.ErrorContains(t, err, "already being loaded")
	require.NoError(t, l.Read(n))
	n.EndLoad()
	require.True(t, n.replayed(set("a")))
}

// The keyspace is incomplete until the reload ends.
func TestRewriteDoesNotBeginDuringAReload(t *testing.T) {
	t.Parallel()
	n := startNode(t, vfs.OS, t.TempDir())
	rewrite := func() error {
		end := make(chan error, 1)
		require.True(t, n.rewriteAOF(n.Current(), false, func(err error) { end <- err }))
		return <-end
	}
	_, err := n.Reload()
	require.NoError(t, err)
	require.ErrorIs(t, rewrite(), snapshot.ErrCanceled)
	n.EndLoad()
	require.NoError(t, rewrite())
}

func TestDirectoryIsLocked(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first := startNode(t, vfs.OS, dir)
	second := newNode(t, vfs.OS, dir)
	require.ErrorContains(t, second.load(), errDirInUse.Error())
	first.close()
	require.NoError(t, second.load())
}

func TestDiskWaitCoversWritesAndFsyncs(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, policy := range []string{"always", "everysec"} {
		fs := stallfs.New()
		n := startNode(t, fs, t.TempDir(), "appendfsync", policy)
		for _, point := range []*stallfs.Point{&fs.Writes, &fs.Syncs} {
			resume := point.Stall(t)
			offset := n.write(set("a"))
			poll.Until(n.t, point.Reached)
			require.Positive(t, n.DiskWait(), policy)
			resume()
			poll.Until(n.t, func() bool { return n.Synced() == offset && n.DiskWait() == 0 })
		}
	}
}

// A replica cannot refuse writes, so the commands that its disk does not take must not stay in memory.
func TestReplicaDropsWhatItCannotWrite(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startNode(t, fs, dir)
	n.state.Replica.Store(true)
	fs.Writes.Fails.Store(true)
	fs.Bases.Fails.Store(true)
	n.write(set("a"))
	poll.Until(t, n.refuses.Load)
	megabyte := strings.Repeat(set("b"), 1<<20/len(set("b")))
	for range aofUnwritten>>20 + 2 {
		n.write(megabyte)
	}
	poll.Until(t, func() bool { return n.outdated.Load() && n.Lag() == 0 && n.Stats().Size < 1<<20 })

	fs.Writes.Fails.Store(false)
	poll.Until(t, func() bool { return n.Rewrite() == nil })
	poll.Until(t, func() bool { return !n.Stats().Rewriting })
	manifest, err := os.ReadFile(filepath.Join(dir, "appendonlydir", "appendonly.aof.manifest"))
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(manifest), ".incr.aof"), "no increment may follow the gap")

	fs.Bases.Fails.Store(false)
	poll.Until(t, func() bool { return !n.refuses.Load() && !n.outdated.Load() })
	n.write(set("c"))
	n.close()

	n = startNode(t, vfs.OS, dir)
	require.False(t, n.replayed(set("b")), "the base replaces it")
	require.True(t, n.replayed(set("c")))
}

func TestReplicaRestsAfterAFailedRewrite(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs := stallfs.New()
	n := startNode(t, fs, t.TempDir())
	n.state.Replica.Store(true)
	fs.Syncs.Fails.Store(true) // only a new base helps
	fs.Bases.Fails.Store(true)
	n.write(set("a"))
	poll.Until(t, n.refuses.Load)
	fs.Syncs.Fails.Store(false)

	w := n.Current()
	poll.Until(t, func() (resting bool) {
		w.do(func() {
			if resting = !w.restUntil.IsZero(); resting {
				w.restUntil = time.Now().Add(time.Hour)
			}
		})
		return resting
	})
	n.write(set("b"))
	require.Zero(t, n.state.Stream.LagWithout(nil), "the stream is not kept for the writer")

	fs.Bases.Fails.Store(false)
	n.state.Replica.Store(false)
	poll.Until(t, func() bool { return !n.refuses.Load() })
}
