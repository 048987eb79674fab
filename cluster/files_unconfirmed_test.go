package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Slots 4 and 5 were given to node 2, says the saved table. Slot 5 has come back since.
func TestOutdatedTableDeletesOnlyClaimedSlots(t *testing.T) {
	for name, load := range map[string]func(*Machine) *Machine{
		"loaded keys": func(m *Machine) *Machine {
			m = restarted(t, m)
			require.NoError(t, m.ReconcileLoaded(0, 0, slotSet(1, 4, 5)))
			return m
		},
		"inherited keys": func(m *Machine) *Machine {
			m = restarted(t, m)
			m.ReconcileInherited(0, slotSet(1, 4, 5))
			return m
		},
		"unfinished deletion": func(m *Machine) *Machine {
			m.loseKeys(slotSet(4, 5))
			return restarted(t, m)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := twoShards()
			require.NoError(t, m.AddSlots(0, ranges(t, "1 4 5")))
			m.Ready()
			require.NoError(t, m.SetSlotNode(0, 4, id40("2"), 0))
			require.NoError(t, m.SetSlotNode(0, 5, id40("2"), 0))
			m = load(m)
			deleted := slotSet()
			run := func() {
				for range 5 {
					for _, n := range m.order {
						n.knows = maxCount
					}
					m.Tick(m.now + time.Second)
					if r := m.Ready(); r.Lost != nil {
						deleted.Union(r.Lost)
						m.Deleted(m.now, r.Lost)
					}
				}
			}
			hear := func(digit string, claims string) {
				rec := m.nodes[id40(digit)].rec
				rec.Version.Seq++
				rec.Claims, _ = parseConfSlots(claims)
				require.True(t, m.mergeRecord(&rec, rec.Append(nil)))
				run()
			}
			run()
			require.Empty(t, deleted.String())
			hear("2", "2,4")
			require.Equal(t, "4", deleted.String())
			require.Equal(t, "5", m.doomed.String(), "node 3 may claim it")
			hear("3", "3")
			require.Equal(t, "4", deleted.String())
			require.Empty(t, m.doomed.String())
			require.Equal(t, []move{{5, id40("2")}}, moves(m.importing))
		})
	}
}

func TestRoleAndVoteAreSavedInNodesConfItself(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	require.True(t, m.Ready().Rewrite)
	m.becomePrimary()
	require.True(t, m.Ready().Rewrite)
	require.NoError(t, m.AddSlots(0, ranges(t, "1")))
	require.False(t, m.Ready().Rewrite)
	m.epochs.lastVote++
	m.save(true)
	require.True(t, m.Ready().Rewrite)
}
