package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDivergenceEndsAManualFailover(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.awaitPause()
	h.call(h.replica, func(m *Machine) {
		m.SetData(Data{History: 7, Next: 7, Offset: 200, Synced: true, FromPrimary: true, Diverged: true})
		m.Reached(h.now)
		require.Equal(t, errFailoverDiverged, m.Failover(h.now, FailoverAgreed))
	})
	h.run(time.Second)
	require.Equal(t, h.primary.i, h.primaryOf(0).i)
	require.LessOrEqual(t, h.primary.held, h.now, "writes are still paused")
	require.False(t, h.primary.m.HandOver(h.now))
	require.Len(t, h.primary.view.Slots(Entrance{})[0].Nodes, 1)
	require.Contains(t, string(h.primary.view.AppendNodes(nil, Entrance{})), "slave,nofailover")
}
