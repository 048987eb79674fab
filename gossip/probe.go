package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"clusternode/cluster"
)

// A probe finds out which process answers at an address, without making a link. It asks for a bulk link as a
// non-member, which every release refuses after it has proved the secret.

// proberID replaces the node ID in the hello of a probe. The boot ID remains, and tells a linked peer who is asking.
var proberID = strings.Repeat("f", 2*idBytes)

const (
	// maxProbes bounds the probes that the state machine has under way.
	maxProbes    = 64
	slowestProbe = dialTimeout + handshakeTimeout
)

// probe returns the name of the process with that ID at an address and what it has proved, or an error.
func (m *mesh) probe(addr, id string, timeout time.Duration) (peerName, credentials, error) {
	ctx, cancel := context.WithTimeout(m.ctx, timeout)
	defer cancel()
	as := m.identity()
	as.self.id = proberID
	conn, s, err := m.connectAs(ctx, as, addr, bulkLink, id)
	if r, refused := errors.AsType[*refusal](err); refused && r.status == helloUnavailable {
		return r.by, r.proved, nil
	}
	if err != nil {
		return peerName{}, credentials{}, err
	}
	_ = conn.Close() // it was only a probe
	return s.peer, s.proved, nil
}

// Probe connects to the addresses at which this node knows a member: its bus port, and then its client port. secure
// selects the TLS port if the member has both. Probe may take several seconds, and its error is a cluster.Error.
func (n *Node) Probe(id string, secure bool) error {
	v, m := n.View(), n.d.mesh
	bus := v.BusAddress(id)
	if bus.Host == "" {
		return cluster.Error("ERR Cannot reach the node at any address: none is known")
	}
	unreachable := func(kind, addr string, err error) error {
		if op, ok := errors.AsType[*net.OpError](err); ok {
			err = op.Err
		}
		why := strings.TrimPrefix(err.Error(), "gossip: ")
		const text = "ERR Cannot reach the node at its announced %s address %s: %s"
		return cluster.Error(fmt.Sprintf(text, kind, addr, why))
	}
	if _, _, err := m.probe(address(bus), id, slowestProbe); err != nil {
		return unreachable("cluster bus", address(bus), err)
	}
	_, preferred := v.ClientAddress(id, secure)
	_, other := v.ClientAddress(id, !secure)
	addr := net.JoinHostPort(bus.Host, strconv.Itoa(cmp.Or(preferred, other)))
	conn, err := m.dial(m.ctx, addr)
	if err != nil {
		return unreachable("client", addr, err)
	}
	_ = conn.Close() // it was only a probe
	return nil
}

// findAt probes an address for a member in the background. If the member is there, it calls found, and dials the
// address if there is no link.
func (m *mesh) findAt(id, addr string, found func(peerName)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing || m.probes >= maxProbes {
		return
	}
	m.probes++
	m.tasks.Go(func() {
		if who, _, err := m.probe(addr, id, slowestProbe); err == nil && m.judgeIncarnation(who) == helloOK {
			m.dialAt(id, addr)
			found(who)
		}
		m.mu.Lock()
		m.probes--
		m.mu.Unlock()
	})
}

// noteProbe reports an authenticated probe, if it comes from a linked peer.
func (m *mesh) noteProbe(conn net.Conn, from bootID, proved credentials) {
	for _, l := range m.allLinks() {
		if l.kind != controlLink || l.peer.boot != from {
			continue
		}
		if m.keys.knows(l.peer.id, proved.key) || m.admitsAnyID(conn, proved) {
			m.events.probed(l, conn.RemoteAddr())
		}
	}
}

// probed implements meshEvents.
func (d *driver) probed(l *link, source net.Addr) {
	d.post(func() {
		if d.current(l) {
			d.machine.ProbedFrom(clock(), l.peer.id, ipOf(source))
		}
	})
}

func (d *driver) startProbe(p cluster.Peer) {
	d.mesh.findAt(p.ID, address(p.Addr), func(who peerName) {
		d.post(func() { d.machine.Answered(clock(), p, cluster.Boot{Counter: who.boot.counter, Nonce: who.boot.nonce}) })
	})
}
