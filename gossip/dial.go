package gossip

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"clusternode/internal/netx"
)

// dialLoop starts the dials that are due.
func (m *mesh) dialLoop() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		if wait, ok := m.startDials(time.Now()); ok {
			timer.Reset(wait)
		} else {
			timer.Stop()
		}
		select {
		case <-m.wake:
		case <-timer.C:
		case <-m.ctx.Done():
			return
		}
	}
}

// startDials starts what is due and returns how long until the next one is, if any waits for its time.
func (m *mesh) startDials(now time.Time) (wait time.Duration, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.peers {
		for k := range p.ends {
			end := &p.ends[k]
			if !p.member || !end.wanted || end.link != nil || end.dial != nil || p.addr == "" || m.closing {
				continue
			}
			if left := end.nextTry.Sub(now); left > 0 {
				if !ok || left < wait {
					wait, ok = left, true
				}
				continue
			}
			if m.dials >= maxDials {
				continue // the end of a dial wakes the loop
			}
			ctx, abort := context.WithCancelCause(m.ctx)
			end.dial, end.abort = make(chan struct{}), abort
			m.dials++
			id, addr := p.id, p.nextAddr(linkKind(k)) // guarded by mu, hence read here
			m.tasks.Go(func() { m.dialMember(ctx, id, addr, linkKind(k)) })
		}
	}
	return wait, ok
}

// connect dials and shakes hands, with TLS if either side requires it.
func (m *mesh) connect(addr string, kind linkKind, expect string) (net.Conn, *session, error) {
	return m.connectAs(m.ctx, m.identity(), addr, kind, expect)
}

// connectAs is connect with a given identity. It gives up when ctx ends.
func (m *mesh) connectAs(ctx context.Context, as identity, addr string, kind linkKind, expect string) (net.Conn, *session, error) {
	if as.secret == nil {
		a := m.currentAdmission()
		as.passwords = slices.Concat(a.Login, a.Passwords)
	}
	if !m.tlsRequired.Load() {
		conn, s, err := m.connectOnce(ctx, as, addr, kind, expect, false)
		if r := (*refusal)(nil); !errors.As(err, &r) || r.status != helloNeedsTLS {
			return conn, s, err
		}
		if currentConfig(m.clientTLS) == nil {
			return nil, nil, errTLSPeer
		}
	}
	return m.connectOnce(ctx, as, addr, kind, expect, true)
}

func (m *mesh) connectOnce(ctx context.Context, as identity, addr string, kind linkKind, expect string, withTLS bool) (net.Conn, *session, error) {
	raw, err := m.dial(ctx, addr)
	if kind == controlLink {
		m.setStalled(expect, err == nil)
	}
	if err != nil {
		return nil, nil, err
	}
	// Close tears handshakes down too, without waiting for their timeout.
	m.pending.add(raw, false)
	defer m.pending.remove(raw)
	defer context.AfterFunc(ctx, func() {
		if !errors.Is(context.Cause(ctx), errRelocated) { // the peer may have installed the link already
			_ = raw.Close()
		}
	})()
	m.tune(raw)
	conn := raw
	if withTLS {
		if conn, err = m.startTLS(raw); err != nil {
			_ = raw.Close() // the handshake's error is the one to report
			return nil, nil, err
		}
	}
	s, err := dialHandshake(conn, as, kind, expect)
	if proved, answered := provedBy(s, err); answered && expect != "" && !m.admitsAnswer(conn, expect, proved) {
		err = errNotAdmitted
	}
	if err != nil {
		_ = raw.Close() // the handshake's error is the one to report
		return nil, nil, explainAlert(err)
	}
	return conn, s, nil
}

// provedBy returns what the acceptor has proved in a handshake with that result, if it has given a verdict.
func provedBy(s *session, err error) (proved credentials, answered bool) {
	if r, refused := errors.AsType[*refusal](err); refused {
		return r.proved, r.proved != credentials{}
	}
	if err != nil {
		return credentials{}, false
	}
	return s.proved, true
}

