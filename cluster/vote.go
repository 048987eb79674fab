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

// ask is the body of kindAsk: a replica wants the place of its primary, or a primary its own
// that others may have got.
type ask struct {
	epoch   uint64  // that it would get
	of      failure // the primary, and its life that has failed
	claimed uint64  // the configEpoch of the primary's claims
	forced  bool    // it has not failed: CLUSTER FAILOVER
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

// vote is the body of kindVote: the answer to an ask.
type vote struct {
	epoch   uint64 // of the ask
	current uint64 // the voter's currentEpoch
	granted bool
	over    bool       // the primary has no lease of this voter any more
	promise promise    // for how long the vote counts as an answer
	open    []openVote // with a vote: what else the voter has voted for and knows no end of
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

// stepAsk answers a replica that wants the place of its primary. A refusal that may
// become a vote in a moment is not sent: the replica asks again.
func (m *Machine) stepAsk(from *node, a ask) {
	if !m.votes(m.self) || m.self.rec.abstains {
		return
	}
	m.sawEpoch(a.epoch)
	p := m.nodes[a.of.id]
	if p != nil && !a.forced {
		m.stepFail(from, a.of) // it says that a majority agrees, as a FAIL message does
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

// refusal says why the vote is not given, "" if it is. final: no later ask for this epoch
// will get it.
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
	case m.silent(from): // it may hear nobody: the vote would only keep others from it
		return "it is not responding", false
	case p == nil || from != p && from.rec.Primary != p.id:
		return "it is not a replica of that primary", false // its record may be on its way
	case a.epoch <= p.epoch():
		return "its epoch is not greater than its master's configEpoch", true
	case !m.sameVoters(a.knowledge):
		m.compareVersions(from)
		return "it has a different view of the voting masters", false
	case m.barred(from):
		return "it is being forgotten", false
	case m.migration.abstains(from):
		return "a slot migration that changes the voting masters is undecided", false
	case !m.sync.mayReplace(from.incarnation(), p):
		return "it is not in the in-sync set", false
	case a.forced && a.of.boot.Less(p.rec.Version.Boot): // what it promised in a manual failover is forgotten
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
		if o := m.bound[s]; o != nil && o.rank(s) > 2*a.claimed && !(o == p && o.claimsProvisionally(s)) { // the successor has those on trial, too
			if from != m.self {
				m.sendRecords(from.id, []string{o.id})
			}
			return "a slot that it claims has an owner with a greater configEpoch", true
		}
	}
	return "", false
}

// othersMayServe reports whether somebody else may have got the place of a primary by a vote of this node, and serve by it.
func (m *Machine) othersMayServe(from, p *node) bool {
	for i := range m.ballots.open {
		o := &m.ballots.open[i]
		if by := m.nodes[o.by]; o.place == p.id && by != nil && by != from && by != p && m.now < m.leaseGiven(by.toldClear) {
			return true
		}
	}
	return false
}

// clearOver reports whether what this voter said to a primary last gives it no lease any
// more. Of itself it cannot say so: the next answers may give it one.
func (m *Machine) clearOver(p *node) bool { return p != m.self && m.now >= m.leaseGiven(p.toldClear) }

// leaseGiven is until when a primary that was told "clear" at that time may count on it. What this node said in an earlier
// life, with another cluster-node-timeout, and what the voter said whose place it took, may have been up to the last moment.
func (m *Machine) leaseGiven(told time.Duration) time.Duration {
	return max(told+outlast(m.cfg.lease()), m.ballots.honorUntil)
}

// grant gives the vote; it is on the disk before the replica hears of it.
func (m *Machine) grant(from, p *node, a *ask) {
	if m.epochs.lastVote == a.epoch {
		return
	}
	m.epochs.lastVote, m.ballots.votedFor = a.epoch, from.id
	m.noteVote(openVote{place: p.id, by: from.id, epoch: a.epoch, at: m.now, slots: &a.slots})
	from.toldClear = m.now // the vote counts as an answer
	m.save(true)
	m.logf(LogNotice, "Failover auth granted to %s for epoch %d", from.label(), a.epoch)
}
