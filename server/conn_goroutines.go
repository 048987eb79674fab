package server

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/sys/mailbox"
)

// stream is the transport of a connection that has goroutines of its own:
// where there are no event loops. One reads, lends itself a worker, runs what
// came and gives the worker back; another writes, so that messages reach a
// client that sends nothing. Neither holds anything while it waits for the
// client. Messages are delivered by a goroutine that the first of them starts.
type stream struct {
	conn
	nc    net.Conn
	input io.Reader // nc, unless event loops share it
	box   mailbox.Box[message]

	bell chan struct{} // there is something to write, or the end; capacity 1
	done chan struct{} // closed when the writer has ended

	// listens: it is a subscriber or a monitor, which may send nothing for ever.
	listens atomic.Bool

	// mu is held by whoever drives the connection, or looks at it.
	mu   sync.Mutex
	room *sync.Cond // on mu: it may read on
	// class is its outputClass when it was driven last: a command that runs
	// elsewhere may change it meanwhile. Guarded by mu.
	class outlimit.Class

	seenMu sync.Mutex // taken last
	seen   clientView // guarded by seenMu: how it was when it was driven last
}

// send implements transport: replies are written by write, unless there is a pipe.
func (k *stream) send(b []byte) (int, error) {
	if p := k.proxy.pipe; p != nil {
		return p.Write(b)
	}
	return 0, nil
}

func (k *stream) owner() connOwner                { return k }
func (k *stream) fd() int                         { return -1 }
func (k *stream) post(m message)                  { k.box.Post(m) }
func (k *stream) leave(m message) (mustWake bool) { return k.box.Leave(m) }
func (k *stream) wake()                           { k.box.Wake() }

// peek calls f with the connection if nobody drives it; else, as that may take
// long, busy with a view of how it was before.
func (k *stream) peek(f func(*conn), busy func(*clientView)) {
	for range 100 { // who only looks at it is quick
		if k.mu.TryLock() {
			defer k.mu.Unlock()
			if !k.closed {
				f(&k.conn)
			}
			return
		}
		runtime.Gosched()
	}
	k.seenMu.Lock()
	v := k.seen
	k.seenMu.Unlock()
	busy(&v)
}

// show renews what peek shows while the connection is driven; mu is held.
func (k *stream) show() {
	k.seenMu.Lock()
	k.look(&k.seen)
	k.seenMu.Unlock()
}

// acceptStreams serves a listener with goroutines until it is closed. TLS connections
// move to the event loops after their handshake, if there are loops.
func (s *Server) acceptStreams(ln *listener) {
	for troubled := false; ; {
		nc, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			if !troubled {
				s.log.Warning("Accepting client connection: %v", err)
			}
			troubled = true
			time.Sleep(10 * time.Millisecond) // out of descriptors: let some be closed
			continue
		}
		troubled = false
		if ln.TLS {
			s.acceptTLS(nc, ln)
			continue
		}
		if s.admit(nc, ln) {
			s.tasks.Go(func() { s.serveStream(nc, ln) })
		}
	}
}

func remoteIP(nc net.Conn) (ip netip.Addr) {
	if a, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		ip = a.AddrPort().Addr().Unmap()
	}
	return ip
}

func (s *Server) serveStream(nc net.Conn, from *listener) {
	if from.Proxy {
		netx.KeepAlive(nc, s.lim.keepAlive.Load())
		s.serveProxy(nc, from)
		return
	}
	s.openStream(nc, from).serve()
}

// openStream registers a new client that goroutines will serve.
func (s *Server) openStream(nc net.Conn, from *listener) *stream {
	k := s.newStream(nc)
	addr, laddr := nc.RemoteAddr().String(), nc.LocalAddr().String()
	if from.Network == "unix" {
		addr, laddr = from.Path+":0", from.Path+":0"
	}
	s.initConn(&k.conn, k, from, addr, laddr)
	return k
}

