package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPausesOnlyWhileNobodyUsesTheReplica(t *testing.T) {
	for quiet, use := range map[time.Duration]streamRead{quietAfterWait: {awaited: true}, quietAfterClient: {activity: 1}} {
		var b batching
		for range batchingAfter - 1 {
			require.False(t, b.pauses(streamRead{}))
		}
		require.True(t, b.pauses(streamRead{}))
		require.False(t, b.pauses(streamRead{size: batchedEnough}))
		require.True(t, b.pauses(streamRead{}))
		require.False(t, b.pauses(use))
		require.False(t, b.pauses(streamRead{at: quiet - 1, activity: use.activity}))
		require.True(t, b.pauses(streamRead{at: quiet, activity: use.activity}))
	}
}

func TestDoesNotPauseForAnIdlePrimary(t *testing.T) {
	var b batching
	for range batchingAfter {
		b.pauses(streamRead{size: 100})
	}
	for range 2 * batchingAfter {
		require.False(t, b.pauses(streamRead{size: 100, waited: busyWait}))
		require.False(t, b.pauses(streamRead{size: 100}))
	}
}
