package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/recency"
	"clusternode/slots"
)

// restarted is the machine that a restart makes of m.
func restarted(t *testing.T, m *Machine) *Machine {
	m.RequestSave()
	saved, err := ParseConf(m.Ready().Save.Text)
	require.NoError(t, err)
	return New(m.cfg, saved, time.Second, 2)
}

func slotSet(list ...slots.Slot) *slots.Set {
	set := new(slots.Set)
	for _, s := range list {
		set.Add(s)
	}
	return set
}

// twoShards is a node that knows the primaries 2 and 3, which own the slots 2 and 3.
func twoShards() *Machine {
	m := lone(nil)
	withPeer(m, "2", func(r *Record) { r.Claims.Add(2) })
	withPeer(m, "3", func(r *Record) { r.Claims.Add(3) })
	m.Ready()
	return m
}

func replicated(history, previous uint32) Data {
	return Data{Offset: 100, History: history, Next: history, Previous: previous, Synced: true, FromPrimary: true}
}

func TestFilesOfAFormerShard(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	m.SetData(replicated(21, 20))
	require.NoError(t, m.Replicate(0, id40("3"), true))
	require.True(t, restarted(t, m).AcceptsFile(21, slotSet(2)), "it is still the node's data, and counts for nothing")

	m.SetData(replicated(30, 0))
	m.SetData(replicated(31, 30))
	m = restarted(t, m)
	for _, filled := range []*slots.Set{slotSet(), slotSet(2), slotSet(3)} { // the slots may have moved too
		require.False(t, m.AcceptsFile(20, filled))
		require.False(t, m.AcceptsFile(21, filled))
		require.True(t, m.AcceptsFile(31, filled))
	}
	require.True(t, m.AcceptsFile(30, slotSet(2, 3)))
	require.True(t, m.AcceptsFile(32, slotSet(3)), "an ID that was not saved in time")
	require.False(t, m.AcceptsFile(19, slotSet(2)), "an ID that is forgotten")

	require.NoError(t, m.Reset(0, ResetRequest{Empty: true}))
	require.True(t, m.AcceptsFile(21, slotSet(2)))
	require.NoError(t, m.AddSlots(0, ranges(t, "2")))
	require.True(t, restarted(t, m).AcceptsFile(21, slotSet(2)), "it has been restored")
}

func TestFilesAfterReturningToAShard(t *testing.T) {
	m := twoShards()
	for _, step := range []struct {
		primary string
		history uint32
	}{{"2", 20}, {"3", 30}, {"2", 21}} {
		require.NoError(t, m.Replicate(0, id40(step.primary), true))
		m.SetData(replicated(step.history, 0))
		m = restarted(t, m)
	}
	require.Equal(t, []uint32{20, 21}, m.dataset.histories)
	require.True(t, m.AcceptsFile(20, slotSet(2)))
	require.False(t, m.AcceptsFile(30, slotSet(2)))
}

// A replica that is reset continues the history of its shard. That it knows the ID when it returns proves nothing.
func TestFilesAfterResetAndReturn(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	require.NoError(t, m.Reset(0, ResetRequest{Empty: true}))
	m.SetData(Data{Offset: 200, History: 40, Next: 40, Previous: 20})
	withPeer(m, "2", func(r *Record) { r.Claims.Add(2) })
	m.Ready()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	require.False(t, restarted(t, m).AcceptsFile(40, slotSet(2)))
}

// The server stops replicating and deletes its keys only after nodes.conf is saved. It may crash at any point between.
func TestFilesOfAReleasedReplica(t *testing.T) {
	released := func(t *testing.T) *Machine {
		m := twoShards()
		require.NoError(t, m.Replicate(0, id40("2"), true))
		m.SetData(replicated(20, 0))
		m.Ready()
		m.release()
		return m
	}
	t.Run("the server still replicates", func(t *testing.T) {
		m := released(t)
		m.SetData(replicated(20, 0))
		require.False(t, restarted(t, m).AcceptsFile(20, slotSet(2)))
	})
	t.Run("the keys have a new replication ID", func(t *testing.T) {
		m := released(t)
		m.SetData(Data{Offset: 100, History: 20, Next: 40, Previous: 20})
		m.ReconcileInherited(0, slotSet(2))
		m = restarted(t, m)
		require.Equal(t, []uint32{40}, m.dataset.histories)
		require.NoError(t, m.ReconcileLoaded(0, 40, slotSet(2)))
		require.Empty(t, m.importing)
	})
	t.Run("a later promotion keeps its keys", func(t *testing.T) {
		m := released(t)
		require.NoError(t, m.Replicate(0, id40("3"), true))
		m.SetData(replicated(30, 0))
		m.becomePrimary()
		m.ReconcileInherited(0, slotSet(2))
		m = restarted(t, m)
		require.NoError(t, m.ReconcileLoaded(0, 30, slotSet(2)))
		require.Len(t, m.importing, 1)
	})
}

