package server

import (
	"context"
	"net"
	"time"

	"clusternode/config"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/proxy"
)

// openProxy makes the proxy, if a port is set. It must precede the bus, whose views it gets.
func (s *Server) openProxy() {
	if s.cfg.Int("proxy-port") != 0 || s.cfg.Int("proxy-tls-port") != 0 {
		s.net.proxy = proxy.New(proxy.Options{Env: &s.env, Log: s.log, Host: proxyHost{s, s.cfg.Var("cluster-node-timeout")}})
	}
}

// serveProxy serves a client of proxy-port or proxy-tls-port until it ends.
func (s *Server) serveProxy(nc net.Conn, from *listener) {
	s.net.proxy.Serve(nc, from.TLS, func(closed func()) proxy.Local { return s.newLocalConn(nc, from, closed) })
}

// proxyHost implements proxy.Host.
type proxyHost struct {
	s       *Server
	timeout config.Var
}

func (h proxyHost) Dial(ctx context.Context, addr string, tls bool) (net.Conn, error) {
	return h.s.net.tls.DialerWith(0, tls, h.s.net.dialControl).Dial(ctx, addr)
}

func (h proxyHost) Limits() proxy.Limits {
	l := &h.s.lim
	output, _, _ := l.output(outlimit.Normal)
	return proxy.Limits{
		Parser: l.authenticated.Load(), QueryBuffer: int(l.queryBuffer.Load()), Output: int(output),
		Idle: time.Duration(l.idle.Load()) * time.Second, NodeTimeout: time.Duration(h.timeout.Load()) * time.Millisecond,
	}
}
