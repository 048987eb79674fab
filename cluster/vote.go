package cluster

import (
	"encoding/binary"
	"slices"
	"time"

	"clusternode/slots"
)

// ballots is what a voter has promised.
type ballots struct {
	votedFor   string        // the node that got the vote for lastVoteEpoch, or "" if that is unknown
	open       []openVote    // votes in elections whose results it does not know
	honorUntil time.Duration // leases that it does not know of may last until then, see leaseGiven
}

// ask is the body of kindAsk, a request for a vote. It comes from a replica that wants to replace its primary, or from
// a primary that wants to be re-elected.
type ask struct {
	epoch   uint64  // the candidate's configEpoch if it wins
	of      failure // the primary and its failed incarnation
	claimed uint64  // the configEpoch of the primary's claims
	forced  bool    // the primary need not have failed, as in CLUSTER FAILOVER
	knowledge
	slots slots.Set
}

func (a *ask) append(b []byte) []byte {
	b = append(b, byte(kindAsk))
	b = binary.BigEndian.AppendUint64(b, a.epoch)
	b = append(b, a.of.append(nil)[1:]...)
	b = binary.BigEndian.AppendUint64(b, a.claimed)
	b = binary.BigEndian.AppendUint32(b, a.voters)
	b = binary.BigEndian.AppendUint64(b, a.digest)
	if a.forced {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	return a.slots.AppendBitmap(b)
}

func parseAsk(body []byte) (a ask, err error) {
	r := reader{b: body}
	a.epoch = r.u64()
	a.of.id, a.of.boot = r.id(), r.boot()
	a.claimed, a.voters, a.digest, a.forced = r.u64(), r.u32(), r.u64(), r.byte() != 0
	set, err := slots.SetFromBitmap(r.take(slots.SetBytes))
	if err != nil || r.end() != nil || a.epoch > maxEpoch || a.claimed > maxEpoch {
		return a, ErrWire
	}
	a.slots = *set
	return a, nil
}

// vote is the body of kindVote, the reply to an ask.
type vote struct {
	epoch   uint64 // of the ask
	current uint64 // the voter's currentEpoch
	granted bool
	over    bool       // this voter's last renewal of the primary's lease has expired
	promise promise    // how long the vote counts as a renewal for the winner
	open    []openVote // if granted: the voter's other open votes
}

func (v *vote) append(b []byte) []byte {
	b = append(b, byte(kindVote))
	b = binary.BigEndian.AppendUint64(b, v.epoch)
	b = binary.BigEndian.AppendUint64(b, v.current)
	for _, flag := range [...]bool{v.granted, v.over} {
		if flag {
			b = append(b, 1)
		} else {
			b = append(b, 0)
		}
	}
	b = binary.BigEndian.AppendUint16(b, uint16(v.promise))
	for i := range v.open {
		b = v.open[i].append(b)
	}
	return b
}

func parseVote(body []byte) (v vote, err error) {
	r := reader{b: body}
	v.epoch, v.current, v.granted, v.over, v.promise, v.open = r.u64(), r.u64(), r.byte() != 0, r.byte() != 0, promise(r.u16()), r.openVotes()
	if v.epoch > maxEpoch || v.current > maxEpoch {
		return v, ErrWire
	}
	return v, r.end()
}

// stepAsk handles a request for a vote. A refusal that may soon become a vote is not sent, because the candidate
// repeats its request.
func (m *Machine) stepAsk(from *node, a ask) {
	if !m.votes(m.self) || m.self.rec.abstains {
		return
	}
	m.sawEpoch(a.epoch)
	p := m.nodes[a.of.id]
	if p != nil && !a.forced {
		m.stepFail(from, a.of) // the request implies a FAIL message
	}
	why, final := m.refusal(from, p, &a)
	switch {
	case why == "":
		m.grant(from, p, &a)
		m.standBack(p)
	case why != from.refused:
		m.logf(LogWarning, "Failover auth denied to %s: %s", from.label(), why)
	}
	from.refused = why
	if why == "" || final {
		v := vote{epoch: a.epoch, current: m.epochs.current, granted: why == "", promise: m.cfg.promise()}
		if v.granted {
			v.over = from == p || m.clearOver(p)
			v.open = slices.DeleteFunc(slices.Clone(m.ballots.open), func(o openVote) bool { return o.by == from.id })
		}
		m.send(from.id, kindVote, v.append(nil))
	}
}

// refusal says why the vote is refused, or returns "". If final is true, later requests for this epoch will be refused
// too.
func (m *Machine) refusal(from, p *node, a *ask) (why string, final bool) {
	switch {
	case m.leaps(a.epoch):
		return "its epoch is implausibly high", true
	case a.epoch < m.epochs.current:
		return "the epoch of the request is stale", true
	case m.epochs.lastVote == a.epoch && m.ballots.votedFor == from.id:
		return "", false // the answer was lost
	case m.epochs.lastVote >= a.epoch:
		return "already voted for its epoch", true
	case m.silent(from): // it may receive nothing, so the vote would only block other candidates
		return "it is not responding", false
	case p == nil || from != p && from.rec.Primary != p.id:
		return "it is not a replica of that primary", false // its record may be on its way
	case a.epoch <= p.epoch():
		return "its epoch is not greater than its master's configEpoch", true
	case !m.sameVoters(a.knowledge):
		m.compareVersions(from)
		return "it has a different view of the voting masters", false
	case m.doc.barred(from):
		return "it is being forgotten", false
	case m.doc.superseded(p):
		return "the promotion of a region has not reached its shard", false
	case m.doc.predates(p):
		return "its master is from a promotion that this node does not know yet", false
	case !a.forced && m.doc.standby(from):
		return "it is a standby", false
	case m.migration.abstains(from):
		return "a slot migration that changes the voting masters is undecided", false
	case !m.sync.mayElect(from, p):
		return "it is not in the in-sync set", false
	case a.forced && a.of.boot.Less(p.rec.Version.Boot): // the primary has forgotten that it paused writes
		return "its master has restarted", false
	case !a.forced && !p.fail:
		return "its master is up", false
	case !a.forced && !m.clearOver(p):
		return "its master's lease may not have expired", false
	case m.othersMayServe(from, p):
		return "another node may have been elected and may still be serving", false
	case m.keepsVote(from, p, a.epoch):
		return "this node is a candidate in that epoch", true
	case len(m.ballots.open) >= maxOpenVotes:
		return "too many elections are unresolved", false
	}
	for s := range a.slots.All() {
		o := m.bound[s]
		// A successor inherits provisional claims. Their source keeps the slots bound, but votes like the others.
		released := o == m.self && m.migration.releasedTo(p, s) && !m.migration.reclaiming()
		inherited := (o == p || released) && p.claimsProvisionally(s)
		if o != nil && !inherited && o.rank(s).beats(claimRank{p.rec.region.Claims, 2 * a.claimed}) {
			if from != m.self {
				m.sendRecords(from.id, []string{o.id})
			}
			return "a slot that it claims has an owner with a greater configEpoch", true
		}
	}
	return "", false
}

// othersMayServe reports whether another candidate may have replaced p with this node's vote, and may still have a
// lease.
func (m *Machine) othersMayServe(from, p *node) bool {
	for i := range m.ballots.open {
		o := &m.ballots.open[i]
		if by := m.nodes[o.by]; o.place == p.id && by != nil && by != from && by != p && m.now < m.leaseGiven(by.toldClear) {
			return true
		}
	}
	return false
}

// clearOver reports whether this voter's last renewal of a primary's lease has expired. It is false for this node
// itself, whose lease the next replies may renew.
func (m *Machine) clearOver(p *node) bool { return p != m.self && m.now >= m.leaseGiven(p.toldClear) }

// leaseGiven returns until when a primary may rely on a renewal that this voter gave at a time. It allows for renewals
// that this node does not remember: those from before a restart or a change of cluster-node-timeout, and those of the
// voter that it has replaced.
func (m *Machine) leaseGiven(told time.Duration) time.Duration {
	return max(told+outlast(m.cfg.lease()), m.ballots.honorUntil)
}

// grant gives the vote. It is synced before the reply is sent.
func (m *Machine) grant(from, p *node, a *ask) {
	if m.epochs.lastVote == a.epoch {
		return
	}
	m.epochs.lastVote, m.ballots.votedFor = a.epoch, from.id
	m.noteVote(openVote{place: p.id, by: from.id, epoch: a.epoch, at: m.now, slots: &a.slots})
	from.toldClear = m.now // the vote counts as a renewal
	m.save(true)
	m.logf(LogNotice, "Failover auth granted to %s for epoch %d", from.label(), a.epoch)
}
