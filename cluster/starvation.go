package cluster

import "time"

// A node is starved while it gets too little CPU time to run half of its ticks. Replies then wait in its sockets, so
// their absence says little about the other nodes. Trouble also makes work: heartbeats are repeated, reports are sent,
// records are compared and nodes.conf is saved. If the nodes share their CPUs, that work keeps them starved after the
// cause has gone. So a starved node waits longer before it suspects others, and sends and saves less often. The idea is
// that of local health in "Lifeguard" (A. Dadgar, J. Phillips and J. Currey, 2018).
//
// Leases and votes do not depend on any of this. They last for what the voters have promised, by the clock.

const (
	// starvedTicks is the number of late ticks from which a node can be starved. A single one follows a suspension of
	// the process, which wakeUp handles.
	starvedTicks = 3
	// starvedDebt is the debt from which a node is starved.
	starvedDebt = 500 * time.Millisecond
	// maxExcuse limits the additional wait for a reply, in node timeouts, so that starved voters still replace a
	// primary that hangs.
	maxExcuse = 2
	// lastingStarvation is how long a node must be starved before its health shows that.
	lastingStarvation = 10 * time.Second
)

// cpuState says whether a node is starved.
type cpuState uint8

const (
	cpuSufficient cpuState = iota
	cpuStarved
	cpuStarvedLong // for lastingStarvation
)

// starvation measures how late this node's own ticks are.
type starvation struct {
	state cpuState
	began time.Duration // when the state left cpuSufficient

	lastTick time.Duration // WaitedForSave advances it; unlike with timers.lastTick, wakeUp does not
	// debt grows by the time that a tick takes beyond two intervals, and shrinks by the time that it takes less. So
	// punctual ticks pay it back in real time.
	debt      time.Duration
	lateTicks int // since the debt was 0
}

func (s *starvation) on() bool { return s.state != cpuSufficient }

// tick measures one tick, and sets how long the replies of the nodes may take. It reports whether the state has
// changed.
func (s *starvation) tick(now time.Duration, cfg *Config, nodes []*node) (changed bool) {
	late := min(now-s.lastTick-2*cfg.tickEvery(), cfg.patience()/2)
	s.lastTick = now
	s.debt = min(max(s.debt+late, 0), maxExcuse*cfg.patience())
	if late > 0 {
		s.lateTicks++
	}
	was := s.state
	switch {
	case s.debt == 0:
		s.state = cpuSufficient
		s.lateTicks = 0
	case !s.on() && s.debt >= starvedDebt && s.lateTicks >= starvedTicks:
		s.state = cpuStarved
		s.began = now
	case s.on() && late > 0 && now-s.began >= lastingStarvation: // paying back a long debt is no reason to warn
		s.state = cpuStarvedLong
	}
	if s.on() || s.state != was {
		for _, n := range nodes {
			n.excused = min(s.debt, maxExcuse*cfg.NodeTimeout)
			if n.answered != 0 && !n.link { // its link has closed, as after a crash, so no reply is waiting
				n.excused = 0
			}
		}
	}
	return s.state != was
}

// describe returns the log line for a change to the current state.
func (s *starvation) describe() LogLine {
	switch s.state {
	case cpuStarved:
		return LogLine{LogNotice, "The cluster timers of this node run late. " +
			"It waits for up to three node timeouts before it suspects other nodes."}
	case cpuStarvedLong:
		return LogLine{LogWarning, "The cluster timers of this node still run late. It probably needs more CPU time."}
	}
	return LogLine{LogNotice, "The cluster timers of this node run on time again."}
}

// pause is how long a starved node collects new suspicions before it reports them, and how much longer it waits
// between two comparisons of versions. It is 0 for other nodes.
func (s *starvation) pause(cfg *Config) time.Duration {
	if !s.on() {
		return 0
	}
	return cfg.NodeTimeout / 4
}

// minInterval is the shortest interval between the heartbeats to a node of another shard. It applies if this node is
// starved or the other one answers slowly: voters get the most heartbeats, so they starve while others still run on
// time. It is 0 in a cluster that is too small for its heartbeats to matter.
func (s *starvation) minInterval(cfg *Config, clusterSize int, to *node, watched bool) time.Duration {
	switch {
	case clusterSize < urgentNodes, !s.on() && !to.slow:
		return 0
	case !watched:
		return cfg.NodeTimeout
	case to.promise > 0: // the lease must survive, also if that voter has a shorter timeout
		return min(cfg.lease(), to.promise) / 4
	}
	return cfg.lease() / 4
}
