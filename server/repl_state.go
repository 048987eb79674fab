package server

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/config"
	"clusternode/replication/replstate"
)

// replicationState is the node's place in replication: whom it follows, who
// follows it, and the stream that both share.
type replicationState struct {
	replstate.State
	Timeout replstate.Timeout

	replicas replicas  // those who follow this node
	queue    syncQueue // those of them that wait for a snapshot
	acks     ackBook

	askMu   sync.Mutex
	askedAt int64 // guarded by askMu: offset behind the last GETACK

	// Counters of INFO stats.
	syncFull, syncPartialOK, syncPartialErr, netOut atomic.Int64

	spooled atomic.Int64 // bytes of snapshots that replicas have still to get

	replicaSettings
}

// replicaSettings are the directives about replicas.
type replicaSettings struct {
	timeout      config.Var // repl-timeout, s
	pingPeriod   config.Var // repl-ping-replica-period, s
	backlogSize  config.Var // repl-backlog-size, bytes
	backlogTTL   config.Var // repl-backlog-ttl, s
	diskless     config.Var // repl-diskless-sync
	syncDelay    config.Var // repl-diskless-sync-delay, s
	syncReplicas config.Var // repl-diskless-sync-max-replicas
	noDelayOff   config.Var // repl-disable-tcp-nodelay
	minReplicas  config.Var // min-replicas-to-write
	maxLag       config.Var // min-replicas-max-lag, s
}

// initReplication makes the node a primary with a history of its own.
func (s *Server) initReplication(c *config.Config) {
	r := &s.repl
	r.Init()
	r.Timeout = replstate.NewTimeout(c)
	r.acks = newAckBook()
	r.replicaSettings = replicaSettings{
		timeout: c.Var("repl-timeout"), pingPeriod: c.Var("repl-ping-replica-period"),
		backlogSize: c.Var("repl-backlog-size"), backlogTTL: c.Var("repl-backlog-ttl"),
		diskless: c.Var("repl-diskless-sync"), syncDelay: c.Var("repl-diskless-sync-delay"), syncReplicas: c.Var("repl-diskless-sync-max-replicas"),
		noDelayOff:  c.Var("repl-disable-tcp-nodelay"),
		minReplicas: c.Var("min-replicas-to-write"), maxLag: c.Var("min-replicas-max-lag"),
	}
	s.apply(func() error { r.Stream.SetSize(c.Int("repl-backlog-size")); return nil }, "repl-backlog-size")
	s.apply(func() error { s.countGoodReplicas(); return nil }, "min-replicas-to-write", "min-replicas-max-lag")
}

// primaryHandlers are the commands of replicas, and those about them.
func (s *Server) primaryHandlers() map[string]command.Handler {
	return map[string]command.Handler{
		"psync": s.handleSync, "sync": s.handleSync, "replconf": s.handleReplconf,
		"role": s.handleRole, "wait": s.handleWait, "waitaof": s.handleWaitAOF,
	}
}

// resetStat is CONFIG RESETSTAT.
func (r *replicationState) resetStat() {
	for _, n := range []*atomic.Int64{&r.syncFull, &r.syncPartialOK, &r.syncPartialErr, &r.netOut} {
		n.Store(0)
	}
}

// kept is the memory of the stream, the backlog and what replicas have still to
// get, and of snapshots that are sent.
func (r *replicationState) kept() int64 { return r.Stream.Bytes() + r.spooled.Load() }

// backlogBytes is the part of it that is the backlog's.
func (r *replicationState) backlogBytes() int64 {
	if !r.Stream.Backlog().On {
		return 0
	}
	return min(r.Stream.Bytes(), r.backlogSize.Load())
}

// sinceStart is the monotonic time, ns since s.start.
func (s *Server) sinceStart() int64 { return int64(time.Since(s.start)) }
