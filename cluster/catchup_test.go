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

// As in Redis, ordinary lag does not prevent a failover.
func TestLagAfterTheCatchUpAllowsAnElection(t *testing.T) {
	h := newCatchUpShard(t)
	h.appliesAfterSnapshot(farAhead)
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
