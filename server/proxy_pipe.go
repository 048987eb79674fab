package server

import (
	"net"
	"sync/atomic"
	"time"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/reactor"
)

// proxyRole is what a connection has because of a proxy.
type proxyRole struct {
	pipe       *pipeEnd      // nil if it has a socket
	link       *incomingLink // nil unless its socket carries the clients of another node's proxy
	subscriber atomic.Bool   // it has ClientProxied, and has subscribed
	written    proxy.WriteMark
}

// pipeEnd replaces the socket of a proxy client's connection. The other end belongs to the client's session, which is
// in this process or behind a link. The connection is still a sock or a stream, and has the same owner as any other.
type pipeEnd struct {
	reactor.Pipe
	from        *listener
	addr, laddr string
	count       *atomic.Int64 // includes the connection until it is closed
	redirected  atomic.Bool   // an invalidation has been redirected to the client

	c     *conn
	wake  func()              // has the owner call exchange
	with  func(func(*worker)) // runs a function as the owner; on a loop, only its tasks may call it
	usage proxy.Usage         // zero behind a link
	mover proxy.Mover

	lent   atomic.Pointer[proxy.Queue]    // see proxy.Local.Lend
	client atomic.Pointer[proxy.Identity] // behind a link, nil until the proxy declares it
}

// noUsage is that of a connection with a socket.
var noUsage proxy.Usage

// usage returns what the client's session holds and does.
func (r *proxyRole) usage() *proxy.Usage {
	if r.pipe == nil {
		return &noUsage
	}
	return &r.pipe.usage
}

// hiddenMemory returns the bytes that conn.memory does not see: the session's commands in flight, and the contents of a
// pipe that is full in either direction.
func (r *proxyRole) hiddenMemory(inputWaits, outputWaits bool) int {
	n := r.usage().InFlight
	if r.pipe != nil && (inputWaits || outputWaits) {
		n += reactor.Window
	}
	return n
}

// lentBytes returns the size of the session's copy of the transaction that is about to run, if that is on this node.
func (r *proxyRole) lentBytes() int {
	if r.pipe == nil {
		return 0
	}
	return r.pipe.lent.Load().Len()
}

// freeLent frees that copy, and returns its size.
func (r *proxyRole) freeLent() int {
	if r.pipe == nil {
		return 0
	}
	return r.pipe.lent.Swap(nil).Free()
}

// explain tells the session why the node evicts its client.
func (r *proxyRole) explain(limit outlimit.Limit) {
	if r.pipe == nil {
		return
	}
	reason := proxy.ShortOfMemory
	if limit == outlimit.Connections {
		reason = proxy.ShortOfConnections
	}
	if p, ok := r.pipe.Pipe.(reactor.Explainer); ok {
		p.Explain(reason)
	}
}

// open registers the connection. It has no TLS session, because other nodes could not check a certificate.
func (p *pipeEnd) open(s *Server, c *conn, tr transport) {
	p.c, c.proxy.pipe = c, p
	c.Flags |= core.ClientProxied | core.ClientRelayed
	s.initConn(c, tr, p.from, p.addr, p.laddr)
	if p.from.Proxy {
		p.client.Store(&proxy.Identity{ID: c.ID, Addr: p.addr, LAddr: p.laddr})
	}
	p.Notify(p.wake)
	p.wake()
}

// exchange sends the replies that wait, and executes one buffer of input.
func (p *pipeEnd) exchange(w *worker, buf []byte) {
	c := p.c
	if p.Err() != nil { // the session has ended, so its remaining commands must not run
		w.hangUp(c)
		return
	}
	if c.out.Len() > 0 {
		w.drain(c)
	}
	if c.readPaused = !c.closing && !c.reads(); c.readPaused {
		return
	}
	n, _ := p.Read(buf) // an error comes with another wake-up
	if n == len(buf) {
		p.wake()
	}
	if n > 0 {
		w.feed(c, buf[:n])
	}
}

// clientLeft reports whether the client's input or its session has ended. Any goroutine may call it. p may be nil.
func (p *pipeEnd) clientLeft() bool { return p != nil && (p.Abandoned() || p.Err() != nil) }

// settle follows each change of the connection's state.
func (r *proxyRole) settle(w *worker, c *conn) {
	switch p := r.pipe; {
	case p == nil && c.ended: // a link is of no use in one direction
		w.hangUp(c)
	case p == nil:
		if r.link.stalled && c.unread() == 0 {
			r.link.wake()
		}
	case c.pausedOrBlocked() && p.Abandoned():
		w.closeAfterReplies(c)
	case c.readPaused && c.reads():
		p.wake()
	}
}

// special reports whether the owner must call settle.
func (r *proxyRole) special() bool { return r.pipe != nil || r.link != nil }

// outlastsTimeout reports whether the timeout directive spares a proxied connection. Only the client's own node can
// tell that it is idle.
func (r *proxyRole) outlastsTimeout(authenticated bool) bool {
	switch {
	case r.link != nil:
		return r.link.Channels() > 0
	case r.pipe != nil && r.pipe.from.Proxy:
		return r.pipe.usage.State != proxy.Idle || r.pipe.usage.Subscribed
	}
	return authenticated
}

// close tells the session that the node has closed its client. A node that stops only breaks its links, which idle
// clients survive.
func (p *pipeEnd) close() {
	if p.from.Proxy || !p.c.s.ending() {
		p.Close()
	}
}

// pipeSocket stands for the socket of a stream that has a pipe.
type pipeSocket struct {
	net.Conn
	p *pipeEnd
}

func (s pipeSocket) Close() error                  { s.p.close(); return nil }
func (pipeSocket) SetReadDeadline(time.Time) error { return nil }

// serveOnGoroutine opens the connection as a stream.
func (p *pipeEnd) serveOnGoroutine(s *Server) {
	k, news := s.newStream(pipeSocket{p: p}), make(chan struct{}, 1)
	p.with = k.drive
	p.wake = func() {
		select {
		case news <- struct{}{}:
		default:
		}
	}
	k.mu.Lock()
	p.open(s, &k.conn, k)
	k.show()
	k.closing = !s.net.streams.add(k)
	k.mu.Unlock()
	s.tasks.Go(func() {
		buf, tick := make([]byte, streamBuffer), time.NewTicker(idleTick)
		defer tick.Stop()
		for closed := false; !closed; {
			select {
			case <-news:
				k.drive(func(w *worker) { p.exchange(w, buf) })
			case <-tick.C:
				k.drive(func(w *worker) { w.review(p.c) })
			case <-k.bell:
			}
			k.mu.Lock()
			closed = k.closed
			k.mu.Unlock()
		}
		s.net.streams.remove(k)
		k.box.Close()
		p.count.Add(-1)
	})
}
