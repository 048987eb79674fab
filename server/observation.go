package server

import (
	"sync/atomic"

	"clusternode/command"
	"clusternode/internal/latency"
)

// observation is what operators watch the node with: SLOWLOG, LATENCY and
// MONITOR. What every command pays for it is one load and one comparison, and
// its place in a histogram.
type observation struct {
	latency  latency.Tracker
	monitors monitors
	// nextHTTPWarning is the earliest time, by sinceStart, at which dropHTTP logs again.
	nextHTTPWarning atomic.Int64
}

// noteSlow tells the slow log and the latency monitor of a command that took
// as long as one of them waits for.
func (w *worker) noteSlow(c *conn, spec *command.Spec, args [][]byte, nanos int64) {
	w.s.obs.latency.NoteSlow(spec, args, nanos, c.addr, c.Name)
}

// observeHandlers are the handlers of what operators watch the node with.
func (s *Server) observeHandlers() map[string]command.Handler {
	return map[string]command.Handler{
		"monitor":             s.handleMonitor,
		"latency|histogram":   s.handleLatencyHistogram,
		"memory|stats":        s.handleMemoryStats,
		"memory|doctor":       s.handleMemoryDoctor,
		"memory|purge":        s.handleMemoryPurge,
		"memory|malloc-stats": s.handleMemoryMallocStats,
	}
}
