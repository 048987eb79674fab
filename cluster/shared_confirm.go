package cluster

import "time"

// A node's document may be outdated. To confirm it, the node asks the voters for the latest round and shared version in
// their Raft logs. Every committed change is in a majority of the logs, so the document is current once a majority has
// named nothing later. Unlike Raft's ReadIndex, this needs no leader, which a cluster lacks for a while after a restart.

// logEnd is a voter's answer.
type logEnd struct {
	gen            generation
	round, version uint64
}

// query is the confirmation that is under way, and the result of the last one.
type query struct {
	id      uint64 // 0: none is under way
	began   time.Duration
	until   time.Duration // when the reader has given up
	answers map[string]logEnd
	askedAt map[string]time.Duration

	asOf  time.Duration // when the last complete one began
	floor uint64        // the version that it confirmed
}

// ReadShared returns a state with all changes that were committed before since, the time of the first call.
func (m *Machine) ReadShared(now, since time.Duration) (Shared, error) {
	m.at(now)
	if err := m.checkSharing(); err != nil {
		return Shared{}, err
	}
	q := &m.sharing.query
	if q.asOf == 0 || q.asOf < since {
		q.until = m.now + requestLapse
		m.advanceQuery()
		return Shared{}, &SharedPending{"a majority of the voters to respond"}
	}
	m.advanceQuery()
	s := m.describeShared()
	if !s.Current {
		return Shared{}, &SharedPending{s.WaitsFor}
	}
	return s, nil
}

func (m *Machine) advanceQuery() {
	s := &m.sharing
	q := &s.query
	switch wanted := m.doc.active() && (m.now < q.until || q.asOf == 0 && m.doc.shared.version != 0); {
	case !wanted:
		q.id = 0
	case q.id == 0:
		q.id, q.began, q.answers, q.askedAt = m.rand.Uint64()|1, m.now, map[string]logEnd{}, map[string]time.Duration{}
	}
	if q.id != 0 && m.askVoters() {
		q.id, q.until, q.asOf, q.floor = 0, 0, q.began, m.doc.shared.version
	}
	s.confirmed = s.confirmed || q.asOf != 0 && (m.sharedCurrent() || s.store.current.Version >= q.floor)
}

// askVoters asks the voters whose answers are missing, and reports whether a majority has confirmed the document.
func (m *Machine) askVoters() bool {
	q, d := &m.sharing.query, &m.doc
	agrees := func(n *node) bool {
		end, ok := q.answers[n.id]
		return ok && end.gen == d.gen && end.round <= d.round && end.version <= d.shared.version
	}
	for _, s := range d.group() {
		n := m.nodes[s.node]
		switch at, asked := q.askedAt[s.node]; {
		case n == nil || agrees(n):
		case n == m.self && m.voting.raft != nil:
			m.takeLogEnd(n, q.id, m.logEnd())
		case n != m.self && n.link && (!asked || m.now-at >= repeatVoters):
			q.askedAt[n.id] = m.now
			m.tellShared(n, sharedMessage{step: sharedQuery, id: q.id, version: d.version})
		}
	}
	return m.listsAgree(agrees) && !m.mayAllBeRolledBack(agrees) || m.skipConfirmation
}

// mayAllBeRolledBack reports whether the voters that agree have all just started, and another one may still contradict them.
func (m *Machine) mayAllBeRolledBack(agrees func(*node) bool) (undecided bool) {
	for _, id := range m.doc.voters.nodes() {
		switch n := m.nodes[id]; {
		case n == nil:
		case !agrees(n):
			undecided = undecided || n != m.self && !m.silent(n)
		case n.rec.Version.Boot == m.bootOf(n) && (n.rec.verified() || n.rec.directory.saves == 0):
			return false
		}
	}
	return undecided
}

func (m *Machine) logEnd() logEnd {
	end := logEnd{m.doc.gen, m.doc.round, m.doc.shared.version}
	for _, d := range m.loggedDocuments() {
		end.round, end.version = max(end.round, d.round), max(end.version, d.shared.version)
	}
	return end
}

func (m *Machine) answerQuery(from *node, o *sharedMessage) {
	if o.gen != m.doc.gen || o.version < m.doc.version {
		m.sendDocument(from)
	}
	if m.voting.raft != nil {
		end := m.logEnd()
		m.tellShared(from, sharedMessage{step: sharedLogEnd, id: o.id, round: end.round, version: end.version})
	}
}

// takeLogEnd keeps the earliest end of each voter. Any answer since the query began is valid, and while changes follow
// each other, the latest one could always be ahead.
func (m *Machine) takeLogEnd(from *node, id uint64, end logEnd) {
	q := &m.sharing.query
	if q.id == 0 || id != q.id {
		return
	}
	if old, ok := q.answers[from.id]; !ok || old.gen != end.gen || end.round < old.round || end.version < old.version {
		q.answers[from.id] = end
	}
}
