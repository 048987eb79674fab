package appendonly

import (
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
