package cluster

import (
	"slices"
	"time"
)

// Leases, elections, failure detection and confirmations all need a majority of the voters. The document says who they
// are: the primaries with slots, a fixed list, or two such groups during a change, each of which needs a majority.

// primariesVote reports whether a majority of the primaries with slots is needed.
func (d *document) primariesVote() bool {
	return d.phase != phaseOn && d.phase != phaseChanging
}

// votes reports whether a node counts for a majority.
func (c *core) votes(n *node) bool { return c.doc.primariesVote() && n.owner() || c.doc.votes(n.id) }

// noVoters reports whether the cluster has no voters, because no slot is assigned yet.
func (c *core) noVoters() bool { return c.size == 0 && !c.doc.active() }

// soleVoter reports whether a primary with slots would be the only voter.
func (c *core) soleVoter() bool { return c.size <= 1 && !c.doc.active() }

// quorum is a majority of the primaries with slots.
func (c *core) quorum() int { return c.size/2 + 1 }

// quorate reports whether the nodes that agree are a majority of the voters. The displaced primaries do not count as
// primaries. A fixed voter counts whatever has become of its slots, but does not agree with itself while its
// own place is contested.
func (c *core) quorate(agrees func(*node) bool, displaced []string) bool {
	contested := slices.Contains(displaced, c.self.id)
	return c.primariesAgree(agrees, displaced, c.quorum()) && c.listsAgree(func(n *node) bool { return agrees(n) && !(contested && n == c.self) })
}

func (c *core) primariesAgree(agrees func(*node) bool, displaced []string, need int) bool {
	if !c.doc.primariesVote() || c.size == 0 && c.doc.active() {
		return true
	}
	for _, n := range c.order {
		if n.owner() && agrees(n) && !slices.Contains(displaced, n.id) {
			need--
		}
	}
	return need <= 0
}

func (c *core) listsAgree(agrees func(*node) bool) bool {
	lists := c.doc.lists()
	return c.listAgrees(lists[0], agrees) && c.listAgrees(lists[1], agrees)
}

func (c *core) listAgrees(list seats, agrees func(*node) bool) bool {
	count := 0
	for _, s := range list {
		if n := c.nodes[s.node]; n != nil && !n.rec.abstains && agrees(n) {
			count++
		}
	}
	return len(list) == 0 || count > len(list)/2
}

// majorityUntil returns until when the promises of a majority hold, or 0.
func (m *Machine) majorityUntil(promised func(*node) time.Duration) time.Duration {
	end := forever
	shorten := func(need int) {
		if slices.Sort(m.lease.scratch); len(m.lease.scratch) < need {
			end = 0
		} else {
			end = min(end, m.lease.scratch[len(m.lease.scratch)-need])
		}
	}
	if m.doc.primariesVote() {
		displaced := m.displaced()
		m.lease.scratch = m.lease.scratch[:0]
		for _, n := range m.order {
			if n.owner() && (n == m.self || !slices.Contains(displaced, n.id)) {
				m.lease.scratch = append(m.lease.scratch, promised(n))
			}
		}
		shorten(m.quorum())
	}
	for _, list := range m.doc.lists() {
		m.lease.scratch = m.lease.scratch[:0]
		for _, s := range list {
			if n := m.nodes[s.node]; n != nil && !n.rec.abstains {
				m.lease.scratch = append(m.lease.scratch, promised(n))
			}
		}
		if len(list) > 0 {
			shorten(len(list)/2 + 1)
		}
	}
	return end
}

// countVoters returns how many voters agree, and how many there are.
func (c *core) countVoters(agrees func(*node) bool) (count, all int) {
	for _, n := range c.order {
		if c.votes(n) {
			if all++; agrees(n) {
				count++
			}
		}
	}
	return count, all
}

// votersNoun is what messages call the voters.
func (d *document) votersNoun() string {
	if d.active() {
		return "voters"
	}
	return "primaries"
}
