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

func TestEndOfAnArrivalWaitsForTheNextTick(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.SetSlotImporting(0, 2, id40("2"), 0))
	require.NoError(t, m.SetSlotNode(0, 2, m.ID(), 0))
	m.Ready()
	changes := m.SlotChanges()
	withPeer(m, "2", func(r *Record) { r.Version.Seq++ })
	m.Ready()
	require.Equal(t, changes, m.SlotChanges())
	require.Len(t, m.slotRepl.sent, 1)
	m.Tick(0)
	m.Ready()
	require.Equal(t, changes+1, m.SlotChanges())
	require.Empty(t, m.slotRepl.sent)
}

func TestLossOfASlotIsNotSentToOtherShardsReplicas(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.AddSlots(0, ranges(t, "5-6")))
	withPeer(m, "4", func(r *Record) { r.Primary = id40("2") })
	withPeer(m, "5", func(r *Record) { r.Primary = m.ID() })
	m.Ready()
	for _, n := range m.order {
		n.link = true
	}
	withPeer(m, "2", func(r *Record) { r.Version.Seq++; r.Claims = *slotSet(2, 5) })
	var told []string
	for _, s := range m.Ready().Send {
		if kind(s.Body[0]) == kindDelta {
			told = append(told, s.To[:1])
		}
	}
	require.Equal(t, []string{"2", "3", "5"}, told)
}
