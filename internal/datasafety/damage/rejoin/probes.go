package rejoin

import (
	"crypto/tls"
	"net"
	"net/http"

	"clusternode/internal/netx/listen"
	"clusternode/internal/observe/web"
)

// serveProbes serves metrics-port. Only /livez succeeds, because a restart would not help. A scrape fails, so that
// monitoring reports the node as down.
func (w *waiter) serveProbes() (stop func(), err error) {
	page, host := new(web.Server), probeHost{w}
	scrape := func(r http.ResponseWriter, _ *http.Request) {
		http.Error(r, host.Health(), http.StatusServiceUnavailable)
	}
	if err := page.Open(w.Config, w.Log, host, http.HandlerFunc(scrape)); err != nil {
		return nil, err
	}
	page.AddProbes(func() string { return "" }, host.Health)
	page.Serve()
	return page.Close, nil
}

// probeHost implements web.Host.
type probeHost struct{ w *waiter }

func (h probeHost) Listen(addresses []string, port int) (all []net.Listener, err error) {
	listeners, err := listen.BindAll(h.w.Config, h.w.Log, addresses, port)
	for _, l := range listeners {
		all = append(all, l)
	}
	return all, err
}

// Protected takes masterauth for a sign of a password, because the users are not loaded.
func (h probeHost) Protected() bool {
	c := h.w.Config
	return c.Bool("protected-mode") && c.String("requirepass") == "" && c.String("masterauth") == ""
}

func (h probeHost) TLSConfig() *tls.Config                 { return h.w.tls.ServerConfig() }
func (h probeHost) Health() string                         { return *h.w.status.Load() }
func (h probeHost) ShouldWarnOfHandshake(port string) bool { return h.w.tls.AdmitWarning(port) }
