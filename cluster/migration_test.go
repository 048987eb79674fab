package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// TestMovesInConf: what moves of slots mean outlives a restart.
func TestMovesInConf(t *testing.T) {
	restart := func(m *Machine) (*Machine, Ready) {
		m.Ready()
		saved, err := ParseConf(m.conf())
		require.NoError(t, err, "%s", m.conf())
		again := New(m.cfg, saved, time.Second, 2)
		r := again.Ready()
		require.Nil(t, r.Lost)
		claim := m.nodes[id40("2")].rec // keys are deleted only after their slot's owner is heard from
		claim.Version.Seq++
		again.mergeRecord(&claim, claim.Append(nil))
		again.Ready()
		r.Lost = heard(again).Lost
		return again, r
	}
	set := func(text string) *slots.Set {
		set, err := slots.ParseSet(text)
		require.NoError(t, err)
		return set
	}
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))

	// The source serves them no more, and asks whose they are.
	require.NoError(t, m.Offer(0, p.id, set("3 5-7")))
	m.migration.outgoing.token, m.migration.outgoing.epoch = 1<<63|5, 9
	again, r := restart(m)
	require.Equal(t, outgoingMigration{to: p.id, slots: *set("3 5-7"), token: 1<<63 | 5, epoch: 9, at: time.Second, mine: map[string]bool{}}, again.migration.outgoing)
	require.Equal(t, set("3 5-7"), r.View.Held)
	require.Nil(t, r.Lost)

	// What came in goes, and what the target had claimed provisionally is the source's again.
	m.migration.outgoing = outgoingMigration{}
	require.NoError(t, m.Import(0, p.id, set("150-160 170")))
	again, r = restart(m)
	require.Equal(t, set("150-160 170"), r.Lost)
	require.Equal(t, set("150-160 170"), r.View.Hidden)
	require.True(t, again.self.rec.Incoming.Empty())
	told := func() *slots.Set { // what a replica that takes over deletes, too
		rec, err := ParseRecord(again.own.encoded)
		require.NoError(t, err)
		return &rec.Incoming
	}
	require.Equal(t, set("150-160 170"), told())
	again.Deleted(0, set("150-160"))
	again.Ready()
	require.Equal(t, set("170"), told())
	require.NoError(t, m.Take(0, p.id, set("170")))
	m.migration.makeProvisionalClaim(p.epoch(), 200)
	require.Equal(t, m.self, m.bound[170])
	again, r = restart(m)
	require.Equal(t, p.id, again.bound[170].id)
	require.Equal(t, set("150-160 170"), r.Lost)

	// So does what was being deleted when the node ended.
	again.Deleted(0, set("150-160"))
	_, r = restart(again)
	require.Equal(t, set("170"), r.Lost)
}

// TestEpochOfMove: provisional claims do not make what else the target has worth more, and voters
// have to know that the epoch is gone before it counts.
func TestEpochOfMove(t *testing.T) {
	m := lone(nil)
	giver := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
	voter := withPeer(m, "3", func(r *Record) { r.Claims.AddRange(slots.Range{First: 300, Last: 400}) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	set, before := slots.Set{}, m.self.epoch()
	set.AddRange(slots.Range{First: 100, Last: 110})
	require.NoError(t, m.Import(0, giver.id, &set))
	require.NoError(t, m.Take(0, giver.id, &set))
	epoch := m.epochs.current + 5
	m.migration.makeProvisionalClaim(giver.epoch(), epoch)
	m.Ready()
	require.Equal(t, before, m.self.epoch())
	require.Equal(t, epoch+1, m.epochs.current, "of the next election")

	voter.knows, voter.reached = m.own.seq, epoch
	m.migration.noteClaimAnswer(voter, 0)
	require.NotZero(t, m.migration.incoming.seq, "it may still vote for this epoch")
	voter.reached = epoch + 1
	m.migration.noteClaimAnswer(voter, 0)
	require.Zero(t, m.migration.incoming.seq)
	require.Equal(t, epoch, m.self.epoch())
	require.Equal(t, m.self, m.bound[100])
}

// A target that kept the slots would split its shard, and serve them without a replica.
func TestReplacedTargetGivesUpItsProvisionalClaim(t *testing.T) {
	m := lone(func(c *Config) { c.AllowReplicaMigration = false })
	giver := withPeer(m, "2", func(r *Record) { r.Claims.Add(100) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	require.NoError(t, m.Import(0, giver.id, slotSet(100)))
	require.NoError(t, m.Take(0, giver.id, slotSet(100)))
	m.migration.makeProvisionalClaim(giver.epoch(), 200)
	m.Ready()

	successor := withPeer(m, "3", func(r *Record) {
		r.Shard, r.fence = m.self.rec.Shard, epochFence{replaced: m.ID(), replacedAt: r.ConfigEpoch}
		r.Claims.AddRange(slots.Range{First: 0, Last: 10})
	})
	m.Ready()
	require.Equal(t, successor.id, m.self.rec.Primary)
	require.Equal(t, giver, m.bound[100])
}

// With two primaries the majority needs the source, also when it gives its last slot.
func TestTakerAsksAGiverThatHasNoSlotsLeft(t *testing.T) {
	m := lone(nil)
	giver := withPeer(m, "2", func(r *Record) { r.Claims.Add(100) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	require.NoError(t, m.Import(0, giver.id, slotSet(100)))
	require.NoError(t, m.Take(0, giver.id, slotSet(100)))
	giver.since = 0
	m.migration.makeProvisionalClaim(giver.epoch(), 200)
	require.NotZero(t, giver.since, "a heartbeat is outstanding")

	giver.nextPing = time.Hour
	m.migration.noteClaimAnswer(giver, m.now+1)
	require.LessOrEqual(t, giver.nextPing, m.now+m.soon(giver))
}

// The source's claim would beat that of a replica which is elected for an earlier epoch, and end with its demotion.
func TestVoterLetsSourceTakeSlotsBackOnlyWithoutElection(t *testing.T) {
	m := lone(nil)
	source := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	released := m.epochs.current + 3
	ask := func() Ready {
		m.migration.step(source, moveMessage{
			step: moveWhose, token: 1, epoch: m.doc.stamp(), over: released, slots: *slotSet(100),
		})
		return m.Ready()
	}
	m.noteVote(openVote{place: source.id, by: id40("3"), epoch: released - 1})
	require.Empty(t, ask().Send)

	m.endVotes(func(*openVote) bool { return true })
	r := ask()
	require.Len(t, r.Send, 1)
	require.Greater(t, m.epochs.current, released)
	require.True(t, r.Save.Sync)
}
