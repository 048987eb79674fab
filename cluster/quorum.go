package cluster

import (
	"slices"
	"time"
)

// Leases, elections, failure detection and confirmations all need a majority of the voters. The document says who they
// are: the primaries with slots, a fixed list, or two such groups during a change, each of which needs a majority.

// primariesVote reports whether a majority of the primaries with slots is needed.
func (m *Machine) primariesVote() bool {
	return m.doc.phase != phaseOn && m.doc.phase != phaseChanging
}

// votes reports whether a node counts for a majority.
func (m *Machine) votes(n *node) bool { return m.primariesVote() && n.owner() || m.doc.votes(n.id) }

// noVoters reports whether the cluster has no voters, because no slot is assigned yet.
func (m *Machine) noVoters() bool { return m.size == 0 && !m.doc.active() }

// soleVoter reports whether a primary with slots would be the only voter.
func (m *Machine) soleVoter() bool { return m.size <= 1 && !m.doc.active() }

// quorum is a majority of the primaries with slots.
func (m *Machine) quorum() int { return m.size/2 + 1 }

// quorate reports whether the nodes that agree are a majority of the voters. The displaced primaries do not count as
// primaries. A fixed voter counts whatever has become of its slots, but does not agree with itself while its
// own place is contested.
func (m *Machine) quorate(agrees func(*node) bool, displaced []string) bool {
	contested := slices.Contains(displaced, m.self.id)
	return m.primariesAgree(agrees, displaced, m.quorum()) && m.listsAgree(func(n *node) bool { return agrees(n) && !(contested && n == m.self) })
}

func (m *Machine) primariesAgree(agrees func(*node) bool, displaced []string, need int) bool {
	if !m.primariesVote() || m.size == 0 && m.doc.active() {
		return true
	}
	for _, n := range m.order {
		if n.owner() && agrees(n) && !slices.Contains(displaced, n.id) {
			need--
		}
	}
	return need <= 0
}

func (m *Machine) listsAgree(agrees func(*node) bool) bool {
	lists := m.doc.lists()
	return m.listAgrees(lists[0], agrees) && m.listAgrees(lists[1], agrees)
}

func (m *Machine) listAgrees(list seats, agrees func(*node) bool) bool {
	count := 0
	for _, s := range list {
		if n := m.nodes[s.node]; n != nil && !n.rec.abstains && agrees(n) {
			count++
		}
	}
	return len(list) == 0 || count > len(list)/2
}

// majorityUntil returns until when the promises of a majority hold, or 0.
func (m *Machine) majorityUntil(promised func(*node) time.Duration) time.Duration {
	end := forever
	shorten := func(need int) {
		if slices.Sort(m.answers); len(m.answers) < need {
			end = 0
		} else {
			end = min(end, m.answers[len(m.answers)-need])
		}
	}
	if m.primariesVote() {
		displaced := m.displaced()
		m.answers = m.answers[:0]
		for _, n := range m.order {
			if n.owner() && (n == m.self || !slices.Contains(displaced, n.id)) {
				m.answers = append(m.answers, promised(n))
			}
		}
		shorten(m.quorum())
	}
	for _, list := range m.doc.lists() {
		m.answers = m.answers[:0]
		for _, s := range list {
			if n := m.nodes[s.node]; n != nil && !n.rec.abstains {
				m.answers = append(m.answers, promised(n))
			}
		}
		if len(list) > 0 {
			shorten(len(list)/2 + 1)
		}
	}
	return end
}

// countVoters returns how many voters agree, and how many there are.
func (m *Machine) countVoters(agrees func(*node) bool) (count, all int) {
	for _, n := range m.order {
		if m.votes(n) {
			if all++; agrees(n) {
				count++
			}
		}
	}
	return count, all
}

// votersNoun is what messages call the voters.
func (m *Machine) votersNoun() string {
	if m.doc.active() {
		return "voters"
	}
	return "primaries"
}
