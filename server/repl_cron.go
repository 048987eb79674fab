package server

import (
	"time"

	"clusternode/replication/failover"
)

// startCronLocked starts the replicas' cron if it does not run. The caller holds
// the replicas' mutex.
func (s *Server) startCronLocked() {
	if t := &s.repl.replicas; !t.working {
		t.working = true
		s.tasks.Go(s.replicasCron)
	}
}

// watchBacklog lets the time after which an unused backlog is given up begin.
func (s *Server) watchBacklog() {
	t := &s.repl.replicas
	t.mu.Lock()
	defer t.mu.Unlock()
	t.leftAt = s.sinceStart()
	if s.life.started.Load() {
		s.startCronLocked()
	}
}

// replicasCron looks after replicas and backlog each second, as long as there are
// any.
func (s *Server) replicasCron() {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for second := int64(1); ; second++ {
		select {
		case <-every.C:
		case <-s.life.stopping:
			return
		}
		if s.cronPaused.Load() {
			continue
		}
		all := s.repl.replicas.all()
		if len(all) == 0 {
			s.dropOldBacklog()
			if s.cronEnds() {
				return
			}
			continue
		}
		if second%s.repl.pingPeriod.Load() == 0 {
			s.pingReplicas()
		}
		for _, r := range all {
			s.checkReplica(r)
		}
		s.countGoodReplicas()
		s.startSyncs()
	}
}

// cronEnds reports whether there is nothing left to look after.
func (s *Server) cronEnds() bool {
	t := &s.repl.replicas
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.list) > 0 || s.repl.Stream.Backlog().On && !s.repl.Replica.Load() {
		return false
	}
	t.working = false
	return true
}

// pingReplicas shows the replicas that their primary is there; to those of a
// replica it passes on its primary's pings. While a failover, or the end of the
// node, waits for replicas to have everything, nothing may be added.
func (s *Server) pingReplicas() {
	w := s.pool.get() // while somebody is in the keyspace the role stays
	defer s.pool.put(w)
	if s.repl.Replica.Load() || s.failover.State() != failover.None || s.leaving.underWay() || s.pause.wanted(pauseFailover) {
		return
	}
	s.repl.Stream.Append(-1, -1, ping)
	s.repl.Stream.Wake()
}

// checkReplica lets a replica go that has not acknowledged anything for too long.
func (s *Server) checkReplica(r *replica) {
	if !r.is(replicaOnline) || r.old {
		return
	}
	if s.sinceStart()-r.ackedAt.Load() > s.repl.timeout.Load()*int64(time.Second) {
		s.log.Warning("Disconnecting timedout replica (streaming sync): %s", r.name)
		r.hangUp()
	}
}

// dropOldBacklog gives the backlog up when no replica has come back for
// repl-backlog-ttl. What the data is then is a history that nobody can have.
func (s *Server) dropOldBacklog() {
	t, ttl := &s.repl.replicas, s.repl.backlogTTL.Load()
	t.mu.Lock()
	since := s.sinceStart() - t.leftAt
	t.mu.Unlock()
	if ttl == 0 || since <= ttl*int64(time.Second) {
		return
	}
	s.ks.Gate(func() {
		if s.replicaCount() > 0 || s.repl.Replica.Load() || !s.repl.Stream.Backlog().On {
			return
		}
		s.newReplicationID()
		s.repl.Stream.End()
		s.log.Notice("Replication backlog freed after %d seconds without connected replicas.", ttl)
	})
}
