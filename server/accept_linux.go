package server

import (
	"net"
	"net/netip"
	"os"
	"slices"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/sys/osproc"

	"golang.org/x/sys/unix"
)

// listenOn lets the loop accept from a listener.
func (l *loop) listenOn(ln *listener) error {
	fd, err := ln.TakeFD()
	if err != nil {
		return err
	}
	ln.FD = fd
	at := slices.IndexFunc(l.listeners, func(old *listener) bool { return old.FD < 0 })
	if at < 0 {
		at = len(l.listeners)
		l.listeners = append(l.listeners, nil)
	}
	l.listeners[at] = ln
	return l.watch(fd, int32(indexListener+at), 0, unix.EPOLLIN)
}

// refuseToListen takes a listener that cannot accept (no descriptors, no
// memory) out of the epoll set until the next tick: it would be reported ready
// at every poll, and the loop would do nothing else.
func (l *loop) refuseToListen(ln *listener, err error) {
	if !ln.Troubled {
		l.s.log.Warning("Accepting client connection: %s", errtext.Cause(err))
	}
	ln.Troubled, ln.Deaf = true, true
	_ = unix.EpollCtl(l.ep, unix.EPOLL_CTL_DEL, ln.FD, nil) // it is in there
}

// listenAgain puts such listeners back.
func (l *loop) listenAgain() {
	for i, ln := range l.listeners {
		if !ln.Deaf {
			continue
		}
		ln.Deaf = false
		if ln.FD < 0 {
			continue
		}
		if err := l.watch(ln.FD, int32(indexListener+i), 0, unix.EPOLLIN); err != nil {
			l.s.log.Warning("Error registering the listening socket: %v", err)
		}
	}
}

// accept takes the connections that wait and spreads them over the loops.
func (l *loop) accept(ln *listener) {
	if ln.FD < 0 {
		return // closed since the poll
	}
	for range acceptBatch {
		fd, peer, err := osproc.Accept(ln.FD)
		switch err {
		case nil:
		case unix.EINTR, unix.ECONNABORTED:
			continue
		case unix.EAGAIN:
			ln.Troubled = false
			return
		default:
			l.refuseToListen(ln, err)
			return
		}
		if text, mayReserve := l.s.turnAway(ln, peer.Addr()); text != "" {
			if c := l.candidate(fd, ln, text); mayReserve {
				l.s.net.reserve.Offer(c)
			} else {
				c.Refuse()
			}
			continue
		}
		if ln.Network != "unix" {
			l.s.tuneSocket(fd)
		}
		to := l.s.leastBusy(ln)
		to.count.Add(1)
		if to == l {
			l.adopt(fd, ln, nil)
		} else {
			to.box.Post(message{kind: messageAdopt, fd: fd, from: ln})
		}
	}
}

// candidate describes a socket that was turned away. Its functions may run on any goroutine.
func (l *loop) candidate(fd int, from *listener, refusal string) reserve.Candidate {
	return reserve.Candidate{
		Intent: func() reserve.Intent {
			var first [len(reserve.Marker)]byte
			n, _, err := unix.Recvfrom(fd, first[:], unix.MSG_PEEK|unix.MSG_DONTWAIT)
			switch {
			case n > 0:
				return reserve.IntentOf(first[:n])
			case err == unix.EAGAIN || err == unix.EINTR:
				return reserve.Silent
			}
			return reserve.Ordinary
		},
		Refuse: func() {
			l.s.counters.Rejected.Add(1)
			var unread [1024]byte // closing with unread input resets the connection, which can discard the reply
			_, _, _ = unix.Recvfrom(fd, unread[:], unix.MSG_DONTWAIT)
			_, _ = unix.Write(fd, []byte(refusal))
			unix.Close(fd)
		},
		Admit: func(release func()) {
			file := os.NewFile(uintptr(fd), "client")
			defer file.Close()
			nc, err := net.FileConn(file)
			if err == nil && nc.RemoteAddr() == nil { // the client has reset the connection
				nc.Close()
				err = unix.ECONNRESET
			}
			if err != nil {
				l.s.log.Verbose("Accepting client connection: %s", errtext.Cause(err))
				release()
				return
			}
			l.s.serveReserved(nc, from, release)
		},
	}
}

// tuneSocket sets what Redis sets on a client's socket. Failures are ignored
// as there: the connection works without.
func (s *Server) tuneSocket(fd int) {
	osproc.SetSocketOption(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	if idle := s.lim.keepAlive.Load(); idle > 0 {
		osproc.SetSocketOption(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)
		osproc.SetSocketOption(fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, int(idle))
		osproc.SetSocketOption(fd, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, max(int(idle)/3, 1))
		osproc.SetSocketOption(fd, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 3)
	}
}

// sockaddrString prints an address as CLIENT LIST does.
func sockaddrString(a netip.AddrPort, from *listener) string {
	if a.IsValid() {
		return a.String()
	}
	return from.Path + ":0"
}

// leastBusy is the loop with the fewest connections, among those that serve a listener's clients.
func (s *Server) leastBusy(from *listener) (best *loop) {
	for _, l := range s.loops {
		if from.Proxy == (l.sessions != nil) && (best == nil || l.count.Load() < best.count.Load()) {
			best = l
		}
	}
	return best
}
