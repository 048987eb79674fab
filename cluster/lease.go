package cluster

import (
	"math"
	"sync/atomic"
	"time"
)

// The lease keeps two primaries from serving one slot at the same time, provided that their clock rates differ by at
// most 6%. T is cluster-node-timeout. A primary's "place" is its role as the primary of its shard.
//
// A voter renews a lease by setting the "clear" flag in its reply to a heartbeat. A primary serves for leaseShare of T
// from the time at which it sent the last heartbeats that a majority of the voters cleared. A voter votes for a replica
// only after its last renewal for the primary has expired. The vote is then open (openVote): the voter does not renew
// that primary's lease until it knows the result. The majorities of the old and the new primary overlap, so at least
// one voter refuses one of them.
//
// While the primaries vote, an election also replaces a voter. Nodes that have missed it must not form a majority with
// the old primary, because the new primary may form another with the rest. Three rules prevent that:
//   - Each reply and vote names the voters whose places the sender's open votes contest. A node
//     that counts the reply must exclude those voters from its quorum (displaced, granted).
//     Every old majority includes a node that has voted, so it learns whom to exclude.
//   - A new primary inherits the open votes of its voters. It gives no lease and no vote until
//     any lease that the old primary may have renewed has expired (leaseGiven).
//   - A voter gives votes and leases only to nodes that know the same voters, with the same
//     configEpochs (sameVoters).
//
// A vote stays open until the candidate reports that it has lost (electionsOver), is known as the primary, or a later
// election has filled the place. If the candidate is gone, another replica can be elected, or the primary can be
// re-elected (tickOwnPlace). This is a sequence of Paxos decisions, in which the value is the holder of a place and the
// ballot is the epoch (L. Lamport, "Paxos Made Simple", 2001).
//
// CLUSTER FAILOVER FORCE and TAKEOVER override the lease. The new primary serves at once, and the old one may serve too
// until it learns of the failover or its lease expires. In a synchronous shard, only TAKEOVER does.

// leaseState is a primary's lease, and its inputs besides the voters' replies.
type leaseState struct {
	end       time.Duration // this node may serve its slots until then
	published *atomic.Int64 // end, for the goroutines that serve clients

	grace        *atomic.Int64 // graceAt, for the same goroutines
	plannedUntil time.Duration // see expectLateRenewal

	electedAt time.Duration // when it requested the votes that made it a primary, or 0
	votesLast time.Duration // how long those votes count as replies
	carried   time.Duration // the end of the lease from the previous round of the fixed voters
	carriedAt time.Duration // when that round ended

	notBefore  time.Duration // the previous primary may serve until then
	voidBefore time.Duration // replies to earlier heartbeats give no lease, see holds
	mustKnow   uint64        // a reply counts only if the voter has this version of the record

	scratch []time.Duration // of majorityUntil
}

// leaseShare is the length of a lease, as a fraction of T.
const leaseShare = 0.9

// promise is how long a voter's renewal or vote is valid, in units of promiseUnit. Nodes can have different timeouts,
// for example during a change. The primary then uses the shorter time.
type promise uint16

const promiseUnit = 10 * time.Millisecond

func (c *Config) promise() promise {
	return promise(min(max(leaseShare*float64(c.NodeTimeout)/float64(promiseUnit), 1), math.MaxUint16))
}

func (p promise) lasts() time.Duration { return time.Duration(p) * promiseUnit }

func (c *Config) lease() time.Duration { return c.promise().lasts() }

// outlast is how long this node waits for a time to pass on another node, whose clock may be up to 6% slower.
func outlast(d time.Duration) time.Duration { return d + d/15 }

// holds returns when a voter's renewal expires. One from before a manual failover expires with the pause of writes at
// the latest, because the replica may have won.
func (m *Machine) holds(said, promised time.Duration) time.Duration {
	end, until := said+min(promised, m.cfg.lease()), m.failover.yielding.until
	switch {
	case said < m.lease.voidBefore:
		return 0
	case said < m.failover.yielding.decided:
		return min(end, until)
	}
	return end
}

// forever is the lease of a node that needs none.
const forever = time.Duration(math.MaxInt64)

// leaseEnds computes until when this node may serve its slots. It returns 0 if no majority has replied. A reply counts
// only if the voter knows this node as a primary.
func (m *Machine) leaseEnds() time.Duration {
	if !m.self.owner() || m.soleVoter() && !m.contested(m.self.id) {
		return forever
	}
	end := m.majorityUntil(func(n *node) time.Duration {
		switch {
		case n == m.self:
			return m.holds(m.ownAnswer(), m.cfg.lease())
		case m.answered(n):
			return m.holds(n.cleared, n.clearFor)
		}
		return 0
	})
	end = max(end, m.carriedLease())
	if m.lease.electedAt != 0 { // the votes count as renewals
		end = max(end, m.holds(m.lease.electedAt, m.lease.votesLast))
	}
	return max(end, 0)
}

// answered reports whether a voter has renewed the lease since this node got its present role.
func (m *Machine) answered(n *node) bool {
	return m.votes(n) && n.cleared != 0 && n.cleared >= m.confirm
}

// ownAnswer returns the time of this voter's last renewal of its own lease: now, or when it voted for a node to replace
// it.
func (m *Machine) ownAnswer() time.Duration {
	at := m.now
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; o.place == m.self.id {
			at = min(at, o.at)
		}
	}
	return at
}

// displaced returns the IDs of the voters that may have been replaced, according to the open votes of this node and of
// the voters whose replies count.
func (m *Machine) displaced() []string {
	ids := m.contestedVoters()
	for _, n := range m.order {
		if len(n.contested) > 0 && m.answered(n) && m.now < m.holds(n.cleared, n.clearFor) {
			ids = append(ids, n.contested...)
		}
	}
	return ids
}

// renewLease computes the lease. A shorter lease is published at once, but a longer one only with the next view.
// Otherwise a replaced primary, which needs no lease, would serve with its old slot table.
func (m *Machine) renewLease() {
	m.lease.end = m.leaseEnds()
	if m.now < m.lease.notBefore || m.whyDistrusted() != "" || m.doc.superseded(m.self) {
		m.lease.end = 0
	}
	if m.recovery.on {
		m.lease.end = returning
	}
	if int64(m.lease.end) < m.lease.published.Load() {
		m.lease.published.Store(int64(m.lease.end))
	}
}

// Published must be called once the view of the last Ready is in effect, also if it had none.
func (m *Machine) Published() { m.lease.published.Store(int64(m.lease.end)) }

// Lease holds the time, on the machine's clock, until which this node may serve its slots. Other goroutines may read
// it.
func (m *Machine) Lease() *atomic.Int64 { return m.lease.published }

// leased reports whether the node may serve now.
func (m *Machine) leased() bool { return m.now < m.lease.end }

// hasSaved reports whether a voter has synced this node's record seq or a later one, and said so in a reply that still counts for the lease.
func (m *Machine) hasSaved(n *node, seq uint64) bool {
	return n.saved >= max(seq, m.lease.mustKnow) && m.answered(n) && m.now < m.holds(n.cleared, n.clearFor)
}
