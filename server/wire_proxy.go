package server

import (
	"context"
	"net"
	"time"

	"clusternode/config"
	"clusternode/internal/access/proxy"
	"clusternode/internal/netx/reactor"
	"clusternode/slots"
)

// openProxy makes the proxy, if a port is set. It must precede the bus, whose views it gets.
func (s *Server) openProxy() {
	if s.cfg.Int("proxy-port") == 0 && s.cfg.Int("proxy-tls-port") == 0 {
		return
	}
	drain := &s.life.leaving.drain
	s.net.proxy = proxy.New(proxy.Options{
		Env: &s.env, Users: s.access.Users, Log: s.log, Scripts: s.scripting.replicator, Linger: &drain.linger,
		Host: proxyHost{s, s.cfg.Var("cluster-node-timeout"), s.cfg.Var("proxy-split-writes")},
	})
	drain.proxy = s.net.proxy
	drain.setProxyOpen = func(open bool) error {
		return s.onAcceptor(func(serve func(*listener)) error { return s.net.listeners.SetProxyOpen(open, serve) }, false)
	}
	if reset := s.env.Table.Original("cluster|reset"); reset != nil {
		reset.Handler = drain.aroundReset(reset.Handler, func() {
			for _, found := range s.clients.links.byToken.Range {
				link := found.(*incomingLink)
				s.clients.links.end(link)
				s.kill(link.c)
			}
		})
	}
	if s.net.goroutines {
		s.net.sessions = s.net.proxy.NewGroup(reactor.Goroutines{})
		return
	}
	for _, l := range s.loops[s.cfg.Int("io-threads"):] {
		l.serveProxy(s.net.proxy)
	}
}

// serveProxy starts the session of a client of proxy-port or proxy-tls-port, on a node without event loops.
func (s *Server) serveProxy(nc net.Conn, from *listener) {
	login := newLocalConn(&s.counters.Clients, from, nc.RemoteAddr().String(), nc.LocalAddr().String())
	login.end.serveOnGoroutine(s)
	s.tasks.Add(1)
	s.net.sessions.Serve(proxy.Client{Pipe: reactor.Pump(nc), Addr: login.end.addr, TLS: from.TLS, Local: login, Ended: s.tasks.Done})
}

// proxyHost implements proxy.Host.
type proxyHost struct {
	s       *Server
	timeout config.Var
	split   config.Var
}

func (h proxyHost) Dial(ctx context.Context, addr string, tls bool) (net.Conn, error) {
	return h.s.net.tls.Dialer(0, tls, h.s.net.dialControl).Dial(ctx, addr)
}

func (h proxyHost) Redirect(node string, tenant slots.Tenant, tracker, target int64, keys []byte) {
	h.s.bus.redirect(node, tenant, tracker, target, keys)
}

func (h proxyHost) HasShutDown(node string) bool { return h.s.bus.node.HasShutDown(node) }

func (h proxyHost) Limits() proxy.Limits {
	return proxy.Limits{
		Parser:      h.s.lim.authenticated.Load(),
		NodeTimeout: time.Duration(h.timeout.Load()) * time.Millisecond,
		SplitWrites: proxy.SplitWrites(h.split.Load()),
	}
}
