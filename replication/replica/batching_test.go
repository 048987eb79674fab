package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPausesOnlyWhileNobodyCanNotice(t *testing.T) {
	busy := streamRead{size: 100}
	for name, other := range map[string]streamRead{
		"acknowledgement": {size: 100, awaited: true},
		"client":          {size: 100, activity: 1},
	} {
		var b batching
		for range batchingAfter - 1 {
			require.False(t, b.pauses(busy), name)
		}
		require.True(t, b.pauses(busy), name)
		require.False(t, b.pauses(streamRead{size: batchedEnough}), name)
		require.True(t, b.pauses(busy), name)
		require.False(t, b.pauses(other), name)
		for range batchingAfter - 1 {
			require.False(t, b.pauses(streamRead{size: 100, activity: other.activity}), name)
		}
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
