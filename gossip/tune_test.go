package gossip

import (
	"sync/atomic"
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

func TestAwaitLease(t *testing.T) {
	n := &Node{d: &driver{mesh: new(mesh), lease: new(atomic.Int64)}}
	n.d.mesh.setDeadAfter(200 * time.Millisecond)
	for _, end := range []time.Duration{-1, 0, clock() + time.Hour} {
		n.d.lease.Store(int64(end))
		require.False(t, n.AwaitLease())
	}
	end := clock()
	n.d.lease.Store(int64(end))
	n.AwaitLease()
	require.GreaterOrEqual(t, clock()-end, 300*time.Millisecond)
	require.False(t, n.AwaitLease(), "the grace period is over for all commands")

	n.d.mesh.setDeadAfter(time.Second)
	n.d.lease.Store(int64(clock()))
	require.False(t, n.AwaitLease())
}
