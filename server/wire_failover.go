package server

import (
	"clusternode/internal/netx/pausing"
	"clusternode/replication/failover"
)

func (s *Server) newFailover() *failover.Failover {
	return failover.New(failover.Options{
		Keyspace: s.ks, Log: s.log, Repl: &s.repl.State, Tasks: &s.tasks, Stopping: s.life.stopping, Host: failoverHost{s},
	})
}

// failoverHost implements failover.Host.
type failoverHost struct{ s *Server }

func (h failoverHost) Targets() []failover.Target   { return h.s.failoverTargets() }
func (h failoverHost) ResumeWrites()                { h.s.pause.Release(pausing.ForFailover) }
func (h failoverHost) Demote(host string, port int) { h.s.followLocked(host, port) }
func (h failoverHost) Promote()                     { h.s.followNobodyLocked() }

// PauseWrites is called under the gate, and again after the failover has compared the offsets.
func (h failoverHost) PauseWrites() {
	if !h.s.pause.Wanted(pausing.ForFailover) {
		h.s.pause.Hold(pausing.ForFailover)
		h.s.repl.askFinalAcks()
	}
}
