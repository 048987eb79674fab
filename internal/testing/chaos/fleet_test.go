//go:build oracle

package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestAutopilotLifeCycle is the life cycle of `make kubernetes`, on processes.
func TestAutopilotLifeCycle(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	f := NewFleet(t, server(t))
	all := []int{0, 1, 2, 3, 4, 5}
	f.Start(all...)
	started := time.Now()
	f.AwaitServing()
	t.Logf("six nodes serve %v after the last one's start", time.Since(started).Round(time.Millisecond))
	w := f.Write()
	settle := func(shards int) {
		f.AwaitReady()
		f.AwaitIdle(shards)
		w.AwaitWrites()
	}
	settle(3)

	f.Kill(all...)
	f.Start(all...)
	settle(3)

	primary := 0
	for !strings.Contains(f.Ask(primary, "INFO", "replication"), "role:master") {
		primary++
	}
	f.Kill(primary)
	f.LoseVolume(primary)
	f.Start(primary)
	settle(3)

	for _, pod := range all {
		f.Stop(pod)
		f.Start(pod)
		f.AwaitReady()
	}
	settle(3)

	before := w.Errors.Load()
	f.Scale("--shards", "4", "--no-wait")
	f.Start(6, 7)
	f.Scale("--shards", "4")
	settle(4)
	f.Scale("--shards", "2")
	w.AwaitWrites()
	require.Equal(t, before, w.Errors.Load(), "clients see errors while the cluster scales: %v", w.LastError())
	f.Stop(7, 6, 5, 4)
	settle(2)
	t.Logf("none of %d acknowledged writes was lost", w.Check())
}
