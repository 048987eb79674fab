package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/recency"
	"clusternode/slots"
)

func TestWhichReplicaHasAllOfAFile(t *testing.T) {
	file := recency.Copy{ID: 7, Seen: 2, Offset: 100}
	replica := func(id uint32, seen int, offset int64, change func(*replicaCopy)) replicaCopy {
		r := replicaCopy{newNode("r"), recency.Copy{ID: id, Seen: seen, Offset: offset, Running: true}, true}
		r.copy.drained = drainedIntact
		if change != nil {
			change(&r)
		}
		return r
	}
	diverged := func(r *replicaCopy) { r.rec.Diverged = true }
	standby := func(r *replicaCopy) { r.mayServe = false }
	noFailover := func(r *replicaCopy) { r.rec.NoFailover = true }
	differs := func(r *replicaCopy) { r.copy.drained = drainedDiffers }
	receiving := func(r *replicaCopy) { r.copy.drained = notDrained }
	for name, c := range map[string]struct {
		replicas []replicaCopy
		want     int // -1: none
	}{
		"the same data":                  {[]replicaCopy{replica(7, 2, 100, nil)}, 0},
		"the same offset, other data":    {[]replicaCopy{replica(7, 2, 100, differs)}, -1},
		"a tie with other data":          {[]replicaCopy{replica(7, 2, 100, differs), replica(7, 2, 100, nil)}, 1},
		"a greater offset, other data":   {[]replicaCopy{replica(7, 2, 101, differs)}, 0},
		"another is still receiving":     {[]replicaCopy{replica(7, 2, 120, nil), replica(7, 2, 110, receiving)}, -1},
		"one byte less":                  {[]replicaCopy{replica(7, 2, 99, nil)}, -1},
		"a later ID":                     {[]replicaCopy{replica(8, 3, 150, nil)}, 0},
		"a later ID with a lower offset": {[]replicaCopy{replica(8, 3, 50, nil)}, -1},
		"an earlier ID":                  {[]replicaCopy{replica(6, 1, 500, nil)}, -1},
		"an unknown ID":                  {[]replicaCopy{replica(9, 0, 500, nil)}, -1},
		"the better of two":              {[]replicaCopy{replica(7, 2, 110, nil), replica(7, 2, 120, nil)}, 1},
		"a tie with no-failover":         {[]replicaCopy{replica(7, 2, 100, noFailover), replica(7, 2, 100, nil)}, 1},
		"a diverged replica has more":    {[]replicaCopy{replica(7, 2, 100, nil), replica(7, 2, 120, diverged)}, -1},
		"a standby has more":             {[]replicaCopy{replica(7, 2, 110, nil), replica(7, 2, 120, standby)}, -1},
		"a standby has as much":          {[]replicaCopy{replica(7, 2, 110, standby), replica(7, 2, 110, nil)}, 1},
		"another cannot be compared":     {[]replicaCopy{replica(7, 2, 110, nil), replica(9, 0, 50, nil)}, -1},
	} {
		hasAll := func(r replicaCopy) bool { return r.hasAllOf(file, c.replicas) }
		require.Equal(t, c.want, slices.IndexFunc(c.replicas, hasAll), name)
	}
	restored := recency.Copy{ID: 9, Offset: 1, Restored: true}
	latest := replica(7, 2, 100, func(r *replicaCopy) { r.data.Latest = true })
	require.False(t, latest.hasAllOf(restored, []replicaCopy{latest}))
}

// restartLoading restarts the primary with its lock. It never finishes its load.
func (h manualFailoverShard) restartLoading() {
	h.loadSlowly(time.Hour)
	h.primary.m.files.live = true
	h.has(h.primary, 7, 100)
	h.call(h.primary, (*Machine).RequestSave)
	h.restart(Data{Loading: true, History: 9, Next: 9, File: Position{7, 50}})
}

// askReplica requests the failover from a replica that is still receiving, as only a synchronous shard does by itself.
func (h manualFailoverShard) askReplica() {
	h.run(time.Second)
	require.Empty(h.t, h.primary.m.recovery.successor)
	h.call(h.primary, func(m *Machine) { m.askSuccessor(m.nodes[h.replica.id()], successor.Wait{}) })
}

