package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const farAhead = 4 * maxCatchUpLag

// newCatchUpShard has a replica that has just loaded a snapshot, far behind its primary.
func newCatchUpShard(t *testing.T) manualFailoverShard {
	h := newManualFailoverShard(t)
	h.configure(h.replica, func(c *Config) { c.ValidityFactor = 10 })
	h.has(h.primary, 7, farAhead)
	h.run(3 * time.Second)
	h.appliesAfterSnapshot(200)
	return h
}

func (h manualFailoverShard) appliesAfterSnapshot(offset int64) {
	h.call(h.replica, func(m *Machine) {
		m.SetData(Data{History: 7, Next: 7, Offset: offset, Synced: true, FromPrimary: true, FullSyncs: 1})
	})
}

func TestCatchingUpReplicaIsNotElected(t *testing.T) {
	for name, end := range map[string]func(manualFailoverShard){
		"force": func(h manualFailoverShard) {
			h.call(h.replica, func(m *Machine) { h.must(m.Failover(h.now, FailoverForce)) })
		},
		"no validity limit": func(h manualFailoverShard) { h.configure(h.replica, func(c *Config) { c.ValidityFactor = 0 }) },
		"loss is accepted": func(h manualFailoverShard) {
			h.configure(h.replica, func(c *Config) { c.Autopilot.AcceptDataLoss = true })
			h.appliesAfterSnapshot(200)
		},
		"the primary returns empty": func(h manualFailoverShard) {
			h.primary.kept = Data{History: 9, Next: 9}
			h.start(h.primary.i)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newCatchUpShard(t)
			h.crash(h.primary.i)
			h.run(10 * time.Second)
			require.False(t, h.replica.m.self.primary())
			require.Equal(t, notCaughtUp, h.replica.m.failover.hindrance)
			end(h)
			h.expectServes(h.replica)
		})
	}
}

func TestCatchingUpReplicaWaitsForALoadingPrimary(t *testing.T) {
	h := newCatchUpShard(t)
	h.crash(h.primary.i)
	h.run(10 * time.Second)
	h.primary.kept = Data{Loading: true}
	h.start(h.primary.i)
	for range 10 {
		h.run(time.Second)
		h.appliesAfterSnapshot(200)
	}
	h.has(h.primary, 7, farAhead)
	h.expectServes(h.primary)
}

func TestPrimaryRestartsWhileItsReplicaLoadsTheSnapshot(t *testing.T) {
	h := newManualFailoverShard(t)
	h.configure(h.replica, func(c *Config) { c.ValidityFactor = 10 })
	h.has(h.primary, 7, farAhead)
	h.run(3 * time.Second)
	h.call(h.replica, func(m *Machine) { m.SetData(Data{Loading: true}) })
	h.crash(h.primary.i)
	p := h.replica.m.nodes[h.replica.m.self.rec.Primary]
	h.until(10*time.Second, "the failure", func() bool { return p.fail })
	h.primary.kept = Data{Loading: true}
	h.start(h.primary.i)
	h.until(10*time.Second, "a heartbeat", func() bool { return p.loading })
	h.appliesAfterSnapshot(200)
	h.run(10 * time.Second)
	require.False(t, h.replica.m.self.primary())
	h.has(h.primary, 7, farAhead)
	h.expectServes(h.primary)
}

// The primary still uses its disk buffer, so the output buffer limit does not bound this lag.
func TestReplicaFallsBehindDuringTheCatchUp(t *testing.T) {
	for name, approach := range map[string]func(manualFailoverShard){
		"it came close": func(h manualFailoverShard) {
			h.appliesAfterSnapshot(farAhead - maxCatchUpLag/2)
			h.run(time.Second)
		},
		"it reached an outdated offset": func(h manualFailoverShard) {
			h.mute[[2]int{h.primary.i, h.replica.i}] = true
			h.has(h.primary, 7, farAhead+maxCatchUpLag/2)
			h.run(100 * time.Millisecond) // heartbeats in flight arrive
			h.appliesAfterSnapshot(farAhead)
			clear(h.mute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newCatchUpShard(t)
			approach(h)
			h.has(h.primary, 7, 4*farAhead)
			h.run(3 * time.Second)
			h.appliesAfterSnapshot(2 * farAhead)
			h.crash(h.primary.i)
			h.run(10 * time.Second)
			require.False(t, h.replica.m.self.primary())
			h.appliesAfterSnapshot(4*farAhead - maxCatchUpLag)
			h.expectServes(h.replica)
		})
	}
}

// As in Redis, ordinary lag does not prevent a failover.
func TestLagAfterTheCatchUpAllowsAnElection(t *testing.T) {
	h := newCatchUpShard(t)
	h.appliesAfterSnapshot(farAhead)
	h.run(time.Second)
	h.has(h.primary, 7, 2*farAhead)
	h.run(3 * time.Second)
	h.appliesAfterSnapshot(farAhead)
	h.crash(h.primary.i)
	h.expectServes(h.replica)
}

func TestCatchingUpReplicaIsNoCopy(t *testing.T) {
	h := newCatchUpShard(t)
	m := h.replica.m
	m.cfg.Autopilot.Mode = AutopilotOn
	for _, offset := range []int64{200, farAhead} {
		h.appliesAfterSnapshot(offset)
		m.pilot.announceCondition()
		require.Equal(t, offset == farAhead, m.self.rec.pilot.synced)
		require.Equal(t, offset != farAhead, h.replica.view.FarBehind(offset))
	}
	require.False(t, h.primary.view.FarBehind(0))
}

func TestCatchingUpReplicaWithAnOlderSibling(t *testing.T) {
	for name, c := range map[string]struct {
		fullSyncs int64 // of the sibling
		elected   bool
	}{
		"it still waits for its snapshot": {0, true},
		"it is catching up too":           {1, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSim(t, 1, 5)
			s.dialPeers()
			s.createShards([][]int{{0, 3, 4}, {1}, {2}})
			h := manualFailoverShard{s, s.nodes[0], s.nodes[3]}
			sibling := manualFailoverShard{s, s.nodes[0], s.nodes[4]}
			h.has(h.primary, 7, farAhead)
			for _, r := range []manualFailoverShard{h, sibling} {
				r.configure(r.replica, func(c *Config) { c.ValidityFactor = 10 })
				r.has(r.replica, 7, 100)
			}
			h.until(10*time.Second, "ok", h.allOK)
			h.run(3 * time.Second)
			h.appliesAfterSnapshot(farAhead / 2)
			h.call(sibling.replica, func(m *Machine) {
				d := m.data
				d.FullSyncs = c.fullSyncs
				m.SetData(d)
			})
			h.crash(h.primary.i)
			h.run(10 * time.Second)
			require.False(t, sibling.replica.m.self.primary(), "the older replica was elected")
			require.Equal(t, c.elected, h.replica.m.self.primary())
		})
	}
}
