package cli

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestInterruptedSyncHasTheLastWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	feeds := map[string]string{"stream": "", "tracking": "-psync", "passes": "-psync -client|tracking"}
	for name, rules := range feeds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
			from, to := source.servers[0], target.servers[0]
			source.on(from, "SET a 1; SET gone 1; SETRANGE large 9000000 x; XADD s 1 f v; XGROUP CREATE s g 0")
			source.on(from, "XREADGROUP GROUP g c STREAMS s >")
			r := startSync(t, target, source, append(source.restrict(rules), "--yes", "--rate", "0")...)
			r.await("synced", "")
			if rules != "" {
				r.await("notice", "has found no difference")
			}
			target.on(to, "CLIENT PAUSE 600000 WRITE")
			source.on(from, "INCR a; DEL gone; APPEND large y; XACK s g 1")
			r.interrupt()
			r.await("notice", "Copying the last writes")
			target.on(to, "CLIENT UNPAUSE")
			r.await("stopped", "every write from before the interrupt")
			require.Zero(t, r.wait())
			requireSameData(t, source, target)
		})
	}
}

func TestInterruptedSyncFailsWithoutTheLastWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "SET a 1")
	r := startSync(t, target, source, append(source.restrict("-psync"), "--yes")...)
	r.await("notice", "has found no difference")
	source.restrict("-psync -scan")
	r.interrupt()
	r.await("error", "may lack the last writes")
	require.Equal(t, exitProblems, r.wait())
}

// The commands of Redis do not reproduce a top-k sketch. A write to the target stands in for its random numbers.
func TestInterruptedSyncCopiesSketchesAgain(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "TOPK.RESERVE top 5")
	r := startSync(t, target, source, "--yes")
	r.await("synced", "")
	source.on(source.servers[0], "TOPK.ADD top a")
	target.on(target.servers[0], "CLIENT IMPORT-WATCH drift ON; TOPK.ADD top b")
	r.interrupt()
	require.Empty(t, r.await("stopped", "").Warnings)
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
}

// A key that is copied again has writes that the stream has yet to deliver.
func TestInterruptedSyncRepeatsNoWrite(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "TOPK.RESERVE top 5")
	r := startSync(t, target, source, "--yes")
	r.await("synced", "")
	var writer sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer writer.Wait()
	defer stop()
	// Each write has a larger increment, so that a repeated one gives a count that the source never had.
	var counts sync.Map
	writer.Go(func() {
		for step, count := int64(1), int64(0); ctx.Err() == nil && step < 50_000; step++ {
			count += step
			counts.Store(count, true)
			source.client.Do(ctx, "TOPK.INCRBY", "top", "a", step)
		}
	})
	count := func() int64 {
		return client.IntegerOf(target.do(target.servers[0], "TOPK.COUNT", "top", "a").Elems[0])
	}
	poll.Until(t, func() bool { return count() > 0 })
	r.interrupt()
	r.await("stopped", "")
	require.Zero(t, r.wait())
	_, existed := counts.Load(count())
	require.True(t, existed)
}
