package netx

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"syscall"
	"time"
)

// Dialer opens TCP connections to other nodes. Timeout, KeepAlive and Control
// have the same meaning as in net.Dialer.
type Dialer struct {
	Timeout   time.Duration
	KeepAlive net.KeepAliveConfig
	Control   func(network, address string, c syscall.RawConn) error

	// Source is bind-source-addr, or nil. As in Redis, the system chooses the
	// address if Source cannot be bound or belongs to another address family.
	Source *net.TCPAddr

	// TLS, if set, makes Dial complete a TLS handshake within Timeout and return a *TLSConn.
	TLS *tls.Config
}

// Dial connects to a host:port address.
func (d Dialer) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if d.TLS == nil {
		return d.dialTCP(ctx, addr)
	}
	if d.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.Timeout)
		defer cancel()
	}
	conn, err := d.dialTCP(ctx, addr)
	if err != nil {
		return nil, err
	}
	secure, err := Handshake(ctx, conn, d.TLS)
	if err != nil {
		return nil, err
	}
	return secure, nil
}

// Handshake runs the client side of a TLS handshake. It closes conn if that fails.
func Handshake(ctx context.Context, conn net.Conn, cfg *tls.Config) (*TLSConn, error) {
	secure := newTLSConn(conn, tls.Client, cfg)
	if err := secure.session.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, explain(err)
	}
	secure.Attach(conn)
	return secure, nil
}

// TCP returns the TCP connection beneath conn, which may use TLS, or nil if there is none.
func TCP(conn net.Conn) *net.TCPConn {
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn()
	}
	tcp, _ := conn.(*net.TCPConn)
	return tcp
}

func (d Dialer) dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: d.Timeout, KeepAliveConfig: d.KeepAlive, Control: d.Control}
	if d.Source != nil {
		dialer.LocalAddr = d.Source
		if conn, err := dialer.DialContext(ctx, "tcp", addr); !unusableSource(err) {
			return conn, err
		}
		dialer.LocalAddr = nil
	}
	return dialer.DialContext(ctx, "tcp", addr)
}

func unusableSource(err error) bool {
	var call *os.SyscallError
	var family *net.AddrError
	return errors.As(err, &call) && call.Syscall == "bind" || errors.As(err, &family)
}

// KeepAlive applies tcp-keepalive, in seconds, to a TCP or TLS connection. A failure is ignored, as in Redis.
func KeepAlive(nc net.Conn, seconds int64) {
	if t := TCP(nc); t != nil && seconds > 0 {
		_ = t.SetKeepAliveConfig(KeepAliveAfter(seconds))
	}
}

// KeepAliveAfter probes a connection that is idle for that many seconds.
func KeepAliveAfter(idle int64) net.KeepAliveConfig {
	return net.KeepAliveConfig{Enable: true, Idle: time.Duration(idle) * time.Second,
		Interval: time.Duration(max(idle/3, 1)) * time.Second, Count: 3}
}
