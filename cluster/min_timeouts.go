package cluster

import (
	"sync/atomic"
	"time"

	"clusternode/internal/commit"
)

// A short cluster-node-timeout is meant to detect a crash quickly. It does not make disks or busy processes faster, so
// the limits that wait for those have a floor. None of them is part of the failover after a crash, or of a lease.

// Patience replaces cluster-node-timeout in the limits that wait for a node that is slow but has not failed.
func Patience(nodeTimeout time.Duration) time.Duration { return max(nodeTimeout, time.Second) }

func (c *Config) patience() time.Duration { return Patience(c.NodeTimeout) }

// slowest is how long a node may stand still, or an election wait for disks, under the shortest timeout.
const slowest = 2 * time.Second

// StallLimit is how long an event loop or the AOF may make no progress before the node stops its heartbeats. The other
// nodes then wait for a node timeout, so a stall of less than two seconds causes no failover.
func StallLimit(nodeTimeout time.Duration) time.Duration {
	return max(nodeTimeout, slowest-nodeTimeout)
}

// LeaseGrace is how long after the end of its lease a primary lets commands wait for the next one, before it refuses
// them. It serves nothing meanwhile. A busy host can delay heartbeats for longer than a short lease lasts.
func LeaseGrace(nodeTimeout time.Duration) time.Duration {
	return max(Patience(nodeTimeout)/2-nodeTimeout, 0)
}

// plannedGrace is the grace after a planned change. An event loop that waits keeps other commands from taking the global
// lock, and the watchdog may stop the heartbeats after 400 ms of that.
const plannedGrace = 400 * time.Millisecond

// expectLateRenewal is called for a manual failover or a change of the voters. Nothing has failed then, but the next
// lease takes several round trips and disk syncs instead of one heartbeat.
func (l *leaseState) expectLateRenewal(now time.Duration, cfg *Config) {
	l.plannedUntil = now + 2*cfg.patience()
}

// graceAt is LeaseGrace, or plannedGrace after a planned change while cluster_state is ok.
func (l *leaseState) graceAt(now time.Duration, cfg *Config, ok bool) time.Duration {
	grace := LeaseGrace(cfg.NodeTimeout)
	if ok && now < l.plannedUntil {
		return max(grace, plannedGrace)
	}
	return grace
}

// Grace holds how long after the end of the lease commands wait for the next one. Other goroutines may read it.
func (m *Machine) Grace() *atomic.Int64 { return m.lease.grace }

// inGrace reports whether cluster_state stays ok although the voters are late. The lease alone stops the commands then.
func (m *Machine) inGrace(grace time.Duration) bool {
	return m.status.ok && grace > 0 && m.lease.end > 0 && m.lease.end != forever && m.now-m.lease.end < grace
}

// silenceLimit is how long a replica may send nothing at all before it leaves the in-sync set, if a write is waiting.
// With the ticks and the confirmation of the new set, that write waits for less than a second.
const silenceLimit = 3 * commit.KeepAlive

// replicaLimit is how long a replica may keep writes waiting before it leaves the in-sync set.
func (c *core) replicaLimit(id string) time.Duration {
	if n := c.nodes[id]; n != nil && n.fail {
		return c.cfg.NodeTimeout / 2
	}
	return c.cfg.patience() / 2
}

// electionLimit is how long the votes of the current attempt count. The candidate and the voters each sync a file in that
// time, and a new attempt would only repeat that. After a refusal the votes may be split, which a new attempt resolves.
// Only votes that have come too late for an earlier attempt extend that shorter limit.
//
// Refusals only shorten the limit, as they must: the candidate may already have told the voters that it will not win.
func (m *Machine) electionLimit() time.Duration {
	e, limit := &m.election, max(m.cfg.NodeTimeout/electionTimeout, m.election.stretched)
	if e.refused() == 0 {
		return max(limit, e.floor)
	}
	return limit
}

// electionFloor is the floor of an attempt that begins now. The first votes of a manual failover have none, because the
// primary still serves, and gets no lease from those who have voted.
func (m *Machine) electionFloor() time.Duration {
	if m.failover.manual.stage == manualVoting {
		return 0
	}
	return slowest - m.cfg.NodeTimeout
}
