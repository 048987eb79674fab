package monitor

import "time"

// stagger separates the candidacies of sentinels that see ODOWN at the same moment.
const stagger Millis = 150

// castVote votes for a candidate unless this sentinel has voted in that epoch or knows a later one.
// The vote may be sent only after it is saved.
func (m *Machine) castVote(g *group, candidate string, epoch uint64) {
	m.raiseEpoch(epoch)
	// A leader does not help to elect a second one while it promotes a replica.
	leading := g.failover.state > electing
	if epoch <= g.vote.epoch || epoch <= g.configEpoch || leading {
		return
	}
	if epoch < m.epoch {
		// The candidate may win without this vote. It gets one hello period to announce its configuration.
		g.holdUntil = max(g.holdUntil, m.now+m.timers.publish)
		return
	}
	g.vote = vote{candidate, epoch}
	m.save()
	m.groupEvent(Warning, "+vote-for-leader", g, candidate+" "+formatUint(epoch))
	if candidate != m.id {
		g.holdUntil = m.now + 2*g.failoverTimeout
	}
	g.touch()
}

// candidacyDelay is how long this sentinel lets others go first. Reachable sentinels take turns in the order of
// their IDs, which avoids split votes, and the turns grow longer after each split vote.
func (m *Machine) candidacyDelay(g *group) Millis {
	rank := Millis(0)
	for _, s := range g.sentinels {
		if s.id < m.id && !s.sdown() && s.link.commands.up() {
			rank++
		}
	}
	return rank * stagger << min(g.splits, 4)
}

// startIfDown begins an automatic failover.
func (m *Machine) startIfDown(g *group) {
	if g.odownSince == 0 {
		return
	}
	if !m.due(g.holdUntil) {
		if g.heldFor != g.holdUntil {
			g.heldFor = g.holdUntil
			at := m.env.Started.Add(time.Duration(min(g.holdUntil, 1<<42)) * time.Millisecond)
			m.log(Notice, "Next failover delay: I will not start a failover before %s", at.Format(time.ANSIC))
		}
		return
	}
	if m.due(max(g.odownSince, g.holdUntil) + m.candidacyDelay(g)) {
		m.startFailover(g, automatic)
	}
}

// tally is the state of this sentinel's election.
type tally struct {
	mine, rival int // votes for this sentinel, and for the strongest other one
	unknown     int // sentinels whose vote in this epoch is not known
	awaited     int // those of them that are up and have not answered
	refused     int // those of them that answered without a vote
}

func (m *Machine) countVotes(g *group) tally {
	epoch := g.failover.epoch
	t := tally{mine: 1}
	rivals := map[string]int{}
	for _, s := range g.sentinels {
		switch {
		case s.vote == vote{m.id, epoch}:
			t.mine++
		case s.vote.epoch == epoch:
			rivals[s.vote.leader]++
			t.rival = max(t.rival, rivals[s.vote.leader])
		case s.askedIn == epoch:
			t.unknown++
			t.refused++
		default:
			t.unknown++
			if !s.sdown() {
				t.awaited++
			}
		}
	}
	return t
}

// stepElection ends the election when its result is known.
func (m *Machine) stepElection(g *group) {
	f := &g.failover
	t, needed := m.countVotes(g), g.votesNeeded()
	switch {
	case f.kind == forced:
		m.elected(g)
		return
	case g.vote != vote{m.id, f.epoch}, t.rival >= needed:
		m.abort(g, "-failover-abort-not-elected")
		g.holdUntil = m.now + 2*g.failoverTimeout
		return
	case f.kind == automatic && !g.primary.sdown():
		// Nothing was changed, so another failure may be handled at once.
		m.abort(g, "-failover-abort-not-elected")
		g.holdUntil = 0
		return
	case m.unsaved:
	case t.mine >= needed:
		m.elected(g)
		return
	case t.rival > 0 && t.awaited == 0 && m.splitVote(g, t):
		m.abort(g, "-failover-abort-not-elected")
		g.splits++
		g.holdUntil, g.heldFor = m.now, m.now
		return
	case t.refused > 0 && m.epoch > f.epoch:
		// Elections for other primaries have raised the epoch, and voters refuse older ones. Votes are counted
		// for each primary, so this election can continue in the current epoch.
		f.epoch = m.epoch
		m.castVote(g, m.id, f.epoch)
	}
	if m.due(f.startedAt + min(m.timers.electionTimeout, g.failoverTimeout)) {
		m.abort(g, "-failover-abort-not-elected")
	}
}

// splitVote reports whether nobody has won. A rival may have the votes of sentinels that this one cannot reach;
// then it announces its new configuration within one hello period.
func (m *Machine) splitVote(g *group, t tally) bool {
	return t.rival+t.unknown < g.votesNeeded() || m.due(g.failover.startedAt+m.timers.publish)
}

func (m *Machine) elected(g *group) {
	m.event(Warning, "+elected-leader", g.primary)
	if m.crashIf(crashAfterElection) {
		return
	}
	m.enter(g, selecting)
	m.event(Warning, "+failover-state-select-slave", g.primary)
}

// failureFlags are the arguments of SENTINEL SIMULATE-FAILURE.
type failureFlags int

const (
	crashAfterElection failureFlags = 1 << iota
	crashAfterPromotion
)

func (m *Machine) crashIf(flag failureFlags) bool {
	if m.simulate&flag != 0 {
		m.log(Warning, "Sentinel CRASH because of SENTINEL simulate-failure")
		m.ready.Crash = true
	}
	return m.ready.Crash
}
