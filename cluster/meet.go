package cluster

import (
	"net/netip"
	"strconv"
	"time"
)

// A MEET in progress:
//
//	dial --MeetLink--> send Meet --MeetAck--> both are members: done
//	  ^ MeetFailed        |  no answer: again     |  one of us was forgotten: raise its version and send again
//	  +-- after a pause --+                       +--> refused: two clusters
//
// Only the node that was told to meet raises versions; the other side merges
// what it is shown. A late or repeated Meet therefore never brings anybody back.
type meet struct {
	token   uint64
	place   string // random id under which CLUSTER NODES shows it
	addr    Address
	port    int // client port as the admin gave it
	started time.Duration
	next    time.Duration // next dial or next repetition of Meet
	peer    string        // who answers at addr, "" until dialled
	dialing bool
	joins   bool // see Join
	delayed bool // since the last failed dial, the peer has answered or this node has stalled
}

// delayedMeetTimeout replaces a shorter handshake timeout if nothing suggests that the address is wrong. Both nodes
// save nodes.conf before they send their next message, and nobody repeats a CLUSTER MEET that a slow disk has ended.
const delayedMeetTimeout = 30 * time.Second

func (h *meet) timeout(c *Config) time.Duration {
	if h.delayed && !h.joins {
		return max(c.handshakeTimeout(), delayedMeetTimeout)
	}
	return c.handshakeTimeout()
}

// meetPause is the gap between attempts.
const meetPause = 100 * time.Millisecond

// linkEnds are the two ends of a control link.
type linkEnds struct {
	up            bool
	local, remote string
	boot          Boot   // of the peer
	route         *route // nil unless up
}

// Meet starts a handshake with the node that listens on ip. busPort 0: port + 10000.
func (m *Machine) Meet(now time.Duration, ip string, port, busPort int) error {
	m.at(now)
	return m.startMeet(ip, port, busPort, false)
}

// Join is Meet without an admin behind it (cluster-seeds): it comes to something only if
// the other node is in a cluster already, since who makes one wants nodes that are alone,
// and it does not bring back a node that was forgotten.
func (m *Machine) Join(now time.Duration, ip string, port int) error {
	return m.JoinAt(now, ip, port, 0)
}

// JoinAt is Join with a bus port; 0 means port + 10000.
func (m *Machine) JoinAt(now time.Duration, ip string, port, busPort int) error {
	m.at(now)
	return m.startMeet(ip, port, busPort, true)
}

func (m *Machine) startMeet(ip string, port, busPort int, joins bool) error {
	addr, err := netip.ParseAddr(ip)
	if busPort == 0 {
		busPort = port + BusPortOffset
	}
	if err != nil || addr.Zone() != "" || port <= 0 || port > 65535 || busPort <= 0 || busPort > 65535 {
		return Error("ERR Invalid node address specified: " + ip + ":" + strconv.Itoa(port))
	}
	to := Address{addr.String(), busPort}
	for _, h := range m.meets {
		if h.addr == to {
			return nil
		}
	}
	h := &meet{token: m.rand.Uint64(), place: randomID(m.rand), addr: to, port: port, started: m.now, next: m.now, joins: joins}
	m.meets[h.token] = h
	m.dirty.view = true
	m.dialMeet(h)
	return nil
}

// BusPortOffset is added to the client port where no bus port is given.
const BusPortOffset = 10000

func (m *Machine) dialMeet(h *meet) {
	h.dialing, h.peer = true, ""
	h.next = m.now + meetPause
	m.out.Meet = append(m.out.Meet, MeetDial{h.token, h.addr})
}

func (m *Machine) endMeet(h *meet) {
	delete(m.meets, h.token)
	m.dirty.view = true
}

// MeetLink reports that the dial of Ready.Meet found node id; LinkUp of the
// link came before.
func (m *Machine) MeetLink(now time.Duration, token uint64, id string) {
	m.at(now)
	h := m.meets[token]
	if h == nil {
		return
	}
	h.dialing = false
	if id == m.self.id {
		if !h.joins { // meeting itself is how a single node is told its address
			m.learnAddress(h.addr.Host, true)
		}
		m.pilot.seedAnswered(h, id)
		m.endMeet(h)
		return
	}
	h.peer = id
	h.delayed = true
	m.learnAddress(m.ends[id].local, false)
	m.sendMeet(h)
}

