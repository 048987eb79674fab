package appendonly

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// After a failed fsync the AOF needs a new base. The writer must not spin meanwhile.
func TestAOFWriterSleepsDuringRecoveryRewrite(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs := stallfs.New()
	n := startNode(t, fs, t.TempDir(), "appendfsync", "everysec")
	w := n.Current()
	resume := fs.Bases.Stall(t)
	fs.Syncs.Fails.Store(true)
	n.write(set("a"))
	poll.Until(n.t, n.refuses.Load)
	fs.Syncs.Fails.Store(false)
	var sleep time.Duration
	poll.Until(n.t, func() (retryOverdue bool) {
		w.do(func() {
			retryOverdue = w.asked && w.a.failing.Load() && time.Since(w.triedAt) > aofRetry
			_, sleep = w.next()
		})
		return retryOverdue
	})
	require.Positive(t, sleep)
	require.True(t, n.refuses.Load(), "writes are refused until there is a new base")
	resume()
	poll.Until(n.t, func() bool { return !n.refuses.Load() && n.HoldsReplies() })
}

// With appendfsync always, replies wait for an fsync again after a failure. No write may be needed to cause it.
func TestRepliesLeaveAfterRecovery(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, failure := range []string{"write", "fsync"} {
		fs := stallfs.New()
		n := startNode(t, fs, t.TempDir(), "appendfsync", "always")
		point := map[string]*stallfs.Point{"write": &fs.Writes, "fsync": &fs.Syncs}[failure]
		point.Fails.Store(true)
		offset := n.write(set("a"))
		poll.Until(n.t, n.refuses.Load)
		point.Fails.Store(false)
		poll.Until(n.t, func() bool { return !n.refuses.Load() && n.HoldsReplies() && n.ClearedOffset() >= offset })
	}
}

func TestCacheFilesGiveWayToData(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*node){
		"save": func(n *node) { require.NoError(t, n.snaps.Save()) },
		"rewrite": func(n *node) {
			end := make(chan error, 1)
			require.True(t, n.rewriteAOF(nil, false, func(err error) { end <- err }))
			require.NoError(t, <-end)
		},
		"append": func(n *node) {
			offset := n.write(set("a"))
			n.Current().Flush()
			require.Equal(t, offset, n.Synced())
			require.False(t, n.refuses.Load())
		},
	} {
		dir := t.TempDir()
		disk := vfs.NewDisk(dir)
		n := startNode(t, disk, dir)
		if name == "rewrite" { // so that the base is the first file to be written
			n.stopAOF()
		}
		cache := n.snaps.CacheFiles()
		path := filepath.Join(dir, cache.Prefix()+"1.graph")
		require.NoError(t, vfs.Replace(disk, dir, path+".tmp", path, make([]byte, 10_000)))
		disk.SetCapacity(10_000)
		write(n)
		require.Empty(t, cache.List(), name)
	}
}
