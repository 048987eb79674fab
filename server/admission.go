package server

import (
	"io"
	"net"
	"net/netip"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/listen"
	"clusternode/internal/netx/reserve"
)

// reservedLoginTime is how long a reserved connection may stay unauthenticated.
const reservedLoginTime = 5 * time.Second

// turnAway counts a new connection as a client, or returns what it reads before it is closed. With mayReserve, it is first
// offered to the reserve. The caller counts the rejection.
func (s *Server) turnAway(from *listener, ip netip.Addr) (text string, mayReserve bool) {
	protected := s.lim.protected.True() && s.DefaultUserHasNoPass() && from.Network == "tcp" && !ip.IsLoopback()
	if n, limit := s.counters.Clients.Add(1), s.lim.maxClients.Load(); n+s.busLinksNear(n, limit) > limit || !s.hasFilesFor(n) {
		s.counters.Clients.Add(-1)
		text = "-ERR max number of clients reached\r\n"
		if s.bus != nil {
			text = "-ERR max number of clients + cluster connections reached\r\n"
		}
		return text, !protected && !from.Proxy
	}
	s.counters.Accepted.Add(1)
	if protected {
		s.counters.Clients.Add(-1)
		return listen.ProtectedReply, false
	}
	return "", false
}

// admit reports whether the caller should serve a new connection. Otherwise it is refused, or served from the reserve.
func (s *Server) admit(nc net.Conn, from *listener) bool {
	text, mayReserve := s.turnAway(from, remoteIP(nc))
	if text == "" {
		return true
	}
	refuse := func() {
		s.counters.Rejected.Add(1)
		_ = nc.SetWriteDeadline(time.Now().Add(handshakeGrace))
		_, _ = io.WriteString(nc, text)
		nc.Close()
	}
	if !mayReserve {
		refuse()
		return false
	}
	s.net.reserve.Offer(reserve.Candidate{
		Intent: reserve.Watch(nc), Refuse: refuse,
		Admit: func(release func()) { s.serveReserved(nc, from, release) },
	})
	return false
}

// serveReserved starts the goroutines of a reserved connection.
func (s *Server) serveReserved(nc net.Conn, from *listener, release func()) {
	s.counters.Clients.Add(1)
	s.counters.Accepted.Add(1)
	s.tasks.Go(func() {
		defer release()
		k := s.openStream(nc, from)
		login := time.AfterFunc(reservedLoginTime, func() {
			k.mu.Lock()
			defer k.mu.Unlock()
			if !k.offloaded() && !k.Has(core.ClientAuthenticated) && s.PasswordRequired() {
				_ = nc.Close()
			}
		})
		defer login.Stop()
		k.serve()
	})
}
