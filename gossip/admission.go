package gossip

import (
	"errors"
	"net"
	"time"

	"clusternode/internal/netx"
)

// Guard says whom a node without cluster-secret admits to its cluster. It follows what the node asks of clients.
type Guard uint8

const (
	// GuardNone admits any peer: any client may run CLUSTER MEET, and protected mode is off.
	GuardNone Guard = iota
	// GuardLocal is protected mode. It is GuardPassword, but also admits any peer on this machine.
	GuardLocal
	// GuardPassword admits a peer that has one of the passwords, or that this node was told to meet.
	GuardPassword
)

// Admission decides which peers without cluster-secret get a link. Members need none of it: they are recognized by
// their node keys, so a change of the passwords never divides a cluster.
type Admission struct {
	Guard Guard
	// Passwords are those that this node proves and accepts. Only the first maxPasswords count.
	Passwords []PasswordHash
	// Login is masterauth, if it is set. This node proves it too when it dials, but does not accept it.
	Login []PasswordHash
}

var errNotAdmitted = errors.New("gossip: one node does not recognize the other as a member, and they have proved " +
	"no common password, which release 0.6.0 cannot. If they belong together, send CLUSTER MEET to each of them, " +
	"or give both the same password or cluster-secret")

// admissionPatience is how long a refusal is kept out of the log, because the peer may be about to be admitted. The
// second CLUSTER MEET, or the news of a member, can arrive a moment after the peer.
const admissionPatience = 2 * time.Second

func (m *mesh) currentAdmission() Admission {
	if m.admission == nil {
		return Admission{}
	}
	return m.admission()
}

// admitsAnyID reports whether a peer may join the cluster, and so may have any node ID.
func (m *mesh) admitsAnyID(conn net.Conn, proved credentials) bool {
	if proved.secret || proved.password {
		return true
	}
	a := m.currentAdmission()
	certified := m.tlsRequired.Load() && isTLS(conn)
	switch {
	case a.Guard == GuardNone:
		return true
	case a.Guard == GuardLocal && onThisMachine(conn):
		return true
	}
	return certified && len(a.Passwords) == 0 // the node's clients have nothing but certificates either
}

func onThisMachine(conn net.Conn) bool {
	remote, isTCP := conn.RemoteAddr().(*net.TCPAddr)
	return isTCP && (remote.IP.IsLoopback() || remote.IP.String() == ipOf(conn.LocalAddr()))
}

// admitsCaller decides whether the peer of an incoming connection may have a link under that name. It may block.
func (m *mesh) admitsCaller(conn net.Conn, who peerName, proved credentials) bool {
	if m.keys.knows(who.id, proved.key) || m.admitsAnyID(conn, proved) {
		return true
	}
	// The caller may be a member whose key is not known yet, or one that was rolled back to a release without keys.
	// The process at the member's address decides that.
	addr := m.memberAddr(who.id)
	if addr == "" || m.keys.contradicts(who.id, proved.key) {
		return false
	}
	found, itsCredentials, err := m.probe(addr, who.id, probeTimeout)
	return err == nil && found == who && itsCredentials.key == proved.key
}

// admitsAnswer decides whether the process that answers at a member's address is that member.
func (m *mesh) admitsAnswer(conn net.Conn, id string, proved credentials) bool {
	return !m.keys.contradicts(id, proved.key) || m.admitsAnyID(conn, proved)
}

// memberAddr returns the bus address of a member, or "".
func (m *mesh) memberAddr(id string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[id]; p != nil && p.member {
		return p.addr
	}
	return ""
}

// complainOfAdmission logs a refusal between this node and another one, unless they are linked soon.
func (m *mesh) complainOfAdmission(id, addr string) {
	if m.refusalPending.Swap(true) {
		return
	}
	m.tasks.Go(func() {
		defer m.refusalPending.Store(false)
		if !netx.Sleep(m.ctx.Done(), admissionPatience) {
			return
		}
		// An impostor has the ID of a linked member, but another address.
		host, _, _ := net.SplitHostPort(addr)
		if l := m.control(id); l == nil || ipOf(l.conn.RemoteAddr()) != host {
			m.complain(addr, errNotAdmitted)
		}
	})
}

// learnKeys asks the linked members for their node keys. A link that has dropped its secret has proved none.
func (m *mesh) learnKeys() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.peers {
		l, addr := p.ends[controlLink].link, p.addr
		if l == nil || !p.member || m.closing {
			continue
		}
		m.tasks.Go(func() {
			found, proved, err := m.probe(addr, l.peer.id, slowestProbe)
			if err == nil && found == l.peer {
				m.keys.learn(found.id, proved)
			}
		})
	}
}
