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
func (fv *fixedVoters) takeSeat(old *document) {
	d := &fv.doc
	id := d.group().raftID(fv.self.id)
	if fv.raft != nil && (id != fv.raftID || d.gen != old.gen) {
		fv.dropRaft()
	}
	// A voter that has never had a state was a learner, or has accepted the first document. Any other has lost it.
	isNew := d.gen != old.gen || id != old.group().raftID(fv.self.id)
	switch {
	case fv.raft != nil:
		fv.raft.Install(d.raftVersion())
	case fv.self.rolledBack(): // it may have used this Raft ID before
	case id != 0 && isNew && (d.learners.has(fv.self.id) || fv.start.accepted.gen == d.gen):
		fv.raft, fv.raftID = raftdoc.Start(id, d.raftVersion()), id
		if fv.awaitLeader(); d.version == 1 { // there is no leader yet
			fv.campaignAt = fv.now + time.Duration(id-1)*raftHeartbeat + minHeartbeat
		}
	}
	fv.checkSeat()
}

func (fv *fixedVoters) dropRaft() {
	fv.raft, fv.raftID = nil, 0
	fv.saveRaft()
}

// checkSeat announces whether this node is in the group without a state. It may then have lost its failover votes too.
func (fv *fixedVoters) checkSeat() {
	abstains := fv.raft == nil && fv.doc.group().has(fv.self.id) || fv.self.rolledBack()
	if abstains == fv.self.rec.abstains {
		return
	}
	fv.self.rec.abstains, fv.dirty.record, fv.dirty.state, fv.dirty.tellAll = abstains, true, true, true
	if abstains && !fv.self.rolledBack() {
		fv.logf(LogWarning, "This node is listed as a voter but has no valid Raft state, so it does not vote. "+
			"The other voters give its vote to another node, or add it again.")
	}
}

func (fv *fixedVoters) awaitLeader() {
	fv.campaignAt = fv.now + raftTimeout + time.Duration(fv.rand.Int64N(int64(raftTimeout)*int64(1+min(fv.campaigns, 4))))
}

func (fv *fixedVoters) leads() bool {
	return fv.raft != nil && fv.raft.Leader() == fv.raftID
}

func (fv *fixedVoters) tickRaft() {
	switch {
	case fv.raft == nil:
	case fv.leads():
		fv.awaitLeader()
		// A leader that hears no majority falls silent, so that the others elect one that does.
		if fv.now >= fv.nextBeat && fv.listsAgree((*node).reachable) {
			fv.nextBeat, fv.replan = fv.now+raftHeartbeat, true
			fv.raft.Heartbeat()
		}
	case fv.now >= fv.campaignAt:
		fv.raft.Campaign()
		fv.awaitLeader()
		fv.campaigns++
	}
}

// stepRaft takes the body of kindRaft: a generation and a Raft message.
func (fv *fixedVoters) stepRaft(from *node, body []byte) error {
	r := reader{b: body}
	gen, sender := r.generation(), fv.doc.group().raftID(from.id)
	switch {
	case r.bad:
		return ErrWire
	case gen == fv.doc.gen && fv.raft != nil && fv.sharing.delayRaft(from, body, r.b):
	case gen != fv.doc.gen || fv.raft == nil || fv.raft.Step(sender, r.b) != nil:
		// One of the two nodes has an outdated document.
		fv.sendDocument(from)
	case sender != 0 && fv.raft.Leader() == sender:
		fv.campaigns = 0
		fv.awaitLeader()
	default:
		fv.replan = true
	}
	return nil
}

// advanceRaft is Raft's part of Ready.
func (fv *fixedVoters) advanceRaft() {
	fv.drainRaft()
	if replan := fv.replan; replan && fv.mayPropose() {
		if next := fv.nextDocument(); next != nil {
			fv.proposeDocument(next)
		}
	}
	fv.replan = false
}

func (fv *fixedVoters) mayPropose() bool {
	r := fv.raft
	return r != nil && r.CanPropose() && slices.Equal(r.Applied().Data, fv.doc.appendContent(nil))
}

func (fv *fixedVoters) proposeDocument(next *document) {
	if fv.sharing.lacksState(next) { // it is planned or requested again
		return
	}
	fv.raft.Propose(next.appendContent(nil), next.raftMembers())
	fv.drainRaft()
}

// drainRaft sends Raft's messages and adopts what it has committed.
func (fv *fixedVoters) drainRaft() {
	if fv.raft == nil {
		return
	}
	messages, changed := fv.raft.Drain()
	applied, err := fv.raft.Applied(), fv.raft.Err()
	var d document
	if changed && err == nil {
		d, err = parseContent(applied.Data, applied.Position)
	}
	if err != nil {
		fv.logf(LogWarning, "The Raft state of this node is invalid, as after a restore of outdated files: %v", err)
		fv.dropRaft()
		fv.checkSeat()
		return
	}
	for _, msg := range messages {
		group := fv.doc.group()
		if at := slices.IndexFunc(group, func(s seat) bool { return s.raftID == msg.To }); at >= 0 && fv.ends[group[at].node].up {
			fv.send(group[at].node, kindRaft, append(fv.doc.gen.append([]byte{byte(kindRaft)}), msg.Body...))
		}
	}
	if !changed {
		return
	}
	fv.saveRaft()
	if fv.replan = true; d.newer(&fv.doc) && fv.mayAdopt(&d) {
		fv.adopt(d)
		fv.spreadDocument()
	}
}

// hasRaft reports whether this node is a member of the Raft group, and has its state.
func (fv *fixedVoters) hasRaft() bool { return fv.raft != nil }

// planAgain makes the leader look for the next change of the document in Ready.
func (fv *fixedVoters) planAgain() { fv.replan = true }

// loggedDocuments returns the documents in this node's Raft log, committed or not.
func (fv *fixedVoters) loggedDocuments() (list []document) {
	if fv.raft == nil {
		return nil
	}
	for _, data := range fv.raft.Log() {
		if d, err := parseContent(data, fv.doc.at); err == nil {
			list = append(list, d)
		}
	}
	return list
}
