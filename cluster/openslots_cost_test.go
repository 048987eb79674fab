package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReplicaSyncsOnlyTheSlotsThatItsShardGains(t *testing.T) {
	for primary, synced := range map[string]bool{"": true, "2": false, "3": true, "4": false} {
		m := twoShards()
		withPeer(m, "4", func(r *Record) { r.Claims.Add(4) })
		hear := func(digit string, change func(*Record)) *Save {
			rec := m.nodes[id40(digit)].rec
			rec.Version.Seq++
			change(&rec)
			require.True(t, m.mergeRecord(&rec, rec.Append(nil)))
			return m.Ready().Save
		}
		if primary != "" {
			require.NoError(t, m.Replicate(0, id40(primary), true))
		}
		hear("2", func(r *Record) { r.Claims.Add(5) })
		save := hear("3", func(r *Record) { r.Claims.Add(5); r.ConfigEpoch = 200 })
		require.Equal(t, id40("3"), m.bound[5].id)
		require.Equal(t, synced, save.Sync, "replica of %q", primary)
	}
}

func TestAcknowledgementWakesSetSlot(t *testing.T) {
	s := servingSim(t, 1, 6)
	source, _ := s.openSlot5()
	acked := source.m.NextSlotsAck()
	closed := func() bool {
		select {
		case <-acked:
			return true
		default:
			return false
		}
	}
	require.False(t, closed())
	s.setSlot(source, func(m *Machine) error { return m.SetSlotStable(s.now, 5) })
	require.True(t, closed())
	acked = source.m.NextSlotsAck()
	require.False(t, closed())
}
