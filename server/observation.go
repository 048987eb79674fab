package server

import (
	"sync/atomic"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/audit"
	"clusternode/internal/observe/hotkeys"
	"clusternode/internal/observe/latency"
	"clusternode/resp"
)

// observation is what operators watch the node with: SLOWLOG, LATENCY and
// MONITOR. What every command pays for it is one load and one comparison, and
// its place in a histogram.
type observation struct {
	latency  latency.Tracker
	hotkeys  hotkeys.Tracker
	monitors monitors
	changes  audit.Recorder
	// nextHTTPWarning is the earliest time, by sinceStart, at which dropHTTP logs again.
	nextHTTPWarning atomic.Int64
}

// noteSlow tells the slow log and the latency monitor of a command that took
// as long as one of them waits for.
func (w *worker) noteSlow(c *conn, spec *core.Spec, args [][]byte, nanos int64) {
	from := latency.Origin{Peer: c.addr}
	if client := c.proxy.identity(); client != nil {
		from.Declared = client.Addr
	}
	if t := w.s.env.Tenants.OfDB(c.DB); t != nil {
		from.Tenant = t.Definition().Name
	}
	w.s.obs.latency.NoteSlow(spec, args, nanos, from, &c.Client)
}

// noteKeyUsage counts the command that ran for HOTKEYS. A script counts as a whole, for its declared keys.
func (w *worker) noteKeyUsage(spec *core.Spec, args [][]byte, nanos int64, replyBytes int) {
	if spec == w.s.specs.exec || w.scripts.run.running() {
		return
	}
	keys := w.cx.NamedKeys()
	if spec.Is(core.PubSub) {
		keys = nil
	}
	w.s.obs.hotkeys.Record(keys, nanos, resp.RequestSize(args)+int64(max(replyBytes, 0)))
}

// observeHandlers are the handlers of what operators watch the node with.
func (s *Server) observeHandlers() map[string]core.Handler {
	return map[string]core.Handler{
		"monitor":             s.handleMonitor,
		"latency|histogram":   s.handleLatencyHistogram,
		"memory|stats":        s.handleMemoryStats,
		"memory|doctor":       s.handleMemoryDoctor,
		"memory|purge":        s.handleMemoryPurge,
		"memory|malloc-stats": s.handleMemoryMallocStats,
	}
}