// dial connects from bind-source-addr. If this machine does not have that address
// (now), or it is of another family, the system chooses one, as in Redis.
func (m *mesh) dial(ctx context.Context, addr string) (net.Conn, error) {
	d := netx.Dialer{Timeout: dialTimeout, KeepAlive: keepAlive, Control: m.dialControl, Source: m.source.Load()}
	return d.Dial(ctx, addr)
}

// dialMember makes one attempt and, if it succeeds, serves the link until it is over.
func (m *mesh) dialMember(ctx context.Context, id, addr string, kind linkKind) {
	as := m.identity()
	conn, s, err := m.connectAs(ctx, as, addr, kind, id)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		m.setStalled(id, false)
	}
	if err != nil {
		m.dialEnded(id, kind, true)
		if as.self == m.identity().self { // otherwise the other process with this ID may be this one
			m.reportDial(id, addr, err)
		}
		return
	}
	l := newLink(conn, s, true, m.sendLimit.Load(), m.stats)
	kept, _ := m.install(l)
	m.dialEnded(id, kind, false)
	m.serve(l, s, kept, nil)
}

func (m *mesh) setStalled(id string, stalled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[id]; p != nil {
		p.stalled = stalled
	}
}

// stalledPeers lists the nodes whose port accepts connections that nothing answers, as that of a stopped process does.
func (m *mesh) stalledPeers() (ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, p := range m.peers {
		if p.stalled {
			ids = append(ids, id)
		}
	}
	return ids
}

func (m *mesh) dialEnded(id string, kind linkKind, failed bool) {
	m.mu.Lock()
	m.dials--
	p := m.peers[id] // there for as long as it is dialled
	end := &p.ends[kind]
	close(end.dial)
	end.abort(nil)
	end.dial, end.abort = nil, nil
	if failed {
		end.backOff = min(max(2*end.backOff, minBackOff), m.shortened(maxBackOff))
		end.nextTry = time.Now().Add(end.backOff/2 + rand.N(end.backOff))
	}
	m.forgetLocked(p) // if it left the members meanwhile
	m.mu.Unlock()
	m.kick()
}

func (m *mesh) reportDial(id, addr string, err error) {
	if m.refused != nil && errors.Is(err, syscall.ECONNREFUSED) {
		m.refused(id)
	}
	var r *refusal
	if errors.As(err, &r) && (r.status == helloTwin || r.status == helloOutdated) {
		m.events.twin(m.identity().self, nil)
		if r.status == helloTwin {
			m.events.duplicate()
		}
		return
	}
	if r != nil && r.status == helloNotAdmitted {
		m.complainOfAdmission(id, addr)
	}
	if r != nil && (r.status == helloWrongNode || r.status == helloSelf) {
		m.reachedOther(id, r.by.id, addr)
		m.events.addressTaken(id, addr)
	}
	if m.ctx.Err() == nil {
		m.log.debugf("cluster bus: no link to %.8s at %s: %v", id, addr, err)
		m.complain(addr, err)
	}
}

// meet dials an address without knowing who is there. The result goes to events.dialled, after the linkUp of the link; an
// error that meet returns is the result.
func (m *mesh) meet(addr string, token uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing || m.dials >= maxDials {
		return errTooManyDials
	}
	m.dials++
	m.tasks.Go(func() {
		conn, s, err := m.connect(addr, controlLink, "")
		if err == nil && m.judgeIncarnation(s.peer) != helloOK {
			_ = conn.Close() // it was not a link
			err = errDuplicate
		}
		m.mu.Lock()
		m.dials--
		m.mu.Unlock()
		m.kick()
		if r, refused := errors.AsType[*refusal](err); refused && r.status == helloNotAdmitted {
			m.keys.invite(r.by.id, r.proved.key)
			m.complainOfAdmission(r.by.id, addr)
		}
		if err != nil {
			m.complain(addr, err)
			m.events.dialled(token, nil, err)
			return
		}
		l := newLink(conn, s, true, m.sendLimit.Load(), m.stats)
		kept, err := m.install(l)
		m.serve(l, s, kept, func() { m.events.dialled(token, kept, err) })
	})
	return nil
}

var errTooManyDials = errors.New("gossip: too many connection attempts in progress")

