package cluster

import (
	"time"
)

// simImpairment is a lasting fault of a node that keeps running. A crash ends it.
type simImpairment int

const (
	unimpaired    simImpairment = iota
	inScript                    // a script runs for ever
	blocksApplier               // and has locked a slot that the primary writes to
	slowMessages
	hasDiverged
	starvedOfCPU
	fullDisk
	hungDisk
	loadsSlowly // a replica has restarted, and its load does not end
	impairments
)

func (i simImpairment) String() string {
	return [...]string{"fit", "in a script", "in a script that blocks replication", "slow", "diverged", "starved",
		"on a full disk", "on a hung disk", "loading"}[i]
}

func (i simImpairment) runsScript() bool { return i == inScript || i == blocksApplier }

// takesWrites reports whether a primary with this impairment executes a write.
func (i simImpairment) takesWrites() bool { return !i.runsScript() && i != fullDisk && i != hungDisk }

// votes reports whether a voter with this impairment can be relied on.
func (i simImpairment) votes() bool { return i != starvedOfCPU && i != fullDisk && i != hungDisk }

// slowMessageLag is added to each message for a node with slowMessages.
const slowMessageLag = 120 * time.Millisecond

// allowImpairments installs the parts of the simulation that impair needs.
func (s *sim) allowImpairments() {
	s.lag = func(to *simNode, _ kind) time.Duration {
		if to.server.impaired == slowMessages {
			return slowMessageLag
		}
		return 0
	}
	s.slowDown(func(n *simNode) time.Duration {
		if n.server.impaired == hungDisk {
			return time.Millisecond // and then until the disk works
		}
		return 0
	})
}

func (s *sim) impair(n *simNode, how simImpairment) {
	v := n.server
	if n.m == nil || v.impaired != unimpaired || (how == hasDiverged || how == loadsSlowly) && n.m.self.primary() {
		return
	}
	if how == loadsSlowly {
		s.killAndRestart(n, 1)
		v = n.server
		v.loading = true
	}
	s.logf("node %d is %v", n.i, how)
	v.impaired, v.impairedAt = how, s.now
	switch how {
	case blocksApplier:
		v.busyUntil = forever
	case hasDiverged:
		v.diverged = true
	case starvedOfCPU:
		s.starve(v)
	case fullDisk:
		n.full, v.diskError = true, true
	}
}

// starve lets a node run only for moments.
func (s *sim) starve(v *simServer) {
	if v.impaired == starvedOfCPU && v.n.m != nil && v.n.server == v {
		pause := time.Duration(s.rand.Int64N(int64(v.n.cfg.NodeTimeout) * 3 / 4))
		v.n.paused = s.now + pause
		s.after(pause+100*time.Millisecond, func() { s.starve(v) })
	}
}

// cure ends a node's impairment. A diverged replica resynchronizes.
func (s *sim) cure(n *simNode) {
	v := n.server
	if v.diverged {
		v.disconnect()
	}
	v.loading = v.loading && v.impaired != loadsSlowly
	v.impaired, v.busyUntil, v.diskError = unimpaired, 0, false
	n.full, n.paused = false, 0
}

// describeImpairment adds what the server reports about it.
func (v *simServer) describeImpairment(d *Data, now time.Duration) {
	switch {
	case v.impaired.runsScript():
		d.ScriptRuns = now - v.impairedAt
	case v.impaired == hungDisk:
		d.DiskWait = now - v.impairedAt
	}
}
