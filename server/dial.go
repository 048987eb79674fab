package server

import (
	"net"
	"net/netip"
	"time"

	"clusternode/internal/netx"
)

// dialer returns a dialer for connections to other nodes, with the current configuration.
func (s *Server) dialer(timeout time.Duration) netx.Dialer {
	d := netx.Dialer{Timeout: timeout, Control: s.dialControl}
	if idle := s.lim.keepAlive.Load(); idle > 0 {
		d.KeepAlive = keepAlive(idle)
	}
	if ip, err := netip.ParseAddr(s.cfg.String("bind-source-addr")); err == nil {
		d.Source = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0))
	}
	return d
}
