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
// It uses TLS if the directive tlsSwitch is on.
func (s *State) Dialer(timeout time.Duration, tlsSwitch string, control func(network, address string, c syscall.RawConn) error) netx.Dialer {
	return s.DialerWith(timeout, s.cfg.Bool(tlsSwitch), control)
}

// DialerWith is Dialer for a caller that decides itself whether to use TLS.
func (s *State) DialerWith(timeout time.Duration, useTLS bool, control func(network, address string, c syscall.RawConn) error) netx.Dialer {
	d := netx.Dialer{Timeout: timeout, Control: control}
	if useTLS {
		// Until CONFIG SET has loaded the certificates, fail the handshake instead of sending plain text.
		d.TLS = cmp.Or(s.ClientConfig(), &tls.Config{})
	}
	if idle := s.cfg.Int("tcp-keepalive"); idle > 0 {
		d.KeepAlive = keepAlive(idle)
	}
	if ip, err := netip.ParseAddr(s.cfg.String("bind-source-addr")); err == nil {
		d.Source = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0))
	}
	return d
}

// keepAlive probes a connection that is idle for that many seconds.
func keepAlive(idle int64) net.KeepAliveConfig {
	return net.KeepAliveConfig{Enable: true, Idle: time.Duration(idle) * time.Second,
		Interval: time.Duration(max(idle/3, 1)) * time.Second, Count: 3}
}