// serve reads l until it is over, if it is the link that install kept. begun, which may be nil, is called before the first
// frame.
func (m *mesh) serve(l *link, s *session, kept *link, begun func()) {
	if kept == l {
		m.stats.linksUp.Add(1)
		m.tasks.Go(l.flush)
		for _, ended := range l.before {
			<-ended
		}
		m.events.linkUp(l)
		m.reviewKeys(l)
	} else {
		l.close(errReplaced)
	}
	if begun != nil {
		begun()
	}
	if kept != l {
		return
	}
	l.run(s.read, func(l *link, typ byte, body []byte) error {
		if typ == frameRekey {
			return m.rekeyFrame(l, body)
		}
		return m.events.frame(l, typ, body)
	})
	close(l.ended)
	err := l.reason()
	m.complain("node "+l.peer.id, err)
	m.uninstall(l)
	m.events.linkDown(l, err)
}

// install makes l current and returns it; an older link of the same kind, and all links of another boot, close. When links
// crossed, both sides must keep the same one: the one that the smaller id dialled. It is returned, whether l or not.
//
// What is sent on a bulk link is not repeated, and its order counts. So the first frame on l waits for the last one on the
// link before it, and, if the peer dialled l, for the end of a dial of our own that began earlier: its link may be the one
// that stays, and what is on the other by then would be lost.
func (m *mesh) install(l *link) (*link, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing || l.self != m.id.self {
		return nil, net.ErrClosed
	}
	// The configuration may have changed during the handshake. Nothing else uses l.keys yet.
	if !m.id.accepts(l.keys.read) || m.tlsRequired.Load() && !isTLS(l.conn) {
		return nil, errReplaced
	}
	p := m.peerLocked(l.peer.id)
	end := &p.ends[l.kind]
	if old := end.link; old != nil && old.peer == l.peer && old.outbound != l.outbound &&
		old.outbound == (m.id.self.id < l.peer.id) && l.created.Sub(old.created) < crossingWindow {
		return old, nil
	}
	for k := range p.ends {
		if old := p.ends[k].link; old != nil && (k == int(l.kind) || old.peer != l.peer) {
			p.ends[k].link = nil
			old.close(errReplaced)
			if l.kind == bulkLink && old.kind == bulkLink {
				l.before = append(l.before, old.ended)
			}
		}
	}
	if l.kind == bulkLink && !l.outbound && end.dial != nil {
		l.before = append(l.before, end.dial)
	}
	if p.member {
		m.keys.learn(p.id, l.proved)
	} else {
		m.makeRoomLocked(p)
	}
	end.link, p.boot = l, l.peer.boot
	end.backOff, p.guess = 0, ""
	if end.ready != nil {
		close(end.ready)
		end.ready = nil
	}
	return l, nil
}

// makeRoomLocked closes the link of the oldest non-member when there are too many. Those that are closed count no more, though
// their readers may not have noticed.
func (m *mesh) makeRoomLocked(newcomer *peer) {
	nonMembers := 0
	var oldest *link
	for _, p := range m.peers {
		l := p.ends[controlLink].link
		if p.member || p == newcomer || l == nil || l.reason() != nil {
			continue
		}
		nonMembers++
		if oldest == nil || l.created.Before(oldest.created) {
			oldest = l
		}
	}
	if nonMembers >= maxNonMembers {
		oldest.close(errReplaced)
	}
}

func (m *mesh) uninstall(l *link) {
	m.mu.Lock()
	if p := m.peers[l.peer.id]; p != nil && p.ends[l.kind].link == l {
		end := &p.ends[l.kind]
		end.link = nil
		if errors.Is(l.reason(), errLinkOverflow) {
			p.overflowed = time.Now()
		}
		if l.kind == bulkLink {
			end.wanted = false
		}
		// Whoever dialled the link dials again; the other side gives it the time to. A node that was reset may close each new
		// link, as it has too many of non-members.
		end.nextTry = time.Now()
		if end.nextTry.Sub(l.created) < steadyLink {
			end.nextTry = end.nextTry.Add(rand.N(m.shortened(flapPause)))
		}
		if !l.outbound {
			end.nextTry = end.nextTry.Add(m.dialDelay())
		}
		m.forgetLocked(p)
	}
	m.mu.Unlock()
	m.kick()
}
