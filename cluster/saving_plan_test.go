package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPostponedChangesAreSavedLater(t *testing.T) {
	m := twoShards()
	m.Ready()
	ready := func(plan SavePlan) *Save {
		m.PlanSaves(plan)
		return m.Ready().Save
	}
	require.Nil(t, ready(SaveAll))

	m.sawEpoch(500)
	require.Nil(t, ready(SaveSynced))
	require.Nil(t, ready(SaveNew), "a command that changes nothing does not wait for the disk")
	require.Contains(t, string(ready(SaveAll).Text), "currentEpoch 500")
	require.Nil(t, ready(SaveAll))

	m.sawEpoch(600)
	require.Nil(t, ready(SaveSynced))
	m.save(true)
	save := ready(SaveSynced)
	require.True(t, save.Sync)
	require.Contains(t, string(save.Text), "currentEpoch 600")
	require.Nil(t, ready(SaveAll))
}

// In a reshard, a third primary gets the target's claim, SETSLOT NODE and the source's record. Only the first needs work.
func TestKnownSlotChangeCostsNothing(t *testing.T) {
	m := twoShards()
	withPeer(m, "4", func(r *Record) { r.Claims.Add(4) })
	hear := func(digit string, change func(*Record)) Ready {
		rec := m.nodes[id40(digit)].rec
		rec.Version.Seq++
		rec.Capabilities = ownCapabilities
		change(&rec)
		require.True(t, m.mergeRecord(&rec, rec.Append(nil)))
		return m.Ready()
	}
	hear("2", func(r *Record) { r.Claims.Add(5) })
	require.True(t, hear("4", func(r *Record) { r.Claims.Add(5); r.ConfigEpoch = 200 }).Save.Sync)

	require.NoError(t, m.SetSlotNode(0, 5, id40("4"), 0))
	require.True(t, new(m.Ready()).Empty())
	require.Nil(t, hear("2", func(r *Record) { r.Claims.Remove(5) }).View)

	m.SetSaveFailing(true)
	require.NoError(t, m.SetSlotNode(0, 5, id40("4"), 0))
	require.NotNil(t, m.Ready().Save, "the claim may not be on the disk")
}
