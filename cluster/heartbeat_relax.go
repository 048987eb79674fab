package cluster

import (
	"cmp"
	"slices"
	"time"
)

// While the primaries vote, every node watches every primary, and most of that traffic is redundant in a large cluster. So
// a node relaxes its heartbeats while nothing changes and all nodes answer. It then asks the nodes of other shards only in
// rotation. Two rules keep the timing of the regular schedule:
//
//   - A primary asks a majority of the voters at once, as often as the regular schedule does at worst. So its lease is
//     as long.
//   - Some node asks each node every few ticks. The first to miss an answer tells all others (kindLate), which ask that
//     node at once. So their node timeouts begin as early on average. Each one that gets no answer returns to the regular
//     schedule.
//
// Older releases ignore kindLate, and never relax.

// relaxVoters is the number of voters from which their heartbeats together notice a failure as soon as the regular
// schedule does.
const relaxVoters = 10

// relaxation is the state of those rules.
type relaxation struct {
	on        bool
	notBefore time.Duration
	nextRound time.Duration // when a primary asks the next majority
}

func (r *relaxation) suspendUntil(t time.Duration) { r.notBefore = max(r.notBefore, t) }

// lateAfter is how long an answer may take before the node counts as late.
func (c *Config) lateAfter() time.Duration { return c.NodeTimeout / 64 }

// roundEvery is the longest interval that the jitter of the regular schedule gives.
func (c *Config) roundEvery() time.Duration { return c.heartbeatEvery() * 5 / 4 }

// tickRelaxation chooses the schedule, and makes the heartbeats due that it needs now.
func (m *Machine) tickRelaxation() {
	r := &m.timers.relaxation
	large := m.size >= relaxVoters && !m.doc.active()
	if !large && !r.on {
		return
	}
	var unreported []string
	for _, n := range m.order {
		late := n.reachable() && n.since != 0 && m.now-n.since >= m.cfg.lateAfter()
		if late && !n.knownLate && len(unreported) < maxIDs {
			unreported = append(unreported, n.id)
		}
		if late || n != m.self && n.needsAttention(m.self, m.cfg.lease()) {
			r.suspendUntil(m.now + m.cfg.NodeTimeout/4)
		}
	}
	// A short timeout leaves no time for a second try, and a primary without slots needs a lease with its first one.
	suited := large && m.cfg.NodeTimeout == m.cfg.patience() && (m.self.owner() || !m.self.primary())
	was := r.on
	r.on = suited && m.status.ok && len(m.ballots.open) == 0 && m.now >= r.notBefore
	switch {
	case was && !r.on:
		body := appendIDs(nil, kindLate, unreported)
		for _, n := range m.order {
			if n == m.self {
				continue
			}
			n.nextPing = min(n.nextPing, n.answered+m.pingInterval(n))
			if len(unreported) > 0 && n.link {
				m.send(n.id, kindLate, body)
			}
		}
	case r.on && m.self.owner() && m.now >= r.nextRound:
		r.nextRound = m.now + m.cfg.roundEvery()
		for _, n := range longestUnheard(m.order, m.self, m.quorum()-1) {
			n.nextPing = m.now
		}
	}
}

// needsAttention reports whether another node's state calls for the regular schedule. lease is the length of self's.
func (n *node) needsAttention(self *node, lease time.Duration) bool {
	if !n.reachable() {
		return n.pfail || n.owner()
	}
	renews := n.cleared != 0 && n.unclear == 0 && n.promise >= lease && len(n.contested) == 0
	return n.mismatch != 0 || self.owner() && n.owner() && !renews
}

// longestUnheard returns so many other primaries with slots: those whose last answers are the oldest.
func longestUnheard(nodes []*node, self *node, count int) []*node {
	owners := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == self || !n.owner() })
	slices.SortStableFunc(owners, func(a, b *node) int { return cmp.Compare(a.answered, b.answered) })
	return owners[:min(count, len(owners))]
}

// stepLate asks the nodes at once whose answers another node has missed.
func (m *Machine) stepLate(ids []string) {
	for _, id := range ids {
		n := m.nodes[id]
		if n == nil || n == m.self {
			continue
		}
		n.knownLate = true
		if n.since == 0 {
			m.ping(n)
		}
	}
}