// MeetFailed reports that the dial of Ready.Meet ended without a link.
func (m *Machine) MeetFailed(now time.Duration, token uint64, err error) {
	m.at(now)
	if h := m.meets[token]; h != nil {
		h.dialing = false
		h.delayed = false
		h.next = m.now + meetPause
		m.logf(LogDebug, "CLUSTER MEET %s: %v", netip.AddrPortFrom(netip.MustParseAddr(h.addr.Host), uint16(h.addr.Port)), err)
	}
}

// tickMeets repeats the dials that find nodes: for handshakes, and for probes.
func (m *Machine) tickMeets() {
	m.ends.probe(m.order, m.now, &m.out)
	for _, h := range m.sortedMeets() {
		if m.saving.before != nil { // the dial may be waiting in the Backlog
			h.delayed = true
		}
		switch {
		case m.now-h.started > h.timeout(&m.cfg):
			m.logf(h.logLevel(&m.cfg), "CLUSTER MEET %s port %d: handshake timed out", h.addr.Host, h.port)
			m.endMeet(h)
		case h.dialing || m.now < h.next:
		case h.peer != "" && m.ends[h.peer].up:
			m.sendMeet(h)
		default:
			m.dialMeet(h)
		}
	}
}

// logLevel keeps the autopilot's joins, which repeat for every address of the seeds, out of the normal log.
func (h *meet) logLevel(cfg *Config) LogLevel {
	if h.joins && cfg.Autopilot.Mode != AutopilotOff {
		return LogVerbose
	}
	return LogNotice
}

func (m *Machine) sendMeet(h *meet) {
	h.next = m.now + meetPause
	m.sendMeeting(h.peer, kindMeet, meeting{joins: h.joins})
}

// sendMeeting completes and sends a Meet or its answer.
func (m *Machine) sendMeeting(to string, k kind, msg meeting) {
	if m.dirty.record { // what is learnt of the own address belongs into the introduction
		m.dirty.record = false
		m.writeRecord()
	}
	e, known := m.members[to]
	msg.member = known && !e.Forgotten
	msg.big = m.big()
	msg.cluster = m.cluster
	msg.delta = appendMember([]byte{deltaFormat}, m.self.id, m.members[m.self.id])
	msg.delta = appendRecord(msg.delta, m.own.encoded) // even if forgotten: that may be about to change
	if known {
		msg.delta = appendMember(msg.delta, to, e)
	}
	m.send(to, k, msg.append(nil, k))
}

// big reports whether this is a cluster that must not be merged by accident: two nodes or more, and slots, of which a node
// that has just joined may not have heard yet.
func (m *Machine) big() bool {
	return len(m.nodes) > 1 && (m.assigned > 0 || m.cluster != "") || m.doc.active()
}

// stepMeeting takes a Meet or the answer to one from a node that may be unknown.
func (m *Machine) stepMeeting(from string, k kind, msg meeting) error {
	d, err := parseDelta(msg.delta)
	if err != nil {
		return err
	}
	var h *meet
	for _, o := range m.sortedMeets() {
		if o.peer == from {
			h = o
		}
	}
	if k == kindMeetAck && h == nil {
		return nil // given up meanwhile
	}
	if k == kindMeet && msg.joins && !m.big() && !m.pilot.gathers(d) {
		m.sendMeeting(from, kindMeetAck, meeting{refused: true})
		return nil
	}
	if msg.refused && h != nil && h.joins {
		m.endMeet(h)
		return nil
	}
	if why := m.refusesMeeting(from, &msg, d); why != "" {
		m.logf(LogWarning, "CLUSTER MEET between %s and %s refused: %s", m.self.id, from, why)
		if k == kindMeet {
			m.sendMeeting(from, kindMeetAck, meeting{refused: true})
		} else {
			m.endMeet(h)
			m.leave(from)
		}
		return nil
	}
	if len(m.order) == 1 && !m.doc.active() && msg.cluster != "" && msg.cluster != m.cluster {
		m.doc = document{} // of a former cluster, and must not end the mode in this one
	}
	for _, e := range d.members {
		if e.id == from || e.id == m.self.id {
			m.mergeMember(e)
		}
	}
	if k == kindMeetAck && h.joins && (m.members[m.self.id].Forgotten || m.members[from].Forgotten) {
		m.endMeet(h)
		return nil
	}
	if m.members[m.self.id].Forgotten && msg.cluster != "" && msg.cluster != m.cluster {
		m.cluster, m.dirty.record = msg.cluster, true // a returning node must not change the cluster's ID
	}
	raised := false
	if k == kindMeet {
		m.learnAddress(m.ends[from].local, !msg.joins)
	} else {
		raised = m.raise(from)
		raised = m.raise(m.self.id) || raised
	}
	if err := m.merge(delta{records: d.records}); err != nil {
		return err
	}
	if m.nodes[from] != nil {
		m.tell(from)
	}
	if k == kindMeet {
		m.sendMeeting(from, kindMeetAck, meeting{})
	} else {
		m.acknowledged(h, from, msg.member, raised)
	}
	return nil
}

