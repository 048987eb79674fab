package monitor

import (
	"slices"
	"strings"
)

// group is a monitored primary with its replicas and the other sentinels that monitor it.
type group struct {
	name string
	groupSettings
	configEpoch uint64

	primary   *instance
	replicas  []*instance
	sentinels []*instance

	wake       Millis // of the next step
	generation int    // changes with the primary, to discard answers about the previous one

	odownSince Millis
	rebootedAt Millis // set until the restarted primary answers PONG

	vote      vote
	holdUntil Millis // no automatic failover begins before this time
	heldFor   Millis // the value of holdUntil that was last logged
	splits    int    // elections in a row that nobody won
	failover  failover
	postponed postponedFailover
}

// vote is a sentinel's most recent vote. The leader is empty after a restart, because only the epoch is saved.
type vote struct {
	leader string
	epoch  uint64
}

// touch makes the next Ready step the group.
func (g *group) touch() { g.wake = 0 }

// instances yields the primary, the replicas and the sentinels.
func (g *group) instances(yield func(*instance) bool) {
	if !yield(g.primary) {
		return
	}
	for _, list := range [...][]*instance{g.replicas, g.sentinels} {
		for _, in := range list {
			if !yield(in) {
				return
			}
		}
	}
}

// currentPrimary is the instance that clients are sent to: the promoted replica as soon as there is one.
func (g *group) currentPrimary() *instance {
	if g.failover.state == reconfiguring {
		return g.failover.promoted
	}
	return g.primary
}

// votesNeeded is the number of votes that elects a leader.
func (g *group) votesNeeded() int { return max(g.quorum, g.majority()) }

func (g *group) majority() int { return (len(g.sentinels)+1)/2 + 1 }

// usableSentinels counts the sentinels that are not down, including this one.
func (g *group) usableSentinels() int {
	n := 1
	for _, s := range g.sentinels {
		if !s.sdown() {
			n++
		}
	}
	return n
}

// commandName applies `sentinel rename-command`.
func (g *group) commandName(name string) string {
	if i := g.renameOf(name); i >= 0 {
		return g.renames[i].to
	}
	return name
}

func (g *group) renameOf(name string) int {
	return slices.IndexFunc(g.renames, func(r rename) bool { return strings.EqualFold(r.from, name) })
}

type role uint8

const (
	rolePrimary role = iota
	roleReplica
	roleSentinel
)

func (r role) String() string { return [...]string{"master", "slave", "sentinel"}[r] }

// instance is a server in a group.
type instance struct {
	group   *group
	role    role
	addr    address
	id      string // run_id, or the ID of a sentinel
	link    *link
	created Millis

	sdownSince     Millis
	recoveredAt    Millis // when SDOWN last ended
	scriptKillSent bool
	hello          request

	// Primaries and replicas.
	info         request
	infoText     string
	infoAt       Millis // when the last reply arrived
	infoConn     *conn  // on which it arrived
	infoSerial   uint64 // the value of info.serial that the last reply answers
	staleSerial  uint64 // replies up to this serial may predate a change
	report       report
	reportedRole role
	roleSince    Millis
	sourceSince  Millis // when the replica's primary last changed
	listedHost   string // the replica's host in its primary's INFO
	listedAt     Millis // when that INFO last listed it
	heldOffset   int64  // the replica's offset before it restarted; 0 once it has synchronized again
	reconf       reconfState
	reconfSentAt Millis

	// Sentinels.
	helloAt     Millis
	configEpoch uint64 // in its last hello message
	ask         question
	answeredAt  Millis
	seesDown    bool
	vote        vote
	askedIn     uint64 // the epoch of the last vote request that it answered
}

func (in *instance) sdown() bool { return in.sdownSince != 0 }

func (m *Machine) newInstance(g *group, r role, addr address, id string) *instance {
	in := &instance{
		group: g, role: r, addr: addr, id: id, created: m.now,
		reportedRole: r, roleSince: m.now, sourceSince: m.now, helloAt: m.now, report: defaultReport,
	}
	m.attachLink(in)
	g.touch()
	return in
}

