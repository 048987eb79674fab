package gossip

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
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
	testrun.Tier2(t)
	n := &Node{d: &driver{lease: new(atomic.Int64), grace: new(atomic.Int64)}}
	n.d.grace.Store(int64(300 * time.Millisecond))
	for _, end := range []time.Duration{-1, 0, clock() + time.Hour} {
		n.d.lease.Store(int64(end))
		require.False(t, n.AwaitLease())
	}
	end := clock()
	n.d.lease.Store(int64(end))
	n.AwaitLease()
	require.GreaterOrEqual(t, clock()-end, 300*time.Millisecond)
	require.False(t, n.AwaitLease(), "the grace period is over for all commands")

	n.d.grace.Store(0)
	n.d.lease.Store(int64(clock()))
	require.False(t, n.AwaitLease())
}

// A view is published before its lease. A command that arrives in between must not get CLUSTERDOWN.
func TestAwaitLeaseOfNewView(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var node atomic.Pointer[Node]
	leased := make(chan bool, 1)
	a := startNode(t, "a", patient, func(c *Config) {
		c.Published = func(v *cluster.View) {
			if n := node.Load(); v.OK() && node.Swap(nil) != nil {
				go func() {
					n.AwaitLease()
					leased <- n.Leased() > 0
				}()
				time.Sleep(20 * time.Millisecond)
			}
		}
	})
	node.Store(a.Node)
	b := startNode(t, "b", patient)
	a.own(0, 0)
	b.own(1, slots.Count-1)
	b.meet(a)
	allOK(t, []*testNode{a, b})
	require.True(t, <-leased)
}
