package server

import (
	"maps"
	"strings"

	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
	"clusternode/replication/failover"
)

// replicaHandlers are the handlers of whom the node follows.
func (s *Server) replicaHandlers(all map[string]core.Handler) {
	maps.Copy(all, map[string]core.Handler{
		"replicaof": s.handleReplicaOf,
		"slaveof":   s.handleReplicaOf,
		"failover":  s.handleFailover,
	})
}

// handleReplicaOf is REPLICAOF host port | NO ONE. The world is stopped.
func (s *Server) handleReplicaOf(x *core.Ctx) {
	switch {
	case s.env.Cluster != nil:
		x.W.Error("ERR REPLICAOF not allowed in cluster mode.")
		return
	case s.repl.failover.State() != failover.None:
		x.W.Error("ERR REPLICAOF not allowed while failing over.")
		return
	}
	c := connOf(x)
	host, port, none, problem := servercmd.ParsePrimary(x.Args)
	if none {
		s.repl.lost.AcceptLoss()
		s.judgeLostWrites()
		if s.followNobodyLocked() {
			s.log.Notice("MASTER MODE enabled (user request from '%s')", c.view(s).String())
		}
		x.W.OK()
		return
	}
	if c.Has(core.ClientReplica) {
		problem = "ERR Command is not valid when client is a replica."
	}
	if problem != "" {
		x.W.Error(problem)
		return
	}
	if h, p, ok := s.repl.link.Primary(); ok && p == port && strings.EqualFold(h, host) {
		if s.repl.link.GiveUpLostWrites() {
			x.W.OK()
			return
		}
		s.log.Notice("REPLICAOF would result into synchronization with the master we are already connected with. No operation performed.")
		x.W.SimpleString("OK Already connected to specified master")
		return
	}
	s.followLocked(host, port)
	s.log.Notice("REPLICAOF %s:%d enabled (user request from '%s')", host, port, c.view(s).String())
	x.W.OK()
}

// promote makes the node a primary for a caller that has stopped the world. why
// is for the log.
func (s *Server) promote(why string) {
	if s.followNobodyLocked() {
		s.log.Notice("MASTER MODE enabled (%s)", why)
	}
}

// handleFailover is FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT ms]. The
// world is stopped.
func (s *Server) handleFailover(x *core.Ctx) {
	if s.env.Cluster != nil {
		x.W.Error("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
		return
	}
	call, problem := servercmd.ParseFailover(x.Args)
	if call.Abort {
		if s.repl.failover.State() == failover.None {
			x.W.Error("ERR No failover in progress.")
			return
		}
		s.repl.failover.Abort("Failover manually aborted")
		x.W.OK()
		return
	}
	if problem == "" {
		problem = s.repl.failover.Refusal(&call)
	}
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.repl.failover.Begin(&call)
	x.W.OK()
}
