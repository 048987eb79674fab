package server

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/netip"
	"time"

	"clusternode/internal/netx"
)

// dialer returns a dialer for connections to other nodes, with the current configuration.
// It uses TLS if the directive tlsSwitch is on.
func (s *Server) dialer(timeout time.Duration, tlsSwitch string) netx.Dialer {
	d := netx.Dialer{Timeout: timeout, Control: s.dialControl}
	if s.cfg.Bool(tlsSwitch) {
		// Until CONFIG SET has loaded the certificates, fail the handshake instead of sending plain text.
		d.TLS = cmp.Or(s.tlsClientConfig(), &tls.Config{})
	}
	if idle := s.lim.keepAlive.Load(); idle > 0 {
		d.KeepAlive = keepAlive(idle)
	}
	if ip, err := netip.ParseAddr(s.cfg.String("bind-source-addr")); err == nil {
		d.Source = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0))
	}
	return d
}
