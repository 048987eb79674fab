package server

import (
	"time"

	"clusternode/internal/access/proxy"
	"clusternode/internal/netx"
	"clusternode/internal/sys/osproc"
)

// The clients of the proxy ports have loops of their own. Their sessions are coroutines, which Go ties to the thread if
// that is locked, and a loop changes its thread in handOff. So these loops do not lock one.

// taskPasses lets a request go from its session to the local connection and back within one round.
const taskPasses = 3

// serveProxy makes the loop one of the proxy's, before it runs.
func (l *loop) serveProxy(p *proxy.Proxy) { l.sessions = p.NewGroup(l.tasks) }

// adoptProxyClient is adopt for a client of a proxy port.
func (l *loop) adoptProxyClient(fd int, from *listener, secure *netx.TLSConn) {
	local, peer := osproc.SocketAddresses(fd)
	client, err := l.tasks.Adopt(fd, secure)
	if err != nil {
		l.s.log.Warning("Error registering fd event for the new client connection: %v", err)
		l.forget()
		return
	}
	login := newLocalConn(&l.s.counters.Clients, from, peer.String(), local.String())
	l.adoptPipe(login.end)
	l.sessions.Serve(proxy.Client{Pipe: client, Addr: login.end.addr, TLS: from.TLS, Local: login})
}

// adoptPipe opens a connection that has no socket.
func (l *loop) adoptPipe(p *pipeEnd) {
	k := l.newSock(-1)
	p.wake = l.taskOf(&k.conn, func(w *worker) { p.exchange(w, l.buf) })
	p.with = func(f func(*worker)) {
		if !k.closed && !l.stopping.Load() {
			f(l.w)
			l.settle(k)
		}
	}
	p.open(l.s, &k.conn, k)
	k.weight.accounting = &l.accounting
	l.conns[k.index] = k
}

// dropPipe is the last step for such a connection.
func (l *loop) dropPipe(p *pipeEnd) {
	p.close()
	p.count.Add(-1)
	if p.from.Proxy {
		l.count.Add(-1)
	}
}

// taskOf returns a function that has the loop call f, unless the connection has been closed by then.
func (l *loop) taskOf(c *conn, f func(*worker)) (wake func()) {
	return l.tasks.Task(func() {
		if !c.closed && !l.stopping.Load() {
			l.since.Store(l.w.last)
			f(l.w)
			l.settle(c.tr.(*sock))
		}
	})
}

// endSessions waits for the sessions of a loop that has closed its connections.
func (l *loop) endSessions() {
	if l.sessions != nil {
		l.sessions.Close()
		for l.tasks.Run(taskPasses); !l.sessions.Ended(); l.tasks.Run(taskPasses) {
			time.Sleep(time.Millisecond) // a goroutine still works for one
		}
	}
	l.tasks.Close()
}
