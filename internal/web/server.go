package web

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"clusternode/config"
	"clusternode/internal/errtext"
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
	ShouldWarnOfHandshake() bool
}

// Server serves HTTP on metrics-port. The zero value is ready for Open or Close.
type Server struct {
	// constant after Open
	cfg     *config.Config
	log     *redislog.Logger
	host    Host
	handler http.Handler

	accepting sync.WaitGroup // one goroutine per listener

	mu sync.Mutex
	// guarded by mu
	listeners []net.Listener
	secure    bool         // metrics-tls
	server    *http.Server // of the listeners; nil: they are not served
	serving   bool         // between Serve and Close

	running sync.RWMutex // read-held by requests
	over    bool         // guarded by running: the node ends
}

// Limits of the HTTP side: it shall cost next to nothing, whoever connects.
const (
	MaxConns       = 8 // per listener; their descriptors are among the reserved ones
	metricsHeader  = 8 << 10
	metricsTimeout = 10 * time.Second // to send a request, or to read the answer
	metricsIdle    = 3 * time.Minute  // between scrapes on one connection
)

// Open opens the sockets and follows CONFIG SET; Serve serves them. metrics
// answers GET /metrics.
func (s *Server) Open(cfg *config.Config, log *redislog.Logger, host Host, metrics http.Handler) error {
	s.cfg, s.log, s.host = cfg, log, host
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics)
	mux.HandleFunc("GET /healthz", s.serveHealth)
	s.handler = s.counted(s.welcomed(mux))
	s.cfg.HookAll(s.moveMetrics, "metrics-port", "metrics-bind", "metrics-tls", "bind")
	return s.moveMetrics()
}

// moveMetrics closes the page's sockets and opens those that the configuration
// asks for now; if that fails, Config calls again with the old values. It does
// not wait for requests that are under way: they may wait for the caller.
func (s *Server) moveMetrics() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked()
	s.secure = s.cfg.Bool("metrics-tls")
	port, addresses := int(s.cfg.Int("metrics-port")), s.cfg.Strings("metrics-bind")
	if port == 0 {
		return nil
	}
	if len(addresses) == 0 {
		addresses = s.cfg.Strings("bind")
	}
	lns, err := s.host.Listen(addresses, port)
	if err != nil {
		return errtext.Phrase("Unable to listen on metrics-port %d. Check server logs.", port)
	}
	s.listeners = lns
	if s.serving {
		s.servePageLocked()
	}
	return nil
}

// Serve serves what Open has opened. Call it once the node can answer requests.
func (s *Server) Serve() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serving = true
	if s.server == nil {
		s.servePageLocked()
	}
}

func (s *Server) servePageLocked() {
	srv := &http.Server{
		Handler: s.handler, MaxHeaderBytes: metricsHeader, ReadTimeout: metricsTimeout,
		WriteTimeout: metricsTimeout, IdleTimeout: metricsIdle, ErrorLog: log.New(pageLog{s}, "", 0),
	}
	s.server = srv
	for _, ln := range s.listeners {
		limited := netutil.LimitListener(ln, MaxConns)
		if s.secure {
			limited = tls.NewListener(limited, &tls.Config{
				GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.host.TLSConfig(), nil },
			})
		}
		s.accepting.Go(func() { _ = srv.Serve(limited) }) // until it is closed
	}
}

// closeLocked closes all sockets of the page.
func (s *Server) closeLocked() {
	if s.server != nil {
		_ = s.server.Close() // they are gone, whatever it says
		s.server = nil
	}
	for _, ln := range s.listeners {
		ln.Close()
	}
	s.listeners = nil
}

// Close ends the page and waits for the requests under way. Loops and
// keyspace still work.
func (s *Server) Close() {
	s.mu.Lock()
	s.closeLocked()
	s.serving = false
	s.mu.Unlock()
	s.accepting.Wait()
	s.running.Lock()
	s.over = true
	s.running.Unlock()
}

// ServeHTTP answers a request as if it had arrived on a listener.
func (s *Server) ServeHTTP(w http.ResponseWriter, req *http.Request) { s.handler.ServeHTTP(w, req) }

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
		peer, err := netip.ParseAddrPort(req.RemoteAddr)
		local := err == nil && peer.Addr().Unmap().IsLoopback()
		if !local && s.host.Protected() && len(s.cfg.Strings("metrics-bind")) == 0 {
			http.Error(w, "protected mode: set metrics-bind, a password, or protected-mode no", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, req)
	})
}

// serveHealth answers 200 while the node serves its part, else 503 and why not.
func (s *Server) serveHealth(w http.ResponseWriter, _ *http.Request) {
	if why := s.host.Health(); why != "" {
		http.Error(w, why, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ok\n") // to whoever is still there
}

// pageLog brings what package http has to say into the node's log.
type pageLog struct{ s *Server }

func (l pageLog) Write(b []byte) (int, error) {
	line, log := strings.TrimSpace(string(b)), l.s.log.Verbose
	// A connection that ends without a handshake is a TCP health check.
	if strings.Contains(line, "TLS handshake error") && !strings.HasSuffix(line, "EOF") {
		if l.s.host.ShouldWarnOfHandshake() {
			log = l.s.log.Warning
		}
	}
	log("metrics-port: %s", line)
	return len(b), nil
}