func (m *Machine) addReplica(g *group, addr address) *instance {
	in := m.newInstance(g, roleReplica, addr, "")
	g.replicas = append(g.replicas, in)
	return in
}

func (m *Machine) addSentinel(g *group, addr address, id string) *instance {
	in := m.newInstance(g, roleSentinel, addr, id)
	g.sentinels = append(g.sentinels, in)
	return in
}

func (m *Machine) removeSentinel(s *instance) {
	m.releaseLink(s)
	s.group.sentinels = slices.DeleteFunc(s.group.sentinels, func(other *instance) bool { return other == s })
	s.group.touch()
}

// find returns the instance with an address, or nil.
func (m *Machine) find(list []*instance, addr address) *instance {
	for _, in := range list {
		if m.same(in.addr, addr) {
			return in
		}
	}
	return nil
}

func (g *group) sentinelByID(id string) *instance {
	for _, s := range g.sentinels {
		if s.id == id {
			return s
		}
	}
	return nil
}

func (m *Machine) nameOf(in *instance) string {
	switch in.role {
	case rolePrimary:
		return in.group.name
	case roleSentinel:
		return in.id
	}
	return m.hostPort(in.addr)
}

// describe formats an instance for events.
func (m *Machine) describe(in *instance) string {
	text := in.role.String() + " " + m.nameOf(in) + " " + m.hostAndPort(in.addr)
	if in.role != rolePrimary {
		text += " @ " + in.group.name + " " + m.hostAndPort(in.group.primary.addr)
	}
	return text
}

// clearFailure forgets what concerned the failure of the group's primary.
func (g *group) clearFailure() {
	g.generation++
	g.odownSince, g.rebootedAt, g.holdUntil, g.splits = 0, 0, 0, 0
	g.failover = failover{}
	for _, s := range g.sentinels {
		s.seesDown = false
	}
	g.touch()
}

// reset forgets the replicas and sentinels of a group, for SENTINEL RESET. Epochs and the vote stay.
func (m *Machine) reset(g *group) {
	addr := g.currentPrimary().addr
	for in := range g.instances {
		m.releaseLink(in)
	}
	g.replicas, g.sentinels = nil, nil
	g.primary = m.newInstance(g, rolePrimary, addr, "")
	g.clearFailure()
	m.event(Warning, "+reset-master", g.primary)
	m.save()
}

// switchPrimary makes addr the group's primary and the previous primary a replica. Working connections stay open.
func (m *Machine) switchPrimary(g *group, addr address) {
	old := g.primary
	m.groupEvent(Warning, "+switch-master", g, g.name+" "+m.hostAndPort(old.addr)+" "+m.hostAndPort(addr))
	next := m.find(g.replicas, addr)
	if next == nil {
		next = m.newInstance(g, rolePrimary, addr, "")
	}
	if !addr.ip.IsValid() {
		next.addr = addr // Prefer the host name to an IP address.
		next.link.addr = addr
	}
	if l := next.link; l.silentSince != 0 {
		// After a partition, news of a primary can arrive before the link to it has recovered.
		if !m.responsive(next) {
			m.reconnect(next)
		}
		l.silentSince = m.now
	}
	g.replicas = append(slices.DeleteFunc(g.replicas, func(r *instance) bool { return r == next }), old)
	g.primary, next.role, old.role = next, rolePrimary, roleReplica
	g.clearFailure()
	for in := range g.instances {
		in.hello.soon()
		if in.role == roleSentinel {
			continue
		}
		// The waits before a repair, and before a wrong role means SDOWN, begin again.
		in.reportedRole, in.roleSince, in.sourceSince = in.role, m.now, m.now
		in.sdownSince, in.reconf = 0, reconfNone
		in.info.soon()
		if in.role == roleReplica {
			m.event(Notice, "+slave", in)
		}
	}
	m.save()
}
