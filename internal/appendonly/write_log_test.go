package appendonly

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
)

func TestImportsWithPausesCauseFewSaves(t *testing.T) {
	for _, pause := range []time.Duration{7 * time.Second, time.Minute, 4 * time.Minute} {
		var q importPause
		now, saves := time.Now(), 0
		for range 100 {
			q.importing(now)
			if q.least() <= pause {
				q.saving()
				saves++
			}
			now = now.Add(pause)
		}
		require.LessOrEqual(t, saves, 6, "one slot every %v", pause)

		q.importing(now.Add(time.Hour))
		require.Equal(t, importQuiet, q.least(), "the next reshard")
	}
}

// A start would load only the new RDB file, so no later import may count as being on disk.
func TestSaveThatTheImportLogDoesNotCoverEndsIt(t *testing.T) {
	fs := stallfs.New()
	n := newNode(t, fs, t.TempDir(), "appendonly", "no", "save", "3600 1")
	var l WriteLog
	l.Init(WriteLogOptions{Options: n.options, AOF: new(AOF), Importing: func() bool { return true },
		Changes: func() int64 { return 0 }})
	t.Cleanup(l.Close)
	release, err := l.BeginImport(true)
	require.NoError(t, err)
	release()
	require.True(t, l.AwaitSync(time.Now().Add(poll.Limit)))
	l.mu.Lock() // as a save that is about to decide
	require.False(t, l.AwaitSync(time.Now().Add(10*time.Millisecond)))
	l.mu.Unlock()

	dump := n.options.Config.Path("dbfilename")
	commit := l.BeginSave(dump, nil).Install
	require.NoError(t, os.WriteFile(dump+".tmp", []byte("a newer file"), 0o600))
	fs.Writes.Fails.Store(true)
	n.write(set("a"))
	require.NoError(t, commit(dump+".tmp", func() error { return os.Rename(dump+".tmp", dump) }))
	fs.Writes.Fails.Store(false)
	require.False(t, l.On())
	require.False(t, l.AwaitSync(time.Now().Add(poll.Limit)))
}

func TestDetachedWriterDoesNotCoverASave(t *testing.T) {
	fs := stallfs.New()
	n := startNode(t, fs, t.TempDir())
	require.True(t, n.SavePosition())
	w, resume := n.Current(), fs.Writes.Stall(t)
	w.do(func() { w.c.Next() }) // the writer sleeps, and the next append does not wake it
	n.ks.Gate(func() { n.state.Stream.Append(0, 0, []byte(strings.Repeat(set("a"), 100_000))) })
	saved := make(chan bool, 1)
	go func() { saved <- n.SavePosition() }()
	poll.Until(t, fs.Writes.Reached)
	fs.Bases.Fails.Store(true)
	w.cursor.Load().Detach()
	resume()
	require.False(t, <-saved)
}
