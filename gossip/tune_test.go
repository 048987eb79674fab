package gossip

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A link that has closed is dialled again before the node timeout ends, by either side.
func TestDialPausesFitTheTimeout(t *testing.T) {
	var m mesh
	for _, timeout := range []time.Duration{100 * time.Millisecond, 200 * time.Millisecond, 999 * time.Millisecond} {
		m.setDeadAfter(timeout)
		require.Less(t, m.shortened(flapPause)+2*m.shortened(firstDialDelay), timeout)
	}
	m.setDeadAfter(time.Nanosecond)
	require.Positive(t, m.dialDelay())
	m.setDeadAfter(time.Second)
	require.Equal(t, maxBackOff, m.shortened(maxBackOff))
}