// The nodes.conf of a release has the histories of both shards in one list.
func TestFilesOfAFormerShardWithReleasedConf(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("3"), true))
	m.dataset.foreign, m.dataset.histories = false, []uint32{20, 30}
	m = restarted(t, m)
	require.False(t, m.AcceptsFile(20, slotSet(2)))
	require.True(t, m.AcceptsFile(30, slotSet(3)))
}

// A synchronous replica saves its snapshot before it loads it, so it can restart with the file before its data counts.
func TestFileOfARejoinedShardIsNotRedundant(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	m.noteShardRedundant()
	require.NoError(t, m.Replicate(0, id40("3"), true))
	m.SetData(replicated(30, 0))
	m.noteShardRedundant()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m = restarted(t, m)
	require.True(t, m.dataset.foreign)

	m.doubtRedundancy(30, slotSet(3))
	require.True(t, m.files.redundant.slots.Has(3), "the file of the shard that it has left")
	m.doubtRedundancy(20, slotSet(2))
	require.False(t, m.files.redundant.slots.Has(2))
}

func TestNewShardIDKeepsFiles(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	m.joinShard(id40("9"))
	m.SetData(replicated(21, 20))
	require.True(t, restarted(t, m).AcceptsFile(20, slotSet(2)))
}

func TestRestartsOfAReplicaKeepTheOrderOfHistories(t *testing.T) {
	m := twoShards()
	require.NoError(t, m.Replicate(0, id40("2"), true))
	m.SetData(replicated(20, 0))
	m.SetData(replicated(21, 20))
	for random := range uint32(2 * maxPast) {
		m = restarted(t, m)
		m.SetData(Data{History: 100 + random, Next: 100 + random, Loading: true})
		m.SetData(Data{Offset: 50, History: 20, Next: 20, Synced: true})
	}
	require.Equal(t, []uint32{20, 21}, m.dataset.histories)
}

// A synchronous primary whose file is older than all that it remembers must not win against its members.
func TestUnknownHistoriesCompareByOffset(t *testing.T) {
	m := lone(nil)
	n := withPeer(m, "2", func(r *Record) { r.Primary = m.ID() })
	m.dataset.histories = []uint32{20, 21}
	m.self.rec.sync.members = listOf([]incarnation{m.incarnation(), n.incarnation()})
	hasMore := func(replica, own Position) bool {
		n.history, m.data = replica.History, Data{History: own.History, Offset: own.Offset}
		n.pulse.offset.Store(replica.Offset)
		return m.copies().compare(n) == recency.Newer
	}
	require.True(t, hasMore(Position{21, 10}, Position{20, 500}))
	require.True(t, hasMore(Position{21, 500}, Position{99, 10}))
	require.True(t, hasMore(Position{99, 500}, Position{21, 10}))
	require.False(t, hasMore(Position{99, 10}, Position{21, 500}))
}

func TestReconcileLoaded(t *testing.T) {
	const own, unassigned, given, abandoned, alien = 1, 9, 4, 5, 2
	for _, c := range []struct {
		name              string
		sync              bool
		history           uint32
		doomed, importing *slots.Set
	}{
		{"async", false, 10, slotSet(given), slotSet(abandoned, alien)},
		{"sync", true, 10, slotSet(given, abandoned, alien), slotSet()},
		{"sync with a file from elsewhere", true, 99, slotSet(given), slotSet(abandoned, alien)},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := twoShards()
			m.SetData(Data{History: 10, Next: 10})
			require.NoError(t, m.AddSlots(0, ranges(t, "1 4 5")))
			m.Ready()
			require.NoError(t, m.SetSlotNode(0, given, id40("2"), 0))
			require.NoError(t, m.SetSlotNode(0, abandoned, id40("2"), 0))
			require.NoError(t, m.SetSlotImporting(0, abandoned, id40("2"), 0))
			m.Ready()
			require.NoError(t, m.SetSlotStable(0, abandoned))
			if m = restarted(t, m); c.sync {
				m.self.rec.sync.members = listOf([]incarnation{m.incarnation()})
			}

			require.NoError(t, m.ReconcileLoaded(0, c.history, slotSet(own, unassigned, given, abandoned, alien)))
			require.Equal(t, "1 9", m.self.slots.String())
			require.Equal(t, c.doomed.String(), m.doomed.String())
			require.Equal(t, c.importing.String(), slotSet(sortedKeys(m.importing)...).String())
		})
	}
}

func TestReconcileInherited(t *testing.T) {
	const own, given, alien, unassigned = 1, 2, 3, 9
	for _, c := range []struct {
		sync, replicated bool
		doomed           string
	}{{true, true, "2-3"}, {false, true, ""}, {false, false, "2"}} {
		m := twoShards()
		require.NoError(t, m.AddSlots(0, ranges(t, "1")))
		m.files.slots.Add(given)
		if m.files.replicated = c.replicated; c.sync {
			m.self.rec.sync.members = listOf([]incarnation{m.incarnation()})
		}
		m.ReconcileInherited(0, slotSet(own, given, alien, unassigned))
		require.Equal(t, c.doomed, m.doomed.String())
		require.Equal(t, c.doomed != "", m.files.slots.Has(given), "keys that are kept must also survive a restart")
	}
}
