package cluster

import (
	"net/netip"
	"slices"
	"time"
)

// ListenAddrs says at which IP addresses a node accepts connections. Without
// cluster-announce-ip, the node announces only one of these. It is immutable.
type ListenAddrs struct {
	Bound      []netip.Addr // of the listeners; an unspecified address is a wildcard
	Interfaces []netip.Addr // of the host, when the listeners were opened
}

// accepts reports whether a listener serves ip, provided that the host has it.
func (l *ListenAddrs) accepts(ip netip.Addr) bool {
	return l == nil || slices.ContainsFunc(l.Bound, func(b netip.Addr) bool {
		return b == ip || b.IsUnspecified() && b.Is4() == ip.Is4()
	})
}

// has reports whether the host has this address and a listener serves it.
func (l *ListenAddrs) has(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && l.accepts(ip) && (ip.IsLoopback() || slices.Contains(l.Bound, ip) || slices.Contains(l.Interfaces, ip))
}

// nearest returns the served address that a peer most likely reaches if it sees
// connections from source. The result is invalid if there is none.
func (l *ListenAddrs) nearest(source netip.Addr) (best netip.Addr) {
	bestScore := -1
	for _, ip := range slices.Concat(l.Bound, l.Interfaces) {
		if ip.IsUnspecified() || ip.Is6() && ip.IsLinkLocalUnicast() || !l.accepts(ip) {
			continue
		}
		score := 0
		if ip.IsLoopback() == source.IsLoopback() {
			score += 2
		}
		if ip.Is4() == source.Is4() {
			score++
		}
		if score > bestScore {
			best, bestScore = ip, score
		}
	}
	return best
}

// learnAddress derives the node's address from the local end of a link, unless
// cluster-announce-ip sets it. The first link after a start decides, and an
// incoming MEET (met) overrides that, unless a peer has verified the address (see
// locate.go). Any other address takes precedence over a loopback address, which
// only the nodes of one host can use.
func (m *Machine) learnAddress(local string, met bool) {
	ip, err := netip.ParseAddr(local)
	if err != nil || ip.Unmap().IsUnspecified() || validHost(m.cfg.AnnounceIP) {
		return
	}
	ip = ip.WithZone("").Unmap()
	// The system chooses the source of an outgoing link without regard to bind.
	served := m.cfg.Listen.accepts(ip)
	if !served {
		if ip = m.cfg.Listen.nearest(ip); !ip.IsValid() {
			return
		}
	}
	old, err := netip.ParseAddr(m.self.rec.Host)
	switch {
	case err != nil:
	case old.IsLoopback() != ip.IsLoopback():
		if ip.IsLoopback() {
			return
		}
	case !served, m.status.addressed && !met, m.ends.using(m.self.rec.Host) > 0:
		return
	}
	m.status.addressed = served
	if ip != old {
		m.setOwnHost(ip.String())
	}
}

func (m *Machine) setOwnHost(host string) {
	m.self.rec.Host, m.dirty.record = host, true
	m.logf(LogNotice, "IP address for this node updated to %s", host)
}

// reviseAddress withdraws the node's address if cluster-announce-ip was unset, or
// if the node no longer listens there. before is the previous configuration.
func (m *Machine) reviseAddress(before *Config) {
	r, listen := &m.self.rec, m.cfg.Listen
	if r.Host == "" || validHost(m.cfg.AnnounceIP) {
		return
	}
	moved := listen != nil && listen != before.Listen && !listen.has(r.Host)
	if !moved && !validHost(before.AnnounceIP) {
		return
	}
	r.Host, m.status.addressed, m.dirty.record = "", false, true
	for _, n := range m.order {
		m.learnAddress(m.ends[n.id].local, false)
	}
	if moved && len(listen.Bound) == 1 {
		m.learnAddress(listen.Bound[0].String(), false)
	}
}

// AddressTaken reports that another node answered at the bus address of a member.
// CLUSTER NODES shows the member as noaddr until it connects or announces a new
// address. Unlike Redis, the node keeps the address and dials it again.
func (m *Machine) AddressTaken(now time.Duration, id string, addr Address) {
	m.at(now)
	n := m.nodes[id]
	if n == nil || n == m.self || n.link || addr != n.rec.busAddress() {
		return
	}
	if !n.pulse.displaced.Swap(true) {
		m.logf(LogNotice, "Another node answers at %s:%d, the bus address of node %s", addr.Host, addr.Port, n.label())
	}
}

// MyPrimaryID is the ID of the primary that this node replicates, "" if it is a primary.
func (v *View) MyPrimaryID() string { return v.nodes[v.self].primary }

// Knows reports whether CLUSTER NODES lists the ID.
func (v *View) Knows(id string) bool {
	return v.find(id) >= 0 || slices.ContainsFunc(v.meets, func(h viewMeet) bool { return h.id == id })
}

// BusAddress is where this node dials a member. The host is "" if that is not known.
func (v *View) BusAddress(id string) Address {
	if i := v.find(id); i >= 0 {
		return Address{v.nodes[i].host, v.nodes[i].busPort}
	}
	return Address{}
}

// Announces reports whether this node has cluster-announce-ip, a cluster-announce-client directive or a
// cluster-listener.
func (v *View) Announces() bool {
	self := &v.nodes[v.self]
	differsForClients := self.clients != ClientEndpoints{} || self.outer[0].Port != 0
	return self.host != "" && (!self.learned || differsForClients)
}
