package monitor

type failoverKind uint8

const (
	automatic   failoverKind = iota
	forced                   // SENTINEL FAILOVER: no election, and a handover only if that works
	coordinated              // SENTINEL FAILOVER COORDINATED: the primary hands over its role
)

type failoverState uint8

const (
	noFailover failoverState = iota
	electing
	selecting
	promoting
	reconfiguring
)

func (s failoverState) String() string {
	return [...]string{"none", "wait_start", "select_slave", "wait_promotion", "reconf_slaves"}[s]
}

// failover is a failover that this sentinel leads or is a candidate for.
type failover struct {
	kind       failoverKind
	state      failoverState
	epoch      uint64
	startedAt  Millis
	stateSince Millis
	promoted   *instance
	selected   report // of the promoted replica, when it was selected
	handover   bool   // the primary was sent FAILOVER, see coordinated.go
	abortSent  bool   // FAILOVER ABORT, in a handover
	demoted    bool   // the old primary was told to replicate the new one
}

// reconfState is a replica's progress towards the promoted replica.
type reconfState uint8

const (
	reconfNone reconfState = iota
	reconfSent
	reconfInProgress
	reconfDone
)

func (m *Machine) startFailover(g *group, kind failoverKind) {
	g.postponed = postponedFailover{}
	m.epoch++
	m.groupEvent(Warning, "+new-epoch", g, formatUint(m.epoch))
	m.event(Warning, "+try-failover", g.primary)
	g.failover = failover{kind: kind, epoch: m.epoch, startedAt: m.now}
	if kind != coordinated {
		g.holdUntil = m.now + 2*g.failoverTimeout
	}
	m.enter(g, electing)
	m.castVote(g, m.id, m.epoch)
	for _, r := range g.replicas {
		r.refreshInfo()
	}
}

func (m *Machine) enter(g *group, state failoverState) {
	g.failover.state, g.failover.stateSince = state, m.now
	g.touch()
}

func (m *Machine) abort(g *group, channel string) {
	m.event(Warning, channel, g.primary)
	g.failover = failover{}
	g.touch()
}

func (m *Machine) stepFailover(g *group) {
	switch f := &g.failover; f.state {
	case noFailover:
		m.resumePostponed(g)
		if f.state == noFailover {
			m.startIfDown(g)
		}
	case electing:
		m.stepElection(g)
	case selecting:
		m.stepSelection(g)
	case promoting:
		if f.handover {
			m.stepHandover(g)
		} else {
			m.stepPromotion(g)
		}
	case reconfiguring:
		m.stepReconfiguration(g)
	}
}

// targetRestarted reports whether the selected replica may have lost the data for which it was selected.
func (f *failover) targetRestarted() bool { return f.promoted.report.runID != f.selected.runID }

func (m *Machine) stepPromotion(g *group) {
	f := &g.failover
	r := f.promoted
	switch {
	case f.targetRestarted(), r.report.role == roleReplica && m.wouldLoseData(r, f.kind):
		m.abort(g, "-failover-abort-slave-timeout")
		g.holdUntil = 0
	case r.infoIsFresh() && r.report.role == rolePrimary:
		m.announcePromotion(g)
	case m.due(f.stateSince + g.failoverTimeout):
		m.abort(g, "-failover-abort-slave-timeout")
	case f.kind == automatic && !g.primary.sdown(), r.report.source != f.selected.source:
		// The primary accepts writes again, or another leader has reconfigured the replica: do not repeat the command.
	case r.report.loading:
		// Only the end of the load shows which data it has.
	case r.infoIsFresh() && m.responsive(r) && m.due(r.reconfSentAt+m.timers.ping):
		// The command was refused, for example during loading, or lost with its connection.
		m.reconfigure(r, "SLAVEOF", "NO", "ONE")
	}
}

// announcePromotion publishes the new configuration. From here on the failover cannot be aborted.
func (m *Machine) announcePromotion(g *group) {
	f := &g.failover
	g.configEpoch = f.epoch
	m.enter(g, reconfiguring)
	m.save()
	m.event(Warning, "+promoted-slave", f.promoted)
	if m.crashIf(crashAfterPromotion) {
		return
	}
	m.event(Warning, "+failover-state-reconf-slaves", g.primary)
	m.runReconfigScript(g, "leader", g.primary.addr, f.promoted.addr)
	// Every write that the old primary still accepts will be lost, so it does not wait for its turn.
	if !f.handover && (!g.primary.sdown() || yields(g)) {
		m.demote(g.primary)
	}
	for in := range g.instances {
		in.hello.soon()
	}
}

// stepReconfiguration points the other replicas at the new primary, parallel-syncs at a time.
func (m *Machine) stepReconfiguration(g *group) {
	f := &g.failover
	syncing, remaining := 0, 0
	for _, r := range g.replicas {
		if r == f.promoted || sameServer(r, f.promoted) {
			continue
		}
		m.trackReconfiguration(r)
		if r.reconf != reconfDone && !r.sdown() {
			remaining++
			if r.reconf != reconfNone {
				syncing++
			}
		}
	}
	// If the new primary is down, waiting would only keep this sentinel out of the next failover.
	if remaining == 0 || f.promoted.sdown() {
		m.endFailover(g, false)
		return
	}
	if m.due(f.stateSince + g.failoverTimeout) {
		m.event(Warning, "+failover-end-for-timeout", g.primary)
		m.endFailover(g, true)
		return
	}
	for _, r := range g.replicas {
		if syncing < g.parallelSyncs && r != f.promoted && r.reconf == reconfNone && !r.sdown() && m.replicate(r, f.promoted) {
			r.reconf = reconfSent
			syncing++
			m.event(Notice, "+slave-reconf-sent", r)
		}
	}
}

func (m *Machine) trackReconfiguration(r *instance) {
	follows := r.infoIsFresh() && r.report.role == roleReplica && m.same(r.report.source, r.group.failover.promoted.addr)
	if r.reconf == reconfSent && follows {
		r.reconf = reconfInProgress
		m.event(Notice, "+slave-reconf-inprog", r)
	}
	switch {
	case r.reconf == reconfInProgress && follows && r.report.linkUp:
		r.reconf = reconfDone
		m.event(Notice, "+slave-reconf-done", r)
	case r.reconf == reconfSent && m.due(r.reconfSentAt+m.timers.reconfTimeout):
		r.reconf = reconfDone
		m.event(Notice, "-slave-reconf-sent-timeout", r)
		m.replicate(r, r.group.failover.promoted)
	}
}

func (m *Machine) endFailover(g *group, timedOut bool) {
	f, old := g.failover, g.primary
	m.event(Warning, "+failover-end", old)
	for _, r := range g.replicas {
		if timedOut && r != f.promoted && r.reconf == reconfNone && m.replicate(r, f.promoted) {
			m.event(Notice, "+slave-reconf-sent-be", r)
		}
	}
	m.switchPrimary(g, f.promoted.addr)
	if f.demoted {
		m.event(Notice, "+convert-to-slave", old) // The event names a replica, which it is only now.
	}
}
