package gossip

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"clusternode/internal/netx"
)

// maxPending bounds the connections that did not say yet who they are. One more, and the oldest of them goes: a node takes
// a round trip to introduce itself, noise takes as long as it likes.
const maxPending = 256

// acceptRetry is the pause after a failed accept (no descriptors left, as a rule).
const acceptRetry = 100 * time.Millisecond

// listen accepts on one address until the listener or the mesh is closed.
func (m *mesh) listen(ln net.Listener) {
	ctx, cancel := context.WithCancel(m.ctx)
	m.tasks.Go(func() {
		<-ctx.Done()
		_ = ln.Close() // it may be closed already
	})
	m.tasks.Go(func() {
		defer cancel()
		m.acceptLoop(ln)
	})
}

func (m *mesh) acceptLoop(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if err != nil {
			if m.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			m.log.warnf("cluster bus: accept: %v", err)
			if !netx.Sleep(m.ctx.Done(), acceptRetry) {
				return
			}
			continue
		}
		m.pending.add(conn, true)
		m.tasks.Go(func() { m.greet(conn) })
	}
}

// greet shakes hands with an incoming connection and, if it is a node, serves the link until it is over.
func (m *mesh) greet(conn net.Conn) {
	m.tune(conn)
	transport, s, err := m.accept(conn)
	m.pending.remove(conn)
	if err != nil {
		_ = conn.Close() // it was not a link
		var r *refusal
		if errors.As(err, &r) && (r.status == helloTwin || r.status == helloOutdated) {
			m.events.twin(r.by, conn.RemoteAddr())
		}
		if r != nil && r.status == helloNotAdmitted {
			m.stats.droppedForeign.Add(1)
			m.complainOfAdmission(r.by.id, conn.RemoteAddr().String())
		}
		// A member that is told to use TLS dials again with it, or logs why it cannot.
		if (r == nil || errors.Is(err, errNoSecret) || errors.Is(err, errPlainPeer) && !m.isMember(r.by.id)) && m.ctx.Err() == nil {
			m.stats.droppedForeign.Add(1)
			m.complain(conn.RemoteAddr().String(), err)
		}
		m.log.debugf("cluster bus: connection from %s: %v", conn.RemoteAddr(), err)
		return
	}
	l := newLink(transport, s, false, m.sendLimit.Load(), m.stats)
	kept, _ := m.install(l)
	m.serve(l, s, kept, nil)
}

// accept runs the handshakes of an incoming connection and returns what carries the link's frames.
func (m *mesh) accept(raw net.Conn) (net.Conn, *session, error) {
	conn, err := m.acceptTransport(raw)
	if err != nil {
		return nil, nil, err
	}
	id := m.identity()
	id.needsTLS = m.tlsRequired.Load() && !isTLS(conn)
	if id.accepts(nil) {
		id.passwords = m.currentAdmission().Passwords
	}
	s, err := acceptHandshake(conn, id, func(h *clientHello, proved credentials) helloStatus {
		if h.from.id == proberID {
			m.noteProbe(conn, h.from.boot, proved)
			return helloUnavailable
		}
		if !m.admitsCaller(conn, h.from, proved) {
			return helloNotAdmitted
		}
		return m.admit(h)
	})
	if id.needsTLS && errors.Is(err, errNotBus) {
		err = errPlainPeer
	}
	return conn, s, err
}

// admit decides about the hello of another node.
func (m *mesh) admit(h *clientHello) helloStatus {
	if status := m.judgeIncarnation(h.from); status != helloOK {
		return status
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing {
		return helloUnavailable
	}
	if h.from.id == m.id.self.id {
		return helloTwin
	}
	p := m.peers[h.from.id]
	if p == nil {
		if h.kind != controlLink {
			return helloUnavailable // non-members have one link, for MEET
		}
		return helloOK
	}
	if !p.member && h.kind != controlLink || time.Now().Before(p.killedUntil) {
		return helloUnavailable
	}
	for k := range p.ends {
		if l := p.ends[k].link; l != nil && l.peer.boot.newerThan(h.from.boot) {
			return helloOutdated
		}
	}
	return helloOK
}

// pendingSet holds the connections in handshake. Those from outside are limited in number.
type pendingSet struct {
	limit int

	mu      sync.Mutex
	closed  bool
	conns   map[net.Conn]arrival
	arrived uint64 // running number
	inward  int    // connections from outside
}

type arrival struct {
	number uint64
	inward bool
}

func newPendingSet(limit int) *pendingSet {
	return &pendingSet{limit: limit, conns: make(map[net.Conn]arrival)}
}

// add takes a connection. When there are too many from outside, the oldest of them closes; its handshake fails and reports.
func (s *pendingSet) add(conn net.Conn, inward bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = conn.Close() // its handshake fails and reports
		return
	}
	s.arrived++
	s.conns[conn] = arrival{s.arrived, inward}
	if !inward {
		return
	}
	if s.inward++; s.inward <= s.limit {
		return
	}
	oldest := conn
	for c, a := range s.conns {
		if a.inward && a.number < s.conns[oldest].number {
			oldest = c
		}
	}
	s.removeLocked(oldest)
	_ = oldest.Close()
}

func (s *pendingSet) remove(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(conn)
}

func (s *pendingSet) removeLocked(conn net.Conn) {
	if s.conns[conn].inward {
		s.inward--
	}
	delete(s.conns, conn)
}

// closeAll closes all connections, and each that comes later.
func (s *pendingSet) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for c := range s.conns {
		_ = c.Close() // its handshake fails and reports
	}
}
