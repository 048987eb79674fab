package server

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"clusternode/internal/netx"
	"clusternode/internal/netx/listen"
	"clusternode/internal/observe/health"
	"clusternode/internal/observe/info"
	"clusternode/internal/observe/web"
	"clusternode/internal/sentinel"
)

// openHTTP opens the sockets of metrics-port and dashboard-port; Start serves them.
func (s *Server) openHTTP() error {
	// A Prometheus page takes about 200 KiB, so its first scrape builds it.
	pages := map[bool]func() http.Handler{}
	for _, loggedIn := range []bool{false, true} {
		pages[loggedIn] = sync.OnceValue(func() http.Handler {
			return s.info.MetricsHandler(func() info.Host { return infoHost{&collector{s: s}} }, loggedIn)
		})
	}
	scrapes := web.Scrapes{
		Config: s.cfg, MayRunInfo: webHost{s}.mayRunInfo,
		Page: func(loggedIn bool) http.Handler { return pages[loggedIn]() },
	}
	if err := s.net.page.Open(s.cfg, s.log, webHost{s}, scrapes); err != nil {
		return err
	}
	s.net.page.AddProbes(func() string { return (&health.Facts{Stall: s.stall()}).NotLive() }, s.notReady)
	s.net.page.IsAdmin = s.access.Users.IsAdmin
	return s.net.page.OpenDashboard(webHost{s}, web.Poll)
}

// webHost implements web.Host and web.DashboardHost.
type webHost struct{ s *Server }

func (h webHost) Listen(addresses []string, port int) (out []net.Listener, err error) {
	lns, err := listen.BindAll(h.s.cfg, h.s.log, addresses, port)
	for _, ln := range lns {
		out = append(out, ln)
	}
	return out, err
}

func (h webHost) TLSConfig() *tls.Config { return h.s.net.tls.ServerConfig() }
func (h webHost) Protected() bool        { return h.s.lim.protected.True() && h.s.DefaultUserHasNoPass() }
func (h webHost) Health() string         { return h.s.ailment() }

func (h webHost) ShouldWarnOfHandshake(port string) bool { return h.s.net.tls.AdmitWarning(port) }
func (h webHost) PasswordRequired() bool                 { return h.s.PasswordRequired() }

func (h webHost) Authenticate(user, password string) bool {
	return h.s.Authenticate([]byte(user), []byte(password))
}

func (h webHost) mayRunInfo(user, password string) bool {
	account := h.s.access.Users.FindActive(user)
	return h.Authenticate(user, password) && account != nil && account.User().MayRun("info")
}

func (h webHost) Entry() (string, *tls.Config) {
	c := h.s.cfg
	if c.Int("tls-port") != 0 && (c.Int("port") == 0 || c.Bool(netx.TLSSwitch(c))) {
		return listen.OwnAddress(c.Strings("bind"), int(c.Int("tls-port"))), cmp.Or(h.s.net.tls.ClientConfig(), &tls.Config{})
	}
	return listen.OwnAddress(c.Strings("bind"), int(c.Int("port"))), nil
}

// ailment says why the node does not serve, "" if it does.
func (s *Server) ailment() string {
	switch why := s.stall(); {
	case why != "":
		return "execution_stalled: " + why
	case s.sentinel != nil:
		return sentinel.Health(s.sentinel.Status())
	case s.repl.link.Diverged() != "":
		return health.DivergedReason(s.repl.link.Diverged())
	case s.bus == nil:
		return ""
	case !s.bus.node.View().OK():
		return "cluster_state:fail"
	case s.bus.stuck():
		return "an event loop is stalled"
	}
	return ""
}

// notReady says why /readyz fails, or returns "".
func (s *Server) notReady() string {
	f := health.Facts{Stall: s.stall(), ShuttingDown: s.life.leaving.underWay(), Replica: s.repl.Replica.Load() || s.busReplica()}
	if s.sentinel == nil {
		f.Loading, f.Recovering, f.Link = !s.life.isLoaded() || denial(s.denials.Load())&denyLoading != 0, s.recovering(), s.repl.link.Health()
	}
	f.Search.State = s.search.Indexer.State()
	if s.bus == nil {
		return f.NotReady()
	}
	f.Link.FarBehind = s.bus.node.View().FarBehind(s.repl.Stream.Offset())
	f.Shared = s.shared.Status().Shared
	why := s.bus.NotReady(&f)
	if why == "" && s.net.proxy.Draining() {
		return "proxy_closed: the node has left its cluster, or cannot open its proxy ports again"
	}
	return why
}
