package monitor

import (
	"crypto/subtle"
	"net/netip"
	"slices"
)

// Caller is the client that has sent a command or a hello message. The zero value may do anything.
type Caller struct {
	// Anonymous means that the nodes need a password, and that the client has sent none. The other sentinels are such
	// clients if the sentinels have no password of their own.
	Anonymous bool
	IP        netip.Addr
}

// NodeLogin is the auth-user and the auth-pass of a primary.
type NodeLogin struct{ Primary, User, Password string }

// Accepts reports whether a client has sent this password, as the default user or as auth-user.
func (l NodeLogin) Accepts(user string, password []byte) bool {
	return (user == "default" || user == l.User) && subtle.ConstantTimeCompare([]byte(l.Password), password) == 1
}

// NodeLogins lists the primaries that have an auth-pass.
func (m *Machine) NodeLogins() (logins []NodeLogin) {
	for _, g := range m.groups {
		if g.password != "" {
			logins = append(logins, NodeLogin{g.name, g.user, g.password})
		}
	}
	return logins
}

// believes reports whether the caller counts as a sentinel of the group. An anonymous one must have the address of one
// that has announced itself on the nodes, which needs their password.
func (m *Machine) believes(from Caller, g *group) bool {
	hasItsIP := func(s *instance) bool { return slices.Contains(m.ips(s.addr), from.IP) }
	return !from.Anonymous || g.password == "" || slices.ContainsFunc(g.sentinels, hasItsIP)
}

// maxAnonymousEpochStep keeps a caller from using up the epochs. Sentinels exchange theirs with each hello message.
const maxAnonymousEpochStep = 1 << 16

// requestVote handles a request for a vote. Behind NAT, a sentinel does not call from the address that it announces, so
// it is enough to name a known candidate. But while the primary is up, such a request postpones no failover.
func (m *Machine) requestVote(from Caller, g *group, candidate string, epoch uint64) {
	if m.believes(from, g) {
		m.castVote(g, candidate, epoch)
		return
	}
	if g.sentinelByID(candidate) == nil || epoch > m.epoch+maxAnonymousEpochStep {
		return
	}
	holdUntil := g.holdUntil
	m.castVote(g, candidate, epoch)
	if !g.primary.sdown() {
		g.holdUntil = holdUntil
	}
}

// HelloFrom processes a hello message that a client has published to this sentinel. Such a message can name any
// primary, so it counts only from a sentinel. One that is not recognized sends the same message through the nodes.
func (m *Machine) HelloFrom(from Caller, payload string) {
	h, err := parseHello(payload)
	if g := m.byName[h.name]; err != nil || g == nil || m.believes(from, g) {
		m.Hello(payload)
	}
}

// helloOnNode processes a hello message from a node's channel, on which applications may be able to publish. While the
// primary works, such a message may lead only to a replica that was promoted. Any other address would get auth-pass
// and the clients.
func (m *Machine) helloOnNode(payload string) {
	h, err := parseHello(payload)
	if g := m.byName[h.name]; err == nil && g != nil {
		works := !g.primary.sdown() && g.primary.reportedRole == rolePrimary
		replica := m.find(g.replicas, h.primary)
		promoted := replica != nil && replica.reportedRole == rolePrimary
		if works && !promoted && !m.same(h.primary, g.primary.addr) {
			h.configEpoch = 0 // the sender still counts as a sentinel
		}
		m.processHello(h)
		return
	}
	m.Hello(payload)
}
