package fanout

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAbandonedHoldExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b brake
		release, err := b.hold(t.Context())
		require.NoError(t, err)
		began := time.Now()
		b.step(t.Context())()
		require.Equal(t, maxHold, time.Since(began))
		release()
		require.Zero(t, b.holds)
	})
}

func TestHoldWaitsForRunningSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b brake
		defer b.step(t.Context())()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := b.hold(ctx)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Zero(t, b.holds)
	})
}

// The rounds overlap, so without turns the brake would never be free.
func TestRoundsAndMigrationsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var b brake
		var steps, disturbed atomic.Int64
		var all sync.WaitGroup
		rounds := make([]int, 4)
		for i := range rounds {
			all.Go(func() {
				for ctx.Err() == nil {
					release, err := b.hold(ctx)
					if err != nil {
						_ = b.awaitRoundsTurn(ctx)
						continue
					}
					before := steps.Load()
					time.Sleep(time.Duration(10+3*i) * time.Millisecond)
					disturbed.Add(steps.Load() - before)
					release()
					rounds[i]++
				}
			})
		}
		for ctx.Err() == nil {
			done := b.step(t.Context())
			time.Sleep(time.Millisecond)
			steps.Add(1)
			done()
		}
		all.Wait()
		require.Zero(t, disturbed.Load())
		require.Greater(t, steps.Load(), int64(4000))
		for _, n := range rounds {
			require.Greater(t, n, 100)
		}
	})
}