// The replica has the offset of the files, but has evicted keys or has not seen the end of its link. The primary serves
// as soon as it has loaded them.
func TestNoEarlyFailoverToADoubtfulReplica(t *testing.T) {
	for _, d := range []Data{{Differs: true}, {Receiving: true}} {
		h := newManualFailoverShard(t)
		d.History, d.Next, d.Offset, d.Synced, d.FromPrimary = 7, 7, 50, true, true
		h.replica.m.SetData(d)
		h.restartLoading()
		h.run(3 * time.Second)
		require.True(t, h.primary.m.self.owner())
		h.call(h.primary, func(m *Machine) { m.SetData(Data{History: 7, Next: 9, Previous: 7, Offset: 50}) })
		h.until(time.Second, "the end of recovery", func() bool { return !h.primary.m.recovering() })
		require.True(t, h.primary.m.self.owner())
	}
}

func TestEarlyFailoverRetainsOnlyUnprovenData(t *testing.T) {
	for _, differs := range []bool{false, true} {
		h := newManualFailoverShard(t)
		h.replica.m.SetData(Data{History: 7, Next: 7, Offset: 100, Synced: true, FromPrimary: true, Differs: differs})
		h.restartLoading()
		h.until(time.Second, "the failover", func() bool { return !h.primary.m.self.primary() })
		h.run(time.Second)
		verdict := func(loaded Data) discard.Action {
			m := h.primary.m
			loaded.History, loaded.Synced = loaded.Next, true
			m.SetData(loaded)
			return discard.Decide(discard.Evidence{Path: discard.Snapshot, Sender: new(m.JudgePrimary(h.now, 0, &slots.Set{}))}).Action
		}
		require.Equal(t, !differs, verdict(Data{Next: 7, Offset: 50}) == discard.Discard)
		for _, d := range []Data{{Next: 7, Offset: 51}, {Next: 8, Offset: 50}, {Next: 7, Offset: 50, Edited: true}, {Next: 7, Offset: 50, Differs: true}} {
			require.Equal(t, discard.Retain, verdict(d), "%+v", d)
		}
	}
}

// The replica's socket has acknowledged writes that are not in the primary's RDB file.
func TestEarlyFailoverWaitsForTheEndOfTheStream(t *testing.T) {
	h := newManualFailoverShard(t)
	h.replica.m.SetData(Data{History: 7, Next: 7, Offset: 100, Synced: true, FromPrimary: true, Receiving: true})
	h.restartLoading()
	h.askReplica()
	h.takesOverOnlyWith(7, 120)
}

// A copy of the directory has run since the previous process, and may still have a lease.
func TestNoEarlyFailoverAfterAnotherProcess(t *testing.T) {
	h := newManualFailoverShard(t)
	h.restartLoading()
	other := h.primary.m.self.rec
	other.Version.Boot.Nonce--
	h.call(h.primary, func(m *Machine) { h.must(m.Merge(h.now, appendRecord([]byte{deltaFormat}, other.Append(nil)))) })
	h.run(3 * time.Second)
	require.True(t, h.primary.m.self.owner())
	require.Empty(t, h.primary.m.recovery.successor)
}

// The replica that was asked restarts with an old file. CLUSTER FAILOVER must not promote it.
func TestEarlyFailoverForgetsARestartedReplica(t *testing.T) {
	h := newManualFailoverShard(t)
	h.replica.m.SetData(Data{History: 7, Next: 7, Offset: 100, Synced: true, FromPrimary: true, Receiving: true})
	h.restartLoading()
	h.askReplica()
	h.crash(h.replica.i)
	h.replica.kept = Data{History: 7, Next: 7, Offset: 20, Synced: true}
	h.start(h.replica.i)
	h.run(time.Second)
	h.failover()
	h.run(3 * time.Second)
	require.False(t, h.replica.m.self.primary())
}

// The file may be a retained one, with writes that a failover has cut off.
func TestALaterHistoryProvesNothing(t *testing.T) {
	file, end := recency.Copy{Seen: 1, Offset: 100}, Position{History: 7, Offset: 100}
	for _, history := range []uint32{7, 8} {
		r := replicaCopy{
			node: &node{id: "successor", history: history},
			data: recency.Copy{Seen: 1, Offset: 150, Running: true}, mayServe: true,
		}
		r.copy.drained = drainedIntact
		require.True(t, r.replaces(file))
		proof := proveSuccessor("successor", []replicaCopy{r}, file, end)
		require.Equal(t, history == end.History, proof != successorProof{})
	}
}
