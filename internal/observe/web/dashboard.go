package web

import (
	"crypto/tls"
	"embed"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/openfiles"
)

// DashboardHost is what the dashboard needs from a node. No method may enter the keyspace.
type DashboardHost interface {
	// PasswordRequired reports whether clients must authenticate.
	PasswordRequired() bool
	// Authenticate checks a password, and records a failure in ACL LOG.
	Authenticate(user, password string) bool
	// Entry returns the node's own client address, and the TLS configuration for connections to nodes or nil.
	Entry() (address string, secure *tls.Config)
}

const (
	dashboardIdle = 10 * time.Second
	// dashboardHeaders leaves room for the cookies of other applications on the same host.
	dashboardHeaders = 64 << 10
)

const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

//go:embed assets
var assets embed.FS

// OpenDashboard is Open for dashboard-port, and follows it.
func (s *Server) OpenDashboard(host DashboardHost, monitor Monitor) error {
	s.feeds.monitor, s.feeds.entry, s.feeds.log = monitor, host.Entry, s.log
	api := &api{host: host, feeds: &s.feeds, sampling: make(chan struct{}, 1)}
	api.isAdmin = func(user string) bool { return s.IsAdmin != nil && s.IsAdmin(user) }
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, req *http.Request) { serveAsset(w, req, "index.html") })
	mux.HandleFunc("GET /assets/{name...}", func(w http.ResponseWriter, req *http.Request) { serveAsset(w, req, req.PathValue("name")) })
	api.register(mux)
	s.dashboard = port{
		name: "dashboard", s: s, handler: s.counted(s.guarded(mux)), maxConns: openfiles.DashboardConns, idle: dashboardIdle, headers: dashboardHeaders,
	}
	s.cfg.HookAll(s.readHostNames, "dashboard-hosts", "cluster-announce-hostname")
	_ = s.readHostNames() // cannot fail
	s.cfg.HookAll(s.moveDashboard, "dashboard-port", "dashboard-bind", "bind", "tls-port")
	return s.moveDashboard()
}

func (s *Server) readHostNames() error {
	machine, _ := os.Hostname() // without it, the other names still work
	s.hostNames.Store(new(append([]string{"localhost", machine, s.cfg.String("cluster-announce-hostname")}, s.cfg.Strings("dashboard-hosts")...)))
	return nil
}

func (s *Server) moveDashboard() error {
	if s.cfg.Int("dashboard-port") == 0 {
		defer s.feeds.endAll()
	} else if !s.cfg.Bool("cluster-enabled") {
		return errtext.Phrase("dashboard-port requires cluster-enabled yes")
	}
	return s.dashboard.move(s.cfg.Int("tls-port") != 0)
}

func serveAsset(w http.ResponseWriter, req *http.Request, name string) {
	content, err := fs.ReadFile(assets, "assets/"+name)
	if err != nil {
		http.NotFound(w, req)
		return
	}
	w.Header().Set("Content-Type", assetType(name))
	_, _ = w.Write(content) // to whoever is still there
}

// assetType does not use package mime, whose answers depend on the files of the system.
func assetType(name string) string {
	for suffix, kind := range map[string]string{".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"} {
		if strings.HasSuffix(name, suffix) {
			return kind + "; charset=utf-8"
		}
	}
	return "text/plain; charset=utf-8"
}

// guarded sets the security headers, and applies protected mode and the check of the host name.
func (s *Server) guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		switch {
		case !fromLoopback(req) && s.host.Protected():
			http.Error(w, "protected mode: set a password, or protected-mode no", http.StatusForbidden)
		case !knownHost(req.Host, *s.hostNames.Load()):
			http.Error(w, "unknown host name: add it to dashboard-hosts, or use the IP address", http.StatusMisdirectedRequest)
		default:
			next.ServeHTTP(w, req)
		}
	})
}

// knownHost reports whether a Host header has an IP address or one of the names. With any other name, a foreign page
// that has pointed its own name at this node (DNS rebinding) could read the API.
func knownHost(header string, names []string) bool {
	host := hostOf(header)
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return host != "" && slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(host, hostOf(name)) })
}

// hostOf removes the port, brackets and a final dot.
func hostOf(name string) string {
	if host, _, err := net.SplitHostPort(name); err == nil {
		name = host
	}
	return strings.TrimSuffix(strings.TrimSuffix(strings.TrimPrefix(name, "["), "]"), ".")
}