// newStream makes the transport of a connection with goroutines.
func (s *Server) newStream(nc net.Conn) *stream {
	k := &stream{nc: nc, input: nc, bell: make(chan struct{}, 1), done: make(chan struct{})}
	k.room = sync.NewCond(&k.mu)
	k.box.Ring = func() { s.tasks.Go(k.readMessages) }
	k.tls, _ = nc.(*netx.TLSConn)
	netx.KeepAlive(nc, s.lim.keepAlive.Load())
	return k
}

// serve serves the connection until its end.
func (k *stream) serve() {
	s := k.s
	k.mu.Lock() // a message may be driving it already
	k.show()
	begun := len(k.in) > 0 // it was another's and has sent something
	k.mu.Unlock()
	if !s.net.streams.add(k) {
		k.nc.Close()
	}
	s.tasks.Go(k.write)
	if begun {
		k.drive(func(w *worker) { w.pump(&k.conn) })
	}
	k.read()
	<-k.done
	s.net.streams.remove(k)
	k.box.Close()
	k.mu.Lock()
	k.finish()
	k.mu.Unlock()
	s.counters.Clients.Add(-1)
}

const streamBuffer = 16 << 10

// read serves what the client sends until its end.
func (k *stream) read() {
	buf := make([]byte, streamBuffer)
	defer k.dropReceived()
	for {
		most, long := k.mayRead(len(buf))
		if most == 0 {
			// The client may not read its last replies before it has written everything.
			_, _ = io.Copy(io.Discard, k.input)
			return
		}
		if long {
			k.receive()
			continue
		}
		k.expectInput()
		n, err := k.input.Read(buf[:most])
		if n > 0 {
			k.feed(buf[:n])
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			k.drive(func(w *worker) { w.review(&k.conn) })
		} else if err != nil {
			k.drive(func(w *worker) { w.inputEnds(&k.conn) })
			return
		}
	}
}

// feed runs the commands in data. That waits for the global lock, and so do a replica's next acknowledgements.
func (k *stream) feed(data []byte) {
	k.mu.Lock()
	r := k.replica
	k.mu.Unlock()
	if r != nil {
		r.SetUnread(true)
		defer r.SetUnread(false)
	}
	k.drive(func(w *worker) { w.feed(&k.conn, data) })
}

// mayRead waits until the connection has room for input, and returns how many bytes it may read
// at once, which is 0 at its end, and most or less. With long it is a payload for receive.
func (k *stream) mayRead(most int) (n int, long bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for !k.closing && k.parked != notParked && (!k.reads() || k.Received != nil) {
		k.room.Wait()
	}
	switch {
	case k.closing:
		return 0, false
	case k.Received == nil:
		return most, k.receives()
	case len(k.in) > 0: // the command with the value ends alone
		return min(max(k.parser.Need()-len(k.in), 1), most), false
	}
	k.dropReceivedLocked()
	return most, false
}

// expectInput lets the next read end when the client was idle for too long.
func (k *stream) expectInput() {
	for {
		limit := k.s.lim.idle.Load()
		var end time.Time // none
		if limit > 0 && !k.listens.Load() {
			end = time.Now().Add(time.Duration(limit)*time.Second + time.Millisecond)
		}
		_ = k.nc.SetReadDeadline(end) // fails on a closed connection: so will the read
		if limit == k.s.lim.idle.Load() {
			return // else CONFIG SET came in between
		}
	}
}

// drive lends the connection a worker, and tells the others what has come of
// it.
func (k *stream) drive(f func(w *worker)) {
	// In this order: who has entered the keyspace may not wait for somebody
	// who waits for the world, or for a slot.
	k.mu.Lock()
	writerIdle := false
	k.s.pool.use(func(w *worker) {
		wasReplica := k.replica != nil
		if !k.closed {
			f(w)
			if k.proxy.pipe != nil && k.out.Len() > 0 { // it has no writer
				w.drain(&k.conn)
			}
			if k.proxy.special() {
				k.proxy.settle(w, &k.conn)
			}
			w.weigh(&k.conn)
		}
		if k.closing && k.unread() == 0 {
			k.finish() // whoever waits for the client need not
		}
		if !k.offloaded() { // else the command that runs may change it
			k.listens.Store(k.Has(core.ClientPubSub | core.ClientMonitor | core.ClientReplica | core.ClientImports))
			k.class = k.outputClass()
			k.show()
		}
		writerIdle = wasReplica && !k.closed && !k.closing && !k.ended && k.out.Len() == 0 // after an acknowledgement
		k.room.Broadcast()
		k.mu.Unlock()
	})
	if writerIdle {
		return
	}
	select {
	case k.bell <- struct{}{}:
	default: // it has been told already
	}
}

