package web

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/netx/openfiles"
	"clusternode/internal/redislog"
)

// Host is what the HTTP server needs from a node. No method may enter the keyspace. Listen is
// called from Open and from CONFIG SET, which may hold the gate; the others never run under it.
type Host interface {
	// Listen opens the port on all addresses or on none, and logs failures.
	Listen(addresses []string, port int) ([]net.Listener, error)
	// TLSConfig returns the current configuration for accepted connections.
	TLSConfig() *tls.Config
	// Protected reports whether protected mode refuses clients from other machines.
	Protected() bool
	// Health says why the node does not serve, or "" if it does.
	Health() string
	// ShouldWarnOfHandshake limits the rate of warnings about failed TLS handshakes.
	ShouldWarnOfHandshake(port string) bool
}

// Server serves HTTP on metrics-port and dashboard-port. The zero value is ready for Open or Close.
type Server struct {
	// IsAdmin reports whether a viewer of the dashboard has @admin. If it is nil, none has. Set it before Serve.
	IsAdmin func(user string) bool

	// constant after Open
	cfg    *config.Config
	log    *redislog.Logger
	host   Host
	routes *http.ServeMux // of metrics-port

	metrics   port
	dashboard port
	feeds     feeds
	hostNames atomic.Pointer[[]string] // that the dashboard accepts

	running sync.RWMutex // read-held by requests
	over    bool         // guarded by running: the node ends
}

// Limits of the HTTP side: it shall cost next to nothing, whoever connects.
const (
	metricsIdle = 3 * time.Minute // between scrapes on one connection
)

// Open opens the sockets and follows CONFIG SET; Serve serves them. metrics
// answers GET /metrics.
func (s *Server) Open(cfg *config.Config, log *redislog.Logger, host Host, metrics http.Handler) error {
	s.cfg, s.log, s.host = cfg, log, host
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics)
	mux.Handle("GET /healthz", check(host.Health))
	s.routes = mux
	s.metrics = port{name: "metrics", s: s, handler: s.counted(s.welcomed(mux)), maxConns: openfiles.MetricsConns, idle: metricsIdle}
	move := func() error { return s.metrics.move(cfg.Bool("metrics-tls")) }
	cfg.HookAll(move, "metrics-port", "metrics-bind", "metrics-tls", "bind")
	return move()
}

// Serve serves what Open has opened. Call it once the node can answer requests.
func (s *Server) Serve() {
	s.metrics.serve()
	s.dashboard.serve()
}

// Close closes the ports and waits for the requests under way. Loops and
// keyspace still work.
func (s *Server) Close() {
	s.metrics.close()
	s.dashboard.close()
	s.feeds.close()
	s.running.Lock()
	s.over = true
	s.running.Unlock()
}

// ServeHTTP answers a request as if it had arrived on metrics-port.
func (s *Server) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	s.metrics.handler.ServeHTTP(w, req)
}

// counted lets requests in until the node ends.
func (s *Server) counted(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		s.running.RLock()
		defer s.running.RUnlock()
		if s.over {
			http.Error(w, "the node is shutting down", http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, req)
	})
}

// welcomed turns strangers away as protected mode does for clients, unless the
// operator has said by metrics-bind where the page is to be seen.
func (s *Server) welcomed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !fromLoopback(req) && s.host.Protected() && len(s.cfg.Strings("metrics-bind")) == 0 {
			http.Error(w, "protected mode: set metrics-bind, a password, or protected-mode no", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, req)
	})
}

func fromLoopback(req *http.Request) bool {
	peer, err := netip.ParseAddrPort(req.RemoteAddr)
	return err == nil && peer.Addr().Unmap().IsLoopback()
}

// AddProbes adds /livez and /readyz. Call it between Open and Serve. Each function says why the node fails that probe, or
// returns "", and is bound by the rules of Host.
func (s *Server) AddProbes(notLive, notReady func() string) {
	s.routes.Handle("GET /livez", check(notLive))
	s.routes.Handle("GET /readyz", check(notReady))
}

// check answers 200 while it returns "", and else 503 with its result.
type check func() string

func (c check) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if why := c(); why != "" {
		http.Error(w, why, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ok\n") // to whoever is still there
}
