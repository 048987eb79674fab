package server

import (
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/storage/archive"
	"clusternode/replication/failover"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
	"clusternode/replication/replstate"
)

// replicationState is the node's place in replication: its role, its IDs and its stream.
type replicationState struct {
	replstate.State
	Timeout replstate.Timeout

	primary      *primary.Primary
	ackSources   ackSources
	link         replica.Link
	failover     *failover.Failover
	archive      *archive.Service
	lost         *lostwrites.Guard
	roleWatchers []func(replica bool) // constant after Start
}

// initReplication makes the node a primary with a history of its own.
func (s *Server) initReplication(c *config.Config) {
	r := &s.repl
	r.Init()
	r.Clustered = c.Bool("cluster-enabled")
	r.Timeout = replstate.NewTimeout(c)
	s.apply(func() error { r.Stream.SetSize(c.Int("repl-backlog-size")); return nil }, "repl-backlog-size")
}

// primaryHandlers are the commands of replicas, and those about them.
func (s *Server) primaryHandlers() map[string]core.Handler {
	return map[string]core.Handler{
		"psync": s.handleSync, "sync": s.handleSync, "replconf": s.handleReplconf,
		"role": s.handleRole, "wait": s.handleWait, "waitaof": s.handleWaitAOF,
	}
}

// sinceStart is the monotonic time, ns since the start.
func (s *Server) sinceStart() int64 { return int64(time.Since(s.start.time)) }