// finish ends the connection: whoever sees the end knows that it listens and
// waits no more. The caller holds mu. A command that still runs ends it later.
func (k *stream) finish() {
	if !k.closed && !k.offloaded() {
		linger := &k.s.life.leaving.drain.linger
		linger.Hold()
		defer linger.Release()
		lingers := k.closing && !k.outputDropped && !k.ended
		k.closed = true
		k.s.release(&k.conn)
		if lingers {
			linger.CloseConn(k.nc)
		}
	}
	_ = k.nc.Close()
}

// readMessages delivers what is in the mailbox.
func (k *stream) readMessages() {
	k.drive(func(w *worker) {
		taken := k.box.Take()
		messages := slices.Clone(taken) // a command may release k.mu, and another goroutine then takes again
		clear(taken)
		for _, m := range messages {
			switch m.kind {
			case messagePush:
				w.pushed(m.c, m.data)
			case messageFan:
				m.fan(func(c *conn, data []byte) bool { w.pushed(c, data); return true })
			default:
				w.deliver(m)
			}
		}
	})
}

// write sends what waits for the client until its end. That of a replica gets the
// stream then.
func (k *stream) write() {
	defer close(k.done)
	defer k.endReplica()
	for range k.bell {
		for {
			k.mu.Lock()
			b, end, r := k.out.First(), k.writeEnds(), k.replica
			over := k.closed || k.over()
			if over {
				k.finish()
			}
			k.mu.Unlock()
			if over {
				return
			}
			if len(b) == 0 {
				if r != nil {
					r.Feed(replicaPeer{k})
					k.drive(func(w *worker) { w.hangUp(&k.conn) })
					return
				}
				break
			}
			k.writeOne(b, end)
		}
	}
}

// writeEnds is until when a write may take: a client that leaves more than its
// soft limit unread has so long to take it.
func (k *stream) writeEnds() (end time.Time) {
	if _, _, softFor := k.s.lim.output(k.class); k.softSince > 0 {
		end = time.Now().Add(time.Duration(softFor))
	}
	return end
}

// writeOne sends some of what waits.
func (k *stream) writeOne(b []byte, end time.Time) {
	_ = k.nc.SetWriteDeadline(end)                        // fails on a closed connection: so will the write
	n, err := k.nc.Write(b[:min(len(b), sendq.MaxChunk)]) // in pieces, so that timeout sees progress
	k.drive(func(w *worker) {
		k.out.Drop(n)
		if n > 0 {
			k.active = w.last
		}
		w.meter.stats.Writes++
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			if !k.offloaded() { // else the next write looks again
				w.checkOutput(&k.conn)
			}
		case err != nil:
			w.hangUp(&k.conn)
		}
		if k.softSince != 0 {
			w.checkOutput(&k.conn)
		}
	})
}

// streamSet is the set of connections with goroutines.
type streamSet struct {
	mu     sync.Mutex
	all    map[*stream]struct{} // guarded by mu
	closed bool                 // guarded by mu
}

func (t *streamSet) add(k *stream) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	if t.all == nil {
		t.all = make(map[*stream]struct{})
	}
	t.all[k] = struct{}{}
	return true
}

func (t *streamSet) remove(k *stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.all, k)
}

// list returns the connections of this moment.
func (t *streamSet) list() []*stream {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]*stream, 0, len(t.all))
	for k := range t.all {
		out = append(out, k)
	}
	return out
}

// close hangs all connections up and lets no more in.
func (t *streamSet) close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	for _, k := range t.list() {
		k.post(message{kind: messageHangUp, c: &k.conn})
	}
}
