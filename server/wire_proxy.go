package server

import "net"

// serveProxy serves a client of a proxy port, which counters.clients includes already.
func (s *Server) serveProxy(nc net.Conn, _ *listener) {
	nc.Close()
	s.counters.clients.Add(-1)
}
