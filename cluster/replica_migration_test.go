package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/migration"
	"clusternode/slots"
)

// TestWantsReplica: a primary that had a replica wants another one, unless it was taken away.
func TestWantsReplica(t *testing.T) {
	m := lone(nil)
	require.NoError(t, m.AddSlots(0, ranges(t, "0-9")))
	require.False(t, m.self.rec.WantsReplica, "a cluster without replicas")
	follow := func(seq uint64, whom string) *node {
		return withPeer(m, "2", func(r *Record) { r.Version.Seq, r.Primary = seq, whom })
	}
	follow(1, m.ID())
	require.True(t, m.self.rec.WantsReplica)
	follow(2, "")
	require.False(t, m.self.rec.WantsReplica, "an admin gave it another role")
	follow(3, m.ID()).fail = true
	require.NoError(t, m.Forget(0, id40("2")))
	require.True(t, m.self.rec.WantsReplica, "it failed, and was forgotten then")
	saved, err := ParseConf(m.conf())
	require.NoError(t, err)
	require.True(t, New(m.cfg, saved, time.Second, 2).self.rec.WantsReplica)

	withPeer(m, "3", func(r *Record) { r.Primary = m.ID() })
	require.NoError(t, m.Forget(0, id40("3")))
	require.False(t, m.self.rec.WantsReplica, "it worked, and was forgotten")
}

// TestFirstSlotWantsReplica: a primary that gets slots where the others have replicas wants one.
func TestFirstSlotWantsReplica(t *testing.T) {
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 0, Last: 99}) })
	withPeer(m, "3", func(r *Record) { r.Primary = p.id })
	m.Ready()
	require.False(t, m.self.rec.WantsReplica)
	require.NoError(t, m.SetSlotImporting(0, 7, p.id, 0))
	require.NoError(t, m.SetSlotNode(0, 7, m.ID(), 0))
	require.True(t, m.self.rec.WantsReplica)
}

// TestMigrationIsAsked: who is told what, and when nobody moves.
func TestMigrationIsAsked(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Machine)
		moves  bool
	}{
		"the spare replica":                  {func(*Machine) {}, true},
		"cluster-allow-replica-migration no": {func(m *Machine) { m.cfg.AllowReplicaMigration = false }, false},
		"cluster-migration-barrier 2":        {func(m *Machine) { m.cfg.MigrationBarrier = 2 }, false},
		"nobody decides":                     {func(m *Machine) { m.cfg.Migration = nil }, false},
		"the orphan never had one":           {func(m *Machine) { m.nodes[id40("3")].rec.WantsReplica = false }, false},
		"the orphan has failed":              {func(m *Machine) { m.nodes[id40("3")].fail = true }, false},
		"the orphan has one that is away":    {func(m *Machine) { withPeer(m, "5", func(r *Record) { r.Primary = id40("3") }).pfail = true }, false},
		"the orphan has one that cannot take over": {func(m *Machine) {
			withPeer(m, "5", func(r *Record) { r.Primary, r.NoFailover = id40("3"), true })
		}, true},
		"its primary is silent":     {func(m *Machine) { m.nodes[id40("2")].pfail = true }, false},
		"a handover is under way":   {func(m *Machine) { m.failover.manual.stage = manualWaiting }, false},
		"its sibling has failed":    {func(m *Machine) { m.nodes[id40("f")].fail = true }, false},
		"its primary has just died": {func(m *Machine) { m.nodes[id40("2")].since = m.now }, false},
		"its sibling has just died": {func(m *Machine) { m.nodes[id40("f")].since = m.now }, false},
	} {
		m := lone(func(c *Config) {
			c.Migration, c.MigrationBarrier, c.RequireFullCoverage = migration.Replicas{}, 1, false
		})
		withPeer(m, "2", func(r *Record) { r.Claims.Add(2) })
		withPeer(m, "3", func(r *Record) { r.Claims.Add(3); r.WantsReplica = true })
		withPeer(m, "f", func(r *Record) { r.Primary = id40("2") })
		require.NoError(t, m.Replicate(0, id40("2"), true))
		require.True(t, m.Ready().View.OK())
		c.change(m)
		for range 7 {
			m.at(m.now + time.Second)
			for _, n := range m.order {
				if n.since == 0 {
					n.answered = m.now
				}
			}
			m.tickReplicaMigration()
		}
		require.Equal(t, c.moves, m.self.rec.Primary == id40("3"), name)
	}
}

// TestDataOfAnotherShard: a replica that moved cannot be elected with what it brought along,
// not even by force or after a restart.
func TestDataOfAnotherShard(t *testing.T) {
	m := lone(nil)
	for _, d := range []string{"2", "3", "4"} {
		withPeer(m, d, func(r *Record) { r.Claims.Add(slots.Slot(d[0])) }).history = uint32(d[0])
	}
	m.SetData(Data{Offset: 500, History: '2', Synced: true})
	require.NoError(t, m.Replicate(0, id40("2"), true))
	require.EqualValues(t, 500, m.data.Offset, "it had the primary's data already")
	require.NoError(t, m.Replicate(0, id40("3"), true))
	require.Zero(t, m.data.Offset)
	require.False(t, m.data.Synced)
	m.Ready()
	require.NoError(t, m.Failover(0, FailoverForce))
	require.Zero(t, m.election.start)

	saved, err := ParseConf(m.conf())
	require.NoError(t, err)
	again := New(m.cfg, saved, time.Second, 2)
	again.SetData(Data{Offset: 500, History: '2', Synced: true})
	require.Zero(t, again.data.Offset)

	m.SetData(Data{Offset: 20, History: '3', Synced: true})
	require.EqualValues(t, 20, m.data.Offset)

	// The next primary dies before a heartbeat says which history it has.
	m.SetData(Data{Offset: 20, History: '3', Synced: true, FromPrimary: true})
	require.NoError(t, m.Replicate(0, id40("4"), true))
	require.Zero(t, m.data.Offset)
	m.nodes[id40("4")].history = 0
	m.SetData(Data{Offset: 30, History: '4', Synced: true, FromPrimary: true})
	require.EqualValues(t, 30, m.data.Offset)
	require.NoError(t, m.Replicate(0, id40("3"), true))
	m.SetData(Data{Offset: 20, History: '3', Synced: true})
	require.NoError(t, m.Failover(0, FailoverForce))
	require.NotZero(t, m.election.start)
}

// TestFoldsToPrimariesOnly: what nodes.conf says of a node may be old. Whom it followed then is
// nobody to follow now.
func TestFoldsToPrimariesOnly(t *testing.T) {
	m := lone(nil)
	withPeer(m, "2", nil)
	withPeer(m, "3", func(r *Record) { r.Primary = id40("4") })
	withPeer(m, "4", nil)
	require.NoError(t, m.Replicate(0, id40("2"), true))
	withPeer(m, "2", func(r *Record) { r.Version.Seq, r.Primary = 2, id40("3") })
	require.Equal(t, id40("2"), m.self.rec.Primary)
	withPeer(m, "3", func(r *Record) { r.Version.Seq = 2 })
	require.Equal(t, id40("3"), m.self.rec.Primary)
}
