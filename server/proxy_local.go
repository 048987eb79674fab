package server

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/internal/acl"
)

// localConn implements proxy.Local: a stream without goroutines. The proxy's session drives it, and takes the replies
// from its queue.
type localConn struct {
	k      *stream
	readBy atomic.Int64 // Unix ns; 0: no deadline
	timer  *time.Timer  // of Read

	socket *bytes.Buffer // replies that precede those in k.out; nil if there are none. Guarded by k.mu.
}

// localSocket is the capacity of localConn.socket. As in a real one, its bytes do not count toward the output limits.
const localSocket = 64 << 10

var localSockets = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func (l *localConn) take(b []byte) int {
	if l.socket == nil {
		l.socket = localSockets.Get().(*bytes.Buffer)
	}
	n, _ := l.socket.Write(b[:min(len(b), localSocket-l.socket.Len())]) // never fails
	return n
}

// proxyClient stands for the client's socket, which the proxy closes after it has written the last replies.
type proxyClient struct {
	net.Conn
	closed func()
}

func (c proxyClient) Close() error { c.closed(); return nil }

func (s *Server) newLocalConn(client net.Conn, from *listener, closed func()) *localConn {
	k := s.newStream(client)
	k.nc, k.tls = proxyClient{client, closed}, nil // a certificate logs nobody in, because other nodes cannot check it
	k.Flags |= command.ClientProxied
	s.initConn(&k.conn, k, from, client.RemoteAddr().String(), client.LocalAddr().String())
	k.local = &localConn{k: k}
	if k.show(); !s.net.streams.add(k) {
		closed()
	}
	return k.local
}

func (l *localConn) Write(b []byte) (int, error) {
	l.k.drive(func(w *worker) { w.feed(&l.k.conn, b) })
	return len(b), nil
}

func (l *localConn) Read(b []byte) (n int, err error) {
	for k := l.k; ; {
		k.mu.Lock()
		if l.socket != nil {
			if n, _ = l.socket.Read(b); l.socket.Len() == 0 { // n is 0 at its end
				localSockets.Put(l.socket)
				l.socket = nil
			}
		}
		closed, more := k.closed, k.out.Len() > 0 && l.socket == nil
		k.mu.Unlock()
		if more {
			k.drive(func(w *worker) { w.drain(&k.conn) })
		}
		switch {
		case n > 0:
			return n, nil
		case closed:
			return 0, io.EOF
		case !l.await():
			return 0, os.ErrDeadlineExceeded
		}
	}
}

// await waits until the connection has been driven. It reports false at the deadline.
func (l *localConn) await() bool {
	var expired <-chan time.Time
	if end := l.readBy.Load(); end != 0 {
		if l.timer == nil {
			l.timer = time.NewTimer(time.Hour)
		}
		l.timer.Reset(time.Until(time.Unix(0, end)))
		defer l.timer.Stop()
		expired = l.timer.C
	}
	select {
	case <-l.k.bell:
		return true
	case <-expired:
		return false
	}
}

func (l *localConn) SetReadDeadline(t time.Time) error {
	if l.readBy.Store(0); !t.IsZero() {
		l.readBy.Store(t.UnixNano())
	}
	return nil
}

// SetWriteDeadline has nothing to limit, because Write never waits for the reader.
func (l *localConn) SetWriteDeadline(time.Time) error { return nil }

func (l *localConn) CloseWrite() error {
	l.k.drive(func(w *worker) { w.inputEnds(&l.k.conn) })
	return nil
}

func (l *localConn) Close() error {
	k := l.k
	k.drive(func(w *worker) { w.hangUp(&k.conn) })
	k.s.net.streams.remove(k)
	k.box.Close()
	k.s.counters.clients.Add(-1)
	return nil
}

func (l *localConn) Authenticated() bool {
	l.k.mu.Lock()
	defer l.k.mu.Unlock()
	return l.k.Has(command.ClientAuthenticated) || !l.k.s.PasswordRequired()
}

func (l *localConn) Denial(spec *command.Spec, args [][]byte, inMulti bool) (text string) {
	c := &l.k.conn
	u := c.restricted()
	if u == nil {
		return ""
	}
	v, where := new(acl.Checker).Check(u, spec, args), acl.TopLevel
	if v.Reason == acl.Allowed {
		return ""
	}
	if text = "NOPERM " + v.Message(u, spec); inMulti {
		where = acl.InMulti
	}
	l.k.drive(func(w *worker) {
		c.s.logDenial(c, denialEvent(v, u, where, spec, args), args)
		w.meter.perCmd[spec.ID()].rejected++
		w.countError(text)
	})
	return text
}
