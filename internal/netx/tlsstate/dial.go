package tlsstate

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/netip"
	"syscall"
	"time"

	"clusternode/internal/netx"
)

// Dialer returns a dialer for connections to other nodes, with the current configuration.
func (s *State) Dialer(timeout time.Duration, useTLS bool, control func(network, address string, c syscall.RawConn) error) netx.Dialer {
	d := netx.Dialer{Timeout: timeout, Control: control}
	if useTLS {
		// Until CONFIG SET has loaded the certificates, fail the handshake instead of sending plain text.
		d.TLS = cmp.Or(s.ClientConfig(), &tls.Config{})
	}
	if idle := s.cfg.Int("tcp-keepalive"); idle > 0 {
		d.KeepAlive = netx.KeepAliveAfter(idle)
	}
	if ip, err := netip.ParseAddr(s.cfg.String("bind-source-addr")); err == nil {
		d.Source = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0))
	}
	return d
}
