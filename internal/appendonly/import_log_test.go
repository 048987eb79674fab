package appendonly

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestImportsWithPausesCauseFewSaves(t *testing.T) {
	for _, pause := range []time.Duration{7 * time.Second, time.Minute, 4 * time.Minute} {
		var q importPause
		now, saves := time.Now(), 0
		for range 100 {
			q.importing(now)
			if q.least() <= pause {
				q.saving(now.Add(q.least()))
				saves++
			}
			now = now.Add(pause)
		}
		require.LessOrEqual(t, saves, 6, "one slot every %v", pause)

		q.saving(now)
		q.importing(now.Add(time.Hour))
		require.Equal(t, importQuiet, q.least(), "the next reshard")
	}
}
