package server

import (
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// detach lets a connection go on with goroutines of its own, which has become a replica's or
// sends a long value: however slow it is, and however much it gets, no loop waits for it.
func (l *loop) detach(k *sock) {
	old := &k.conn
	_ = unix.EpollCtl(l.ep, unix.EPOLL_CTL_DEL, k.sysfd, nil) // it is in there
	nc, err := takeSocket(k.sysfd)
	l.s.abandonWatches(old)
	l.s.tracking.Forget(&old.track, &old.Client)
	old.leaveHub()
	l.s.ks.CancelWait(&old.waiter)
	l.s.clients.unweigh(&old.weight)
	in := l.s.takeInput(old, old.in)
	defer l.s.ks.Pool().FreeBuffer(&in)
	k.closed = true
	l.conns[k.index] = nil
	l.free = append(l.free, k.index)
	l.count.Add(-1)
	if err != nil {
		l.s.log.Warning("Error detaching a connection: %v", err)
		l.s.clients.byID.remove(old.ID)
		if old.replica != nil {
			old.replica.End()
		}
		l.s.counters.Clients.Add(-1)
		return
	}
	if old.tls != nil {
		old.tls.Attach(nc)
		nc = old.tls
	}
	nc, acks := l.s.shareAcks(nc, old.replica)
	moved := l.s.newStream(nc)
	serve := moved.serve
	if acks != nil {
		source := ackSource{acks, old.replica}
		moved.input, serve = sharedReader{moved, acks}, func() { moved.serveSharing(source) }
	}
	k.moved = moved
	l.s.continueConn(moved, old)
	l.s.tasks.Go(serve)
}

// continueConn lets a connection go on as k. What neither a replica needs nor a client that
// conn.mayLeave is left behind.
func (s *Server) continueConn(k *stream, old *conn) {
	k.mu.Lock() // messages can reach it as soon as it is registered
	defer k.mu.Unlock()
	c := &k.conn
	c.Client = old.Client
	c.Owner = c
	c.s, c.tr, c.owner, c.addr, c.laddr = s, k, k, old.addr, old.laddr
	c.setScope(old.scope.account.Load())
	c.created, c.active, c.lastCmd = old.created, old.active, old.lastCmd
	c.netIn, c.netOut, c.commands = old.netIn, old.netOut, old.commands
	c.in, old.in = old.in, nil
	c.weight.accounting = &s.clients.accounting
	c.waiter.Wake = c.wakeForSlotLock
	c.rare, c.replica, c.wrote, c.losses = old.rare, old.replica, old.wrote, old.losses
	c.killed.Store(old.killed.Load())
	c.closing, c.ended = old.closing, old.ended
	s.clients.byID.add(c)
	c.closing = c.closing || c.revoked() // its user may have been deleted during the move
	if c.replica != nil {
		k.listens.Store(true)
		s.repl.primary.Tune(k.nc)
	}
	select {
	case k.bell <- struct{}{}: // its writer has something to do
	default:
	}
}

// takeSocket makes a connection of package net of a descriptor, which is closed.
func takeSocket(fd int) (net.Conn, error) {
	f := os.NewFile(uintptr(fd), "client")
	defer f.Close() // the connection has a descriptor of its own
	return net.FileConn(f)
}
