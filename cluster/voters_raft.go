package cluster

import (
	"slices"
	"time"

	"clusternode/internal/sharedstate/raftdoc"
)

// Raft orders the changes of the document and nothing else. Leases, failovers and commands never wait for its leader,
// so its timers do not follow cluster-node-timeout.
const (
	raftHeartbeat = 200 * time.Millisecond
	raftTimeout   = time.Second // without a leader, up to twice as long; longer after each failed election
)

// takeSeat starts, updates or drops this node's Raft member after the document has changed.
func (m *Machine) takeSeat(old *document) {
	v, d := &m.voting, &m.doc
	id := d.group().raftID(m.self.id)
	if v.raft != nil && (id != v.raftID || d.gen != old.gen) {
		m.dropRaft()
	}
	// A voter that has never had a state was a learner, or has accepted the first document. Any other has lost it.
	isNew := d.gen != old.gen || id != old.group().raftID(m.self.id)
	switch {
	case v.raft != nil:
		v.raft.Install(d.raftVersion())
	case m.self.rolledBack(): // it may have used this Raft ID before
	case id != 0 && isNew && (d.learners.has(m.self.id) || v.start.accepted.gen == d.gen):
		v.raft, v.raftID = raftdoc.Start(id, d.raftVersion()), id
		if m.awaitLeader(); d.version == 1 { // there is no leader yet
			v.campaignAt = m.now + time.Duration(id-1)*raftHeartbeat + minHeartbeat
		}
	}
	m.checkSeat()
}

func (m *Machine) dropRaft() {
	m.voting.raft, m.voting.raftID = nil, 0
	m.saveRaft()
}

// checkSeat announces whether this node is in the group without a state. It may then have lost its failover votes too.
func (m *Machine) checkSeat() {
	abstains := m.voting.raft == nil && m.doc.group().has(m.self.id) || m.self.rolledBack()
	if abstains == m.self.rec.abstains {
		return
	}
	m.self.rec.abstains, m.dirtyRecord, m.dirtyState, m.shout = abstains, true, true, true
	if abstains && !m.self.rolledBack() {
		m.logf(LogWarning, "This node is listed as a voter but has no valid Raft state, so it does not vote. "+
			"The other voters give its vote to another node, or add it again.")
	}
}

func (m *Machine) awaitLeader() {
	v := &m.voting
	v.campaignAt = m.now + raftTimeout + time.Duration(m.rand.Int64N(int64(raftTimeout)*int64(1+min(v.campaigns, 4))))
}

func (m *Machine) leads() bool {
	return m.voting.raft != nil && m.voting.raft.Leader() == m.voting.raftID
}

func (m *Machine) tickRaft() {
	switch v := &m.voting; {
	case v.raft == nil:
	case m.leads():
		m.awaitLeader()
		// A leader that hears no majority falls silent, so that the others elect one that does.
		if m.now >= v.nextBeat && m.listsAgree((*node).reachable) {
			v.nextBeat, v.replan = m.now+raftHeartbeat, true
			v.raft.Heartbeat()
		}
	case m.now >= v.campaignAt:
		v.raft.Campaign()
		m.awaitLeader()
		v.campaigns++
	}
}

// stepRaft takes the body of kindRaft: a generation and a Raft message.
func (m *Machine) stepRaft(from *node, body []byte) error {
	v, r := &m.voting, reader{b: body}
	gen, sender := r.generation(), m.doc.group().raftID(from.id)
	switch {
	case r.bad:
		return ErrWire
	case gen == m.doc.gen && v.raft != nil && m.delayRaft(from, body, r.b):
	case gen != m.doc.gen || v.raft == nil || v.raft.Step(sender, r.b) != nil:
		// One of the two nodes has an outdated document.
		m.sendDocument(from)
	case sender != 0 && v.raft.Leader() == sender:
		v.campaigns = 0
		m.awaitLeader()
	default:
		v.replan = true
	}
	return nil
}

// advanceRaft is Raft's part of Ready.
func (m *Machine) advanceRaft() {
	v := &m.voting
	m.drainRaft()
	if replan := v.replan; replan && m.mayPropose() {
		if next := m.nextDocument(); next != nil {
			m.proposeDocument(next)
		}
	}
	v.replan = false
}

func (m *Machine) mayPropose() bool {
	r := m.voting.raft
	return r != nil && r.CanPropose() && slices.Equal(r.Applied().Data, m.doc.appendContent(nil))
}

func (m *Machine) proposeDocument(next *document) {
	if m.lacksState(next) { // it is planned or requested again
		return
	}
	m.voting.raft.Propose(next.appendContent(nil), next.raftMembers())
	m.drainRaft()
}

// drainRaft sends Raft's messages and adopts what it has committed.
func (m *Machine) drainRaft() {
	v := &m.voting
	if v.raft == nil {
		return
	}
	messages, changed := v.raft.Drain()
	applied, err := v.raft.Applied(), v.raft.Err()
	var d document
	if changed && err == nil {
		d, err = parseContent(applied.Data, applied.Position)
	}
	if err != nil {
		m.logf(LogWarning, "The Raft state of this node is invalid, as after a restore of outdated files: %v", err)
		m.dropRaft()
		m.checkSeat()
		return
	}
	for _, msg := range messages {
		group := m.doc.group()
		if at := slices.IndexFunc(group, func(s seat) bool { return s.raftID == msg.To }); at >= 0 && m.ends[group[at].node].up {
			m.send(group[at].node, kindRaft, append(m.doc.gen.append([]byte{byte(kindRaft)}), msg.Body...))
		}
	}
	if !changed {
		return
	}
	m.saveRaft()
	if v.replan = true; d.newer(&m.doc) && m.mayAdopt(&d) {
		m.adopt(d)
		m.spreadDocument()
	}
}
