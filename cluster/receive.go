package cluster

import "time"

// Step handles one message from the control link of a node. An error means that the message is malformed, and the
// caller should close the link.
func (m *Machine) Step(now time.Duration, from string, body []byte) error {
	m.at(now)
	m.wakeUp() // the messages that were queued during a suspension may be handled before the next tick
	if len(body) == 0 || len(body) > MaxMessage || from == m.self.id {
		return ErrWire
	}
	k, body := kind(body[0]), body[1:]
	if k < kinds {
		m.counters.received[k].Add(1)
		if m.filtered(k) {
			return nil
		}
	}
	if k == kindMeet || k == kindMeetAck {
		msg, err := parseMeeting(body)
		if err != nil {
			return err
		}
		if k == kindMeet && m.members[from].Forgotten && m.timers.blacklist.ignoresMeet(from, &msg, m.now, m.logf) {
			return nil
		}
		return m.stepMeeting(from, k, msg)
	}
	n := m.nodes[from]
	if n == nil {
		if m.answerNonMember(from); k == kindDelta {
			return m.mergeIfRolledBack(body)
		}
		return nil
	}
	return m.stepMember(n, k, body)
}

// stepMember handles a message from a member. It ignores unknown kinds, which newer releases may send.
func (m *Machine) stepMember(n *node, k kind, body []byte) error {
	switch k {
	case kindPing, kindPong:
		h, err := parseHeartbeat(body)
		if err == nil {
			m.stepHeartbeat(n, k, h)
		}
		return err
	case kindDelta:
		d, err := parseDelta(body)
		if err != nil {
			return err
		}
		return m.merge(d)
	case kindSync:
		s, err := parseSummary(body)
		if err == nil {
			m.stepSummary(n, s)
		}
		return err
	case kindWant:
		ids, err := parseIDs(body)
		if err == nil {
			m.sendRecords(n.id, ids)
		}
		return err
	case kindReports:
		ids, err := parseIDs(body)
		if err == nil {
			m.stepReports(n, ids)
		}
		return err
	case kindLate:
		ids, err := parseIDs(body)
		if err == nil {
			m.stepLate(ids)
		}
		return err
	case kindAddress:
		host, err := parseReport(body)
		if err == nil {
			m.stepAddress(n, host)
		}
		return err
	case kindFail:
		f, err := parseFailure(body)
		if err == nil {
			m.stepFail(n, f)
		}
		return err
	case kindAsk:
		a, err := parseAsk(body)
		if err == nil {
			m.stepAsk(n, a)
		}
		return err
	case kindVote:
		v, err := parseVote(body)
		if err == nil {
			m.stepVote(n, v)
		}
		return err
	case kindManualFailover:
		h, err := parseManualFailover(body)
		if err == nil {
			m.stepManualFailover(n, h)
		}
		return err
	case kindOpenSlots:
		return m.stepOpenSlots(n, body)
	case kindOpenSlotsAck:
		return m.stepOpenSlotsAck(n, body)
	case kindAssigned:
		return m.stepAssigned(n, body)
	case kindDocument:
		return m.voters.stepDocument(n, body)
	case kindRaft:
		return m.voters.stepRaft(n, body)
	case kindAutopilot:
		return m.pilot.step(n, body)
	case kindShared:
		return m.sharing.step(n, body)
	case kindVoters:
		return m.voters.step(n, body)
	case kindRegion:
		return m.regions.step(n, body)
	case kindOrigin:
		o, err := parseOrigin(body)
		if err == nil {
			n.origin = o
		}
		return err
	case kindRollback:
		return m.stepRollback(body)
	case kindMove:
		o, err := parseMove(body)
		if err == nil {
			m.migration.step(n, o)
		}
		return err
	}
	return nil
}

// answerNonMember tells a node that it was forgotten, if it was.
func (m *Machine) answerNonMember(id string) {
	if e, ok := m.members[id]; ok && e.Forgotten {
		m.send(id, kindDelta, appendMember([]byte{byte(kindDelta), deltaFormat}, id, e))
	}
}

// Merge handles a delta from a memberlist broadcast or push/pull. The driver must pass only packets from members.
func (m *Machine) Merge(now time.Duration, body []byte) error {
	m.at(now)
	if m.filter == dropAll {
		return nil
	}
	d, err := parseDelta(body)
	if err != nil {
		return err
	}
	return m.merge(d)
}
