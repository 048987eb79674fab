package cluster

import (
	"fmt"
	"time"

	"clusternode/internal/sharedstate/raftdoc"
)

// No Raft group exists yet to agree on the first document, and the primaries change with each election. So every
// member must accept it. A member syncs its acceptance of one proposal, and keeps it until the proposer says that it
// has given up. Of two proposers, the one with the smaller ID goes on.

// proposal is an attempt to start fixed voters.
type proposal struct {
	gen generation
	by  string // "": there is none
}

// activation is the state of a node while the mode is off.
type activation struct {
	accepted proposal
	accepts  map[string]uint64 // for this node's own proposal: who has accepted it, with which members
	again    time.Duration     // when messages are repeated

	requested int           // by CLUSTER VOTERS SET on this node
	until     time.Duration // when that request lapses, unless it is repeated
}

// repeatVoters is the interval at which messages about the voters are repeated.
const repeatVoters = 100 * time.Millisecond

// wantedStart returns the number of voters that the mode should start with, or 0, and the node that proposes it.
func (m *Machine) wantedStart() (int, *node) {
	if s := &m.voting.start; m.now < s.until {
		return s.requested, m.self
	}
	if !m.doc.exists() { // the directive starts the mode only once
		for _, n := range m.order {
			if n.rec.voters > 0 {
				return n.rec.voters, n
			}
		}
	}
	if m.pilotWantsVoters() {
		return 3, m.order[0]
	}
	return 0, nil
}

// outdatedMember describes a member that cannot be seen to support fixed voters, or returns "".
func (m *Machine) outdatedMember() string {
	if m.AllSupport(CapVoters) {
		return ""
	}
	for _, id := range m.sortedMembers() {
		if !m.members[id].Forgotten && !m.Supports(id, CapVoters) {
			return fmt.Sprintf("node %s to support fixed voters: upgrade that node, start it, or remove it with CLUSTER FORGET", m.describe(id))
		}
	}
	return ""
}

// blocksStart reports whether the start of fixed voters waits for a node that does not answer. No vote can move until
// the start has ended, so even a voter may be forgotten then.
func (m *Machine) blocksStart(id string) bool {
	return m.doc.phase == phaseStarting && m.nodes[id] != nil && !m.nodes[id].reachable()
}

// absentMember describes the first unreachable node among those that are needed, or returns "".
func (m *Machine) absentMember(needed func(*node) bool) string {
	for _, n := range m.order {
		switch {
		case !needed(n) || m.connected(n):
		case m.doc.votes(n.id) && !m.blocksStart(n.id): // CLUSTER FORGET refuses a voter
			return fmt.Sprintf("node %s to respond: start it", m.describe(n.id))
		default:
			return fmt.Sprintf("node %s to respond: start it, or remove it with CLUSTER FORGET once it has no slots", m.describe(n.id))
		}
	}
	return ""
}

func (m *Machine) connected(n *node) bool { return n == m.self || n.link && n.reachable() }

func anyNode(*node) bool { return true }

// startObstacle is what the start of the mode waits for, or "".
func (m *Machine) startObstacle(wanted int) string {
	if why := m.outdatedMember(); why != "" {
		return why
	}
	if why := m.absentMember(anyNode); why != "" {
		return why
	}
	switch {
	case len(m.order) < wanted:
		return fmt.Sprintf("%d nodes: the cluster has %d", wanted, len(m.order))
	case m.cluster == "": // two groups of nodes that meet later must not each have a document
		return "the slots to be assigned"
	case m.members[m.self.id].Forgotten:
		return "this node to rejoin the cluster"
	}
	return ""
}

func (m *Machine) tickActivation() {
	s := &m.voting.start
	if m.doc.active() || m.now < s.again {
		return
	}
	s.again = m.now + repeatVoters
	wanted, proposer := m.wantedStart()
	proposes := proposer == m.self && m.startObstacle(wanted) == ""
	switch by := s.accepted.by; {
	case by == m.self.id && !proposes || m.members[by].Forgotten:
		m.releaseProposal()
	case by != "" && by != m.self.id:
		m.sendAcceptance()
	case proposes:
		if by == "" {
			m.acceptProposal(proposal{generation{min(m.doc.gen.counter+1, maxCount), m.rand.Uint64()}, m.self.id})
			s.accepts = map[string]uint64{}
		}
		for _, n := range m.undecided() {
			m.tellVoters(n, votersMessage{step: votersPropose, gen: s.accepted.gen})
		}
	}
}

// undecided lists the nodes that have not accepted this node's proposal. An acceptance counts only if that node knows the
// same members, because it may have admitted an older release just before.
func (m *Machine) undecided() (nodes []*node) {
	members := m.membersHash()
	for _, n := range m.order {
		if n != m.self && m.voting.start.accepts[n.id] != members {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func (m *Machine) membersHash() (sum uint64) {
	for id, e := range m.members {
		if !e.Forgotten {
			sum += hash64([]byte(id))
		}
	}
	return sum
}

func (m *Machine) acceptProposal(p proposal) {
	m.voting.start.accepted, m.out.Rewrite = p, true
	m.save(true)
}

func (m *Machine) releaseProposal() {
	m.voting.start.accepts = nil
	m.acceptProposal(proposal{})
}

// sendAcceptance also asks the proposer whether it has given up.
func (m *Machine) sendAcceptance() {
	p := m.voting.start.accepted
	m.tellVoters(m.nodes[p.by], votersMessage{step: votersAccept, gen: p.gen, number: m.membersHash()})
}

func (m *Machine) stepPropose(from *node, gen generation) {
	s := &m.voting.start
	if m.doc.active() || gen.counter <= m.doc.gen.counter {
		m.sendDocument(from)
		return
	}
	if s.accepted.by == "" || s.accepted.by == m.self.id && from.id < m.self.id {
		m.acceptProposal(proposal{gen, from.id})
	}
	m.sendAcceptance()
}

func (m *Machine) stepAccept(from *node, gen generation, members uint64) {
	s := &m.voting.start
	if s.accepted != (proposal{gen, m.self.id}) {
		if m.sendDocument(from); gen != m.doc.gen {
			m.tellVoters(from, votersMessage{step: votersAbort, gen: gen})
		}
		return
	}
	s.accepts[from.id] = members
	if len(s.accepts) < len(m.order)-1 || len(m.undecided()) > 0 {
		return
	}
	if wanted, proposer := m.wantedStart(); proposer == m.self && m.startObstacle(wanted) == "" {
		m.found(document{gen: gen, phase: phaseStarting, wanted: wanted}, m.chooseVoters(wanted, nil))
	}
}

// found begins a generation with these voters. This node must have accepted it.
func (m *Machine) found(d document, voters []string) {
	d.version, d.round, d.at = 1, 1, raftdoc.Position{Index: 1, Term: 1}
	for _, id := range voters {
		d.lastRaftID++
		d.voters = append(d.voters, seat{d.lastRaftID, id})
	}
	m.adopt(d)
	m.spreadDocument()
}