// leave has the cluster of a node forget this one, which has joined another cluster since it asked that node for a meeting.
func (m *Machine) leave(id string) {
	out := Membership{Version: min(m.members[m.self.id].Version+1, maxMemberVersion), Forgotten: true}
	m.send(id, kindDelta, appendMember([]byte{byte(kindDelta), deltaFormat}, m.self.id, out))
}

// refusesMeeting says why a meeting is refused, or returns "".
func (m *Machine) refusesMeeting(from string, msg *meeting, d delta) string {
	switch {
	case d.fromOldRelease():
		return "the node at " + m.ends[from].remote + " is too old: " + ErrOldRelease.Error()
	case msg.refused || m.refuses(from, msg):
		return "the nodes belong to different clusters, and both clusters have assigned slots"
	}
	return ""
}

// refuses reports whether a meeting would merge two clusters by accident.
func (m *Machine) refuses(from string, msg *meeting) bool {
	// A forgotten node that still has this one as a member has not been reset. It may have missed a change of the ID.
	if e, known := m.members[from]; known && (!e.Forgotten || msg.member) {
		return false
	}
	return msg.big && m.big() && m.cluster != "" && msg.cluster != "" && m.cluster != msg.cluster
}

// acknowledged goes on after the answer to a Meet. The other side may have
// forgotten this node: then it learns of the raised version first.
func (m *Machine) acknowledged(h *meet, from string, member, raised bool) {
	if !member || m.nodes[from] == nil {
		if raised {
			m.sendMeet(h)
		}
		return
	}
	m.endMeet(h)
	m.pilot.seedAnswered(h, from)
	m.logf(h.logLevel(&m.cfg), "CLUSTER MEET: node %s has joined", from)
	m.sendSummary(from, false)
}

// raise makes a node a member that is not, as the admin asked for, and reports
// whether it had to.
func (m *Machine) raise(id string) bool {
	e, ok := m.members[id]
	if ok && !e.Forgotten || e.Version >= maxMemberVersion {
		return false
	}
	m.setMember(id, Membership{Version: e.Version + 1})
	m.tell(id)
	return true
}

func (m *Machine) sortedMeets() []*meet { return sortedValues(m.meets) }

// LinkUp reports a control link with that life of node id, dialled by either
// side; local and remote are the IP addresses of its ends, "" if unknown.
func (m *Machine) LinkUp(now time.Duration, id string, boot Boot, local, remote string) {
	m.at(now)
	m.ends[id] = linkEnds{true, local, remote, boot, new(route)}
	n := m.nodes[id]
	if n == nil || n == m.self {
		return
	}
	n.link = true
	n.pulse.link.Store(true)
	m.dirty.view = m.dirty.view || m.doc.usesRegions(m.order) // CLUSTER REGION takes the links from the view
	n.pulse.displaced.Store(false)
	m.learnAddress(local, false)
	m.ends[id].locate(&n.rec, m.now, &m.out)
	m.showOwnRecord(n)
	if m.doc.regions.Promotion != 0 { // the old region may have forgotten this node, see membershipLead
		m.sendRecords(id, []string{m.self.id})
	}
	if m.voters.hasRaft() || m.doc.regions.Promotion != 0 {
		m.voters.sendDocument(n)
	}
	m.ping(n) // what was lost with the old link may have been the answer
	if n.rec.Version.Boot.Less(boot) {
		m.want(id)
		if id == m.self.rec.Primary {
			m.failover.manual.paused = false // that was in its last life
		}
	}
}

// LinkDown reports that there is no control link with the node any more.
func (m *Machine) LinkDown(now time.Duration, id string) {
	m.at(now)
	delete(m.ends, id)
	if n := m.nodes[id]; n != nil && n != m.self {
		n.link = false
		n.pulse.link.Store(false)
		m.dirty.view = m.dirty.view || m.doc.usesRegions(m.order)
		n.nextPing = m.now
	}
}
