package monitor

import (
	"strings"

	"clusternode/resp"
)

func (m *Machine) sendPing(in *instance) {
	l := in.link
	if !m.begin(&l.ping, &l.commands, m.pingPeriod(in.group)) {
		return
	}
	if l.silentSince == 0 {
		l.silentSince = m.now
		m.due(m.now + in.group.downAfter)
	}
	m.sendOn(l.commands.conn, in, func(v resp.Value) { m.onPong(l, v) }, "PING")
}

func (m *Machine) onPong(l *link, v resp.Value) {
	l.ping.done()
	l.lastReply = m.now
	l.touch()
	in := l.users[0]
	code, _, _ := strings.Cut(v.Str, " ")
	switch {
	case code == "PONG" || code == "LOADING" || code == "MASTERDOWN":
		l.silentSince, l.lastOK = 0, m.now
		if code == "PONG" && in.role == rolePrimary {
			in.group.rebootedAt = 0
		}
	case code == "BUSY":
		if in.sdown() && !in.scriptKillSent {
			in.scriptKillSent = true
			m.send(in, nil, "SCRIPT", "KILL")
		}
	case code == "READONLY": // see lost_writes.go
		if in.report.crash.replID == "" {
			in.info.soon()
		}
		m.warnOnError(in, "PING")(v)
	case v.IsError():
		m.warnOnError(in, "PING")(v)
	default:
		m.warnOnce("Unexpected reply to PING from %s %s", in.role, m.hostPort(in.addr))
	}
}

// responsive reports whether an instance is connected and answers PING without delay.
func (m *Machine) responsive(in *instance) bool {
	return in.link.commands.up() && m.age(in.link.silentSince) < m.pingPeriod(in.group)
}

// discountStall keeps a pause of this process from counting as the silence of other servers.
func (m *Machine) discountStall(stall Millis) {
	discount := func(l *link, down bool) {
		if l.silentSince != 0 && !down {
			l.silentSince = min(l.silentSince+stall, m.now)
		}
	}
	for _, g := range m.groups {
		for in := range g.instances {
			if in.link.users[0] == in {
				discount(in.link, in.sdown())
			}
		}
	}
}

func (m *Machine) checkSubjectivelyDown(in *instance) {
	g := in.group
	down := in.link.silentSince != 0 && m.due(in.link.silentSince+g.downAfter)
	if in.role == rolePrimary {
		down = down || in.reportedRole == roleReplica && g.failover.state != reconfiguring && m.due(in.roleSince+g.downAfter+2*m.timers.info) ||
			g.rebootedAt != 0 && m.due(g.rebootedAt+g.rebootDownAfter) || yields(g)
	}
	switch {
	case down == in.sdown():
		return
	case down:
		in.sdownSince = m.now
		m.event(Warning, "+sdown", in)
	default:
		in.sdownSince, in.recoveredAt, in.scriptKillSent = 0, m.now, false
		m.event(Warning, "-sdown", in)
		in.info.soon() // It may be a replaced primary that accepts writes.
	}
	if in.role == rolePrimary {
		for _, s := range g.sentinels {
			s.seesDown = false
			s.ask.soon()
		}
	}
}

func (m *Machine) checkObjectivelyDown(g *group) {
	agreeing := 1
	for _, s := range g.sentinels {
		if s.seesDown && m.due(s.answeredAt+5*m.timers.ask) {
			s.seesDown = false
		}
		if s.seesDown {
			agreeing++
		}
	}
	switch down := g.primary.sdown() && agreeing >= g.quorum; {
	case down && g.odownSince == 0:
		g.odownSince = m.now
		m.eventf(Warning, "+odown", g.primary, "#quorum %d/%d", agreeing, g.quorum)
	case !down && g.odownSince != 0:
		g.odownSince, g.splits = 0, 0
		m.event(Warning, "-odown", g.primary)
	}
}

// backoff is the period of a poll that began at since: short at first, and growing to limit.
func backoff(r *request, since, limit Millis) Millis {
	return min(max((r.sentAt-since)/4, 10), limit)
}

// askSentinels asks the other sentinels whether they see the primary down, and for their votes during an election.
func (m *Machine) askSentinels(g *group) {
	f, generation := &g.failover, g.generation
	if f.state == reconfiguring {
		return
	}
	for _, s := range g.sentinels {
		// A leader still asks for the votes that it did not need: without voting, a sentinel would start its own failover.
		wantsVote := f.state == electing || f.state > electing && f.kind != forced && s.askedIn != f.epoch
		candidate, epoch, since := "*", m.epoch, g.primary.sdownSince
		if wantsVote && !m.unsaved {
			candidate, epoch, since = m.id, f.epoch, f.startedAt
		} else if !g.primary.sdown() {
			continue
		}
		if candidate != "*" && s.ask.epoch != epoch {
			s.ask.soon()
		}
		if !m.begin(&s.ask.request, &s.link.commands, backoff(&s.ask.request, since, m.timers.ask)) {
			continue
		}
		if candidate != "*" {
			s.ask.epoch = epoch
		}
		m.send(s, func(v resp.Value) {
			s.ask.done()
			if g.generation == generation {
				m.onAnswer(s, v, candidate != "*", epoch)
			}
		}, "SENTINEL", "is-master-down-by-addr", m.announced(g.primary.addr), formatInt(g.primary.addr.port), formatUint(epoch), candidate)
	}
}

// question is the periodic IS-MASTER-DOWN-BY-ADDR to one sentinel.
type question struct {
	request
	epoch uint64 // of the last vote request
}

func (m *Machine) onAnswer(s *instance, v resp.Value, forVote bool, epoch uint64) {
	if v.IsError() {
		m.warnOnError(s, "SENTINEL IS-MASTER-DOWN-BY-ADDR")(v)
		return
	}
	var leaderEpoch uint64
	ok := len(v.Elems) == 3 && v.Elems[0].Type == ':' && isWord(v.Elems[1].Str)
	if ok {
		leaderEpoch, ok = parseEpoch(v.Elems[2].Str)
	}
	if !ok {
		m.warnOnce("Ignoring a malformed reply to IS-MASTER-DOWN-BY-ADDR from sentinel %s", m.hostPort(s.addr))
		return
	}
	s.answeredAt, s.seesDown = m.now, v.Elems[0].Str == "1"
	if forVote {
		s.askedIn = epoch
	}
	if leader := v.Elems[1].Str; leader != "*" {
		if leaderEpoch != s.vote.epoch {
			m.log(Notice, "%s voted for %s %d", s.id, leader, leaderEpoch)
		}
		s.vote = vote{leader, leaderEpoch}
	}
}
