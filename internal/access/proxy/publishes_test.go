package proxy

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFenceAwaitsPublishesInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var publishes Publishes
		passes := func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return publishes.Await(ctx)
		}
		require.True(t, passes())
		stalled := publishes.Begin()
		require.False(t, passes())
		require.False(t, passes(), "after a wait that has given up")

		// One message or another is always in progress.
		done := make(chan struct{})
		go func() {
			defer close(done)
			for range 1000 {
				next := publishes.Begin()
				stalled.End()
				stalled = next
				time.Sleep(10 * time.Millisecond)
			}
		}()
		require.True(t, passes())
		<-done
	})
}
