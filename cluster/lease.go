package cluster

import (
	"math"
	"sync/atomic"
	"time"
)

// The lease keeps two primaries of one slot from serving at once, as long as the rates of
// their clocks differ by no more than 6%. A primary serves for leaseShare of T after the moment at which it
// sent the last heartbeats that a majority of the voters answered with "clear". A voter
// votes for a replica only when what it said to the primary last is over. After that it says
// "clear" to that primary no more before it knows how the election ended: its vote is open
// (openVote). So of the majority that a new primary needs and the one that the old one needs,
// somebody refuses one of the two.
//
// While the primaries vote, an election also changes who the voters are: the new primary is one in the place of the
// old. Those who have not heard of it must not make a majority with the old one, as the new
// one and the others may be another. So
//   - a voter says with every answer and vote whose places are contested by its open votes. Who
//     counts its answer does not count those voters (displaced, granted): each majority of before
//     has somebody who voted, so it is none without them;
//   - a new primary takes over the open votes of those who voted for it. It gives nobody a lease,
//     and no vote, before what the old one may have said is over (leaseGiven);
//   - a voter votes and says "clear" only for nodes that know the same voters, with the same
//     configEpochs (sameVoters).
//
// A vote stays open until the candidate says that it has not won (electionsOver), or is known
// as the primary, or the place has gone to somebody by a later election. If the candidate is
// gone, another replica can be elected, or the primary itself, which then stands for its own
// place (tickOwnPlace). This is how Paxos chooses one value after another: a vote accepts the
// holder of a place, the epoch is the ballot (L. Lamport, "Paxos Made Simple", 2001).
//
// CLUSTER FAILOVER FORCE and TAKEOVER override the lease. The new primary serves at once, and
// the old one may serve too until it learns of the failover or its lease expires. In a synchronous
// shard, only TAKEOVER does.

// leaseState is a primary's lease, and its inputs besides the voters' replies.
type leaseState struct {
	end       time.Duration // this node may serve its slots until then
	published *atomic.Int64 // end, for the goroutines that serve clients

	electedAt time.Duration // when it requested the votes that made it a primary, or 0
	votesLast time.Duration // how long those votes count as replies
	carried   time.Duration // the end of the lease from the previous round of the fixed voters
	carriedAt time.Duration // when that round ended

	notBefore  time.Duration // the previous primary may serve until then
	voidBefore time.Duration // replies to earlier heartbeats give no lease, see holds
	mustKnow   uint64        // a reply counts only if the voter has this version of the record

	scratch []time.Duration // of majorityUntil
}

// leaseShare is the part of T for which a majority's answers hold.
const leaseShare = 0.9

// promise is for how long a voter's "clear" or vote holds, in units of promiseUnit. cluster-node-timeout may differ from node
// to node, as while it is being changed: who counts on a promise goes by the shorter time of both.
type promise uint16

const promiseUnit = 10 * time.Millisecond

func (c *Config) promise() promise {
	return promise(min(max(leaseShare*float64(c.NodeTimeout)/float64(promiseUnit), 1), math.MaxUint16))
}

func (p promise) lasts() time.Duration { return time.Duration(p) * promiseUnit }

func (c *Config) lease() time.Duration { return c.promise().lasts() }

// outlast is how long this node waits for a time to pass on another node, whose clock may be up to 6% slower.
func outlast(d time.Duration) time.Duration { return d + d/15 }

// holds is until when the word counts that a voter gave at a time. What was said before a manual failover holds only while that keeps
// the writes back: the replica that asked for it may have won.
func (m *Machine) holds(said, promised time.Duration) time.Duration {
	end, until := said+min(promised, m.cfg.lease()), m.failover.yielding.until
	switch {
	case said < m.lease.voidBefore:
		return 0
	case said < until-manualFailoverTimeout:
		return min(end, until)
	}
	return end
}

// forever is a lease that nothing ends: of nodes that need none.
const forever = time.Duration(math.MaxInt64)

// leaseEnds works out until when this node may serve the slots that it owns, 0 if no
// majority has answered. An answer counts if it knows this node as a primary.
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
	if m.lease.electedAt != 0 { // the votes are as good as answers
		end = max(end, m.holds(m.lease.electedAt, m.lease.votesLast))
	}
	return max(end, 0)
}

// answered reports whether a voter has said "clear", in this node's present role.
func (m *Machine) answered(n *node) bool {
	return m.votes(n) && n.cleared != 0 && n.cleared >= m.confirm
}

// ownAnswer is when this voter can have said "clear" to itself last: before it voted for another node.
func (m *Machine) ownAnswer() time.Duration {
	at := m.now
	for i := range m.ballots.open {
		if o := &m.ballots.open[i]; o.place == m.self.id {
			at = min(at, o.at)
		}
	}
	return at
}

// displaced are the ids of the voters that may have lost their places by a vote of this node, or of one whose answer counts.
func (m *Machine) displaced() []string {
	ids := m.contestedVoters()
	for _, n := range m.order {
		if len(n.contested) > 0 && m.answered(n) && m.now < m.holds(n.cleared, n.clearFor) {
			ids = append(ids, n.contested...)
		}
	}
	return ids
}

// renewLease works the lease out. What is taken away is so at once. What is given waits for
// the view that goes with it: a primary that learns of its successor needs no lease any
// more, and would serve by the slot table of before.
func (m *Machine) renewLease() {
	m.lease.end = m.leaseEnds()
	if m.now < m.lease.notBefore || m.whyDistrusted() != "" {
		m.lease.end = 0
	}
	if m.recovery.on {
		m.lease.end = returning
	}
	if int64(m.lease.end) < m.lease.published.Load() {
		m.lease.published.Store(int64(m.lease.end))
	}
}

// Published is called when the view of the last Ready is in effect, or there was none.
func (m *Machine) Published() { m.lease.published.Store(int64(m.lease.end)) }

// Lease is until when this node may serve the slots that it owns, on the machine's clock.
// Others read it while the machine works.
func (m *Machine) Lease() *atomic.Int64 { return m.lease.published }

// leased reports whether the node may serve now.
func (m *Machine) leased() bool { return m.now < m.lease.end }

// hasSaved reports whether a voter has synced this node's record seq or a later one, and said so in a reply that still counts for the lease.
func (m *Machine) hasSaved(n *node, seq uint64) bool {
	return n.saved >= max(seq, m.lease.mustKnow) && m.answered(n) && m.now < m.holds(n.cleared, n.clearFor)
}
