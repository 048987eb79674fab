package server

import (
	"crypto/tls"
	"net"

	"clusternode/internal/listen"
	"clusternode/internal/sentinel"
	"clusternode/metrics"
)

// openMetrics opens the sockets of metrics-port; Start serves them.
func (s *Server) openMetrics() error {
	return s.page.Open(s.cfg, s.log, webHost{s}, metrics.Handler(s.figures(), s.look))
}

// webHost implements web.Host.
type webHost struct{ s *Server }

func (h webHost) Listen(addresses []string, port int) (out []net.Listener, err error) {
	lns, err := listen.BindAll(h.s.cfg, h.s.log, addresses, port)
	for _, ln := range lns {
		out = append(out, ln)
	}
	return out, err
}

func (h webHost) TLSConfig() *tls.Config { return h.s.tls.ServerConfig() }
func (h webHost) Protected() bool        { return h.s.lim.protected.True() && h.s.DefaultUserHasNoPass() }
func (h webHost) Health() string         { return h.s.ailment() }

func (h webHost) ShouldWarnOfHandshake() bool {
	return h.s.tls.AdmitWarning("metrics-port")
}

// ailment says why the node does not serve, "" if it does.
func (s *Server) ailment() string {
	switch {
	case s.sentinel != nil:
		return sentinel.Health(s.sentinel.Status())
	case s.link.Diverged() != "":
		return "replica_diverged: could not apply '" + s.link.Diverged() + "' and needs a full resynchronization"
	case s.bus == nil:
		return ""
	case !s.bus.node.View().OK():
		return "cluster_state:fail"
	case s.bus.stuck():
		return "an event loop is stalled"
	}
	return ""
}
