package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// simQueueLimit is the size of a replica's queue. The clients need over a node timeout to fill it.
const simQueueLimit = 80

// applyQueue applies a replica's queue once its slow command has ended.
func (s *sim) applyQueue(v *simServer) {
	if s.now < v.busyUntil || len(v.queue) == 0 {
		return
	}
	before := v.values
	for _, e := range v.queue {
		v.append(e.key, e.value)
	}
	v.queue = nil
	if v.failsNext {
		v.values = before
		v.failsNext = false
		v.diverged = true
	}
}

// queueSchedules begin when the queue of replica r is full. Its slow command ends four seconds later.
var queueSchedules = []struct {
	name     string
	replicas int
	run      func(s *sim, p, r *simNode)
}{
	{"the primary dies", 1, func(s *sim, p, r *simNode) {
		s.crashWith(p, 0)
		s.run(3 * time.Second)
		require.False(s.t, r.m.self.primary())
		s.awaitWrites(5 * time.Second)
	}},
	{"a manual failover", 1, func(s *sim, _, r *simNode) {
		r.server.busyUntil = s.now + 200*time.Millisecond
		require.NoError(s.t, s.failover(r, FailoverMode(s.rand.IntN(2))))
		s.until(5*time.Second, "the promotion", func() bool { return r.m.self.primary() })
	}},
	{"the primary restarts while it removes the replica", 1, func(s *sim, p, r *simNode) {
		s.runUntil(2*time.Second, "the proposal", func() bool { return !inSet(p, r) })
		s.crashWith(p, 1)
		p.server.log = p.server.log[:len(r.server.log)+1] // more than the replica has applied
		s.start(p.i)
		s.awaitWrites(15 * time.Second)
	}},
	{"a command fails", 1, func(s *sim, p, r *simNode) {
		r.server.failsNext = true
		s.run(5 * time.Second)
		require.False(s.t, inSet(p, r))
		s.awaitWrites(5 * time.Second)
		r.server.disconnect()
	}},
	{"the primary dies and a command fails", 2, func(s *sim, p, r *simNode) {
		other := s.nodes[6]
		other.paused = s.now + 5*time.Second
		r.server.failsNext = true
		s.crashWith(p, 0)
		s.run(5 * time.Second)
		s.awaitWrites(10 * time.Second)
		require.True(s.t, other.m.self.primary())
	}},
}

func TestSimulationFullQueue(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for i, schedule := range queueSchedules {
			t.Run(schedule.name, func(t *testing.T) {
				s := newSyncSim(t, seed<<8|uint64(i), 0, threeShards(schedule.replicas)...)
				p, r := s.nodes[0], s.nodes[3]
				r.server.busyUntil = forever
				s.runUntil(10*time.Second, "a full queue", func() bool { return len(r.server.queue) == simQueueLimit })
				require.True(t, inSet(p, r))
				require.Greater(t, p.server.commits.Offset(), r.server.end())
				r.server.busyUntil = s.now + 4*time.Second
				schedule.run(s, p, r)
				s.repair()
			})
		}
	})
}
