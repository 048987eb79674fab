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

// readShared implements Machine.ReadShared.
func (sh *sharing) readShared(since time.Duration) (Shared, error) {
	if err := sh.checkSharing(); err != nil {
		return Shared{}, err
	}
	q := &sh.query
	if q.asOf == 0 || q.asOf < since {
		q.until = sh.now + requestLapse
		sh.advanceQuery()
		return Shared{}, &SharedPending{"a majority of the voters to respond"}
	}
	sh.advanceQuery()
	s := sh.describeShared()
	if !s.Current {
		return Shared{}, &SharedPending{s.WaitsFor}
	}
	return s, nil
}

func (sh *sharing) advanceQuery() {
	q := &sh.query
	switch wanted := sh.doc.active() && (sh.now < q.until || q.asOf == 0 && sh.doc.shared.version != 0); {
	case !wanted:
		q.id = 0
	case q.id == 0:
		q.id, q.began, q.answers, q.askedAt = sh.rand.Uint64()|1, sh.now, map[string]logEnd{}, map[string]time.Duration{}
	}
	if q.id != 0 && sh.askVoters() {
		q.id, q.until, q.asOf, q.floor = 0, 0, q.began, sh.doc.shared.version
		if !sh.sharedCurrent() { // a version that is not lower is of voters that were given up
			q.floor = max(q.floor, sh.store.current.Version+1)
		}
	}
	sh.confirmed = sh.confirmed || q.asOf != 0 && (sh.sharedCurrent() || sh.store.current.Version >= q.floor)
}

// askVoters asks the voters whose answers are missing, and reports whether a majority has confirmed the document.
func (sh *sharing) askVoters() bool {
	q, d := &sh.query, &sh.doc
	agrees := func(n *node) bool {
		end, ok := q.answers[n.id]
		return ok && end.gen == d.gen && end.round <= d.round && end.version <= d.shared.version
	}
	for _, s := range d.group() {
		n := sh.nodes[s.node]
		switch at, asked := q.askedAt[s.node]; {
		case n == nil || agrees(n):
		case n == sh.self && sh.voters.hasRaft():
			sh.takeLogEnd(n, q.id, sh.logEnd())
		case n != sh.self && n.link && (!asked || sh.now-at >= repeatVoters):
			q.askedAt[n.id] = sh.now
			sh.tellShared(n, sharedMessage{step: sharedQuery, id: q.id, version: d.version})
		}
	}
	return sh.listsAgree(agrees) && !sh.mayAllBeRolledBack(agrees) || sh.skipConfirmation
}

// mayAllBeRolledBack reports whether the voters that agree have all just started, and another one may still contradict them.
func (sh *sharing) mayAllBeRolledBack(agrees func(*node) bool) (undecided bool) {
	answering := func(n *node) Boot { // a restarted node's answer can arrive before its new record
		if n == sh.self {
			return sh.own.boot
		}
		return sh.ends[n.id].boot
	}
	for _, id := range sh.doc.voters.nodes() {
		switch n := sh.nodes[id]; {
		case n == nil:
		case !agrees(n):
			undecided = undecided || n != sh.self && !sh.silent(n)
		case n.rec.Version.Boot == answering(n) && (n.rec.verified() || n.rec.directory.saves == 0):
			return false
		}
	}
	return undecided
}

func (sh *sharing) logEnd() logEnd {
	end := logEnd{sh.doc.gen, sh.doc.round, sh.doc.shared.version}
	for _, d := range sh.voters.loggedDocuments() {
		end.round, end.version = max(end.round, d.round), max(end.version, d.shared.version)
	}
	return end
}

func (sh *sharing) answerQuery(from *node, o *sharedMessage) {
	if o.gen != sh.doc.gen || o.version < sh.doc.version {
		sh.voters.sendDocument(from)
	}
	if sh.voters.hasRaft() {
		end := sh.logEnd()
		sh.tellShared(from, sharedMessage{step: sharedLogEnd, id: o.id, round: end.round, version: end.version})
	}
}

// takeLogEnd keeps the earliest end of each voter. Any answer since the query began is valid, and while changes follow
// each other, the latest one could always be ahead.
func (sh *sharing) takeLogEnd(from *node, id uint64, end logEnd) {
	q := &sh.query
	if q.id == 0 || id != q.id {
		return
	}
	if old, ok := q.answers[from.id]; !ok || old.gen != end.gen || end.round < old.round || end.version < old.version {
		q.answers[from.id] = end
	}
}
