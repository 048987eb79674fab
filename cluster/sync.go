package cluster

import "time"

// Convergence without broadcasts: heartbeats carry a digest of all versions
// that a node knows. If two nodes' digests stay different for a while, one
// sends the other its versions; the other sends back what is newer at its own
// side, and its versions where it is behind.

const (
	// syncPatience is how long digests may differ before the versions are
	// compared: news on their way should arrive first.
	syncPatience = 150 * time.Millisecond
	// syncGap is the time between two comparisons that this node starts. It is
	// longer in a large cluster, because a comparison lists all nodes.
	syncGap = 100 * time.Millisecond
)

func (m *Machine) compareDigest(n *node, digest uint64) {
	if digest == m.digest() {
		n.mismatch = 0
		return
	}
	if n.mismatch == 0 {
		n.mismatch = m.now
		return
	}
	if m.now-n.mismatch < syncPatience || m.now < m.timers.nextSync {
		return
	}
	n.mismatch = m.now
	m.compareVersions(n)
}

// compareVersions starts a comparison with a node, unless one was started a moment ago.
func (m *Machine) compareVersions(n *node) {
	if m.now >= m.timers.nextSync {
		gap := syncGap * time.Duration(1+2*(len(m.order)/largeNodes))
		m.timers.nextSync = m.now + gap + m.timers.starvation.pause(&m.cfg)
		m.sendSummary(n.id, false)
	}
}

// sendSummary sends the versions of all nodes, in as many messages as it takes;
// each covers a range of ids, so that the receiver sees what is missing.
func (m *Machine) sendSummary(to string, answer bool) {
	s := summary{answer: answer, from: noID, to: lastID}
	size := summaryHeader
	for _, id := range m.sortedMembers() {
		if size > MaxMessage-summaryEntryMax {
			s.to = s.entries[len(s.entries)-1].id
			m.send(to, kindSync, s.append(nil))
			s.from, s.to, s.entries, size = id, lastID, nil, summaryHeader
		}
		e := summaryEntry{id: id, Membership: m.members[id]}
		if m.rawRecord(id) != nil {
			e.record = m.nodes[id].rec.Version
		}
		s.entries = append(s.entries, e)
		size += summaryEntryMax
	}
	m.send(to, kindSync, s.append(nil))
	if n := m.nodes[to]; n != nil {
		m.voters.sendDocument(n)
	}
}

const (
	lastID          = "ffffffffffffffffffffffffffffffffffffffff"
	summaryEntryMax = idBytes + 9 + 1 + 24
)

// stepSummary answers a summary: what is newer here goes to the sender; if it
// has anything that is newer there, it gets our summary in turn.
func (m *Machine) stepSummary(from *node, s summary) {
	theirs := make(map[string]summaryEntry, len(s.entries))
	behind := false
	for _, e := range s.entries {
		theirs[e.id] = e
		own, known := m.members[e.id]
		if !known || e.newer(own) {
			behind = true
		}
		if n := m.nodes[e.id]; n != m.self && !own.Forgotten && e.record != (Version{}) && (n == nil || n.rec.Version.Less(e.record) || n.raw == nil) {
			behind = true
		}
	}
	var ids []string
	for _, id := range m.sortedMembers() {
		if id < s.from || id > s.to {
			continue
		}
		own, e := m.members[id], theirs[id]
		if own.newer(e.Membership) || m.rawRecord(id) != nil && e.record.Less(m.nodes[id].rec.Version) {
			ids = append(ids, id)
		}
	}
	m.sendRecords(from.id, ids)
	if behind && !s.answer {
		m.sendSummary(from.id, true)
	} else {
		m.voters.sendDocument(from)
	}
}

// sendRecords sends what is known of some nodes, in as many messages as it takes.
func (m *Machine) sendRecords(to string, ids []string) {
	body := []byte{byte(kindDelta), deltaFormat}
	for _, id := range ids {
		if _, known := m.members[id]; !known {
			continue
		}
		if len(body) > MaxMessage-maxRecord-64 {
			m.send(to, kindDelta, body)
			body = []byte{byte(kindDelta), deltaFormat}
		}
		body = m.appendNode(body, id)
	}
	if len(body) > 2 {
		m.send(to, kindDelta, body)
	}
}

// want asks a node for its own record.
func (m *Machine) want(id string) {
	m.send(id, kindWant, appendIDs(nil, kindWant, []string{id}))
}

// State encodes all memberships and records as one delta, for memberlist's push/pull. It may be longer than MaxMessage.
func (m *Machine) State() []byte {
	b := []byte{deltaFormat}
	for _, id := range m.sortedMembers() {
		b = m.appendNode(b, id)
	}
	return b
}

// rawRecord returns the encoded record of a member, or nil if there is none to forward. A record from nodes.conf is
// forwarded only if its node has failed, because that node may never send it again.
func (m *Machine) rawRecord(id string) []byte {
	if id == m.self.id {
		return m.own.encoded
	}
	n := m.nodes[id]
	if n == nil {
		return nil
	}
	// Without the voters, no node becomes FAIL.
	failed := n.fail || n.pfail && (m.pilot.recovering() || m.doc.regions.On() && !m.listsAgree((*node).reachable))
	if n.raw == nil && failed && n.rec.Version != (Version{}) {
		return n.recalledRecord()
	}
	return n.raw
}

// appendNode appends a node's membership and record to a delta.
func (m *Machine) appendNode(b []byte, id string) []byte {
	e := m.members[id]
	b = appendMember(b, id, e)
	if raw := m.rawRecord(id); raw != nil && !e.Forgotten {
		b = appendRecord(b, raw)
	}
	return b
}
