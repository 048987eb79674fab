package primary

import (
	"time"

	"clusternode/internal/sys/osproc"
)

// startCronLocked starts the replicas' cron if it does not run. The caller holds
// the replicas' mutex.
func (p *Primary) startCronLocked() {
	if t := &p.replicas; !t.working {
		t.working = true
		p.tasks.Go(p.replicasCron)
	}
}

// watchBacklog lets the time after which an unused backlog is given up begin.
func (p *Primary) watchBacklog() {
	t := &p.replicas
	t.mu.Lock()
	defer t.mu.Unlock()
	t.leftAt = p.sinceStart()
	if p.host.Started() {
		p.startCronLocked()
	}
}

// replicasCron looks after replicas and backlog each second, as long as there are
// any.
func (p *Primary) replicasCron() {
	every := time.NewTimer(time.Second)
	defer every.Stop()
	for second := int64(1); ; second++ {
		select {
		case <-every.C:
			every.Reset(osproc.Aligned(time.Second))
		case <-p.stopping:
			return
		}
		if p.host.CronPaused() {
			continue
		}
		all := p.replicas.all()
		if len(all) == 0 {
			p.dropOldBacklog()
			if p.cronEnds() {
				return
			}
			continue
		}
		// A replica joins an in-sync set only at an offset above 0.
		if second%p.pingPeriod.Load() == 0 || p.repl.Commits.Synchronous() && p.repl.Stream.Offset() == 0 {
			p.host.InKeyspace(p.pingReplicas)
		}
		for _, r := range all {
			p.checkReplica(r)
		}
		p.CountGoodReplicas()
		p.startSyncs()
	}
}

// cronEnds reports whether there is nothing left to look after.
func (p *Primary) cronEnds() bool {
	t := &p.replicas
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.list) > 0 || p.repl.Stream.Backlog().On && !p.repl.Replica.Load() {
		return false
	}
	t.working = false
	return true
}

// pingReplicas shows the replicas that their primary is there; to those of a
// replica it passes on its primary's pings. While a failover, or the end of the
// node, waits for replicas to have everything, nothing may be added.
// The caller holds the gate or keeps it out, so that the role stays.
func (p *Primary) pingReplicas() {
	if p.repl.Replica.Load() || p.host.Draining() {
		return
	}
	p.repl.Stream.Append(-1, -1, ping)
	p.repl.Stream.Wake()
}

// checkReplica lets a replica go that has not acknowledged anything for too long.
func (p *Primary) checkReplica(r *Replica) {
	if !r.is(replicaOnline) || r.old {
		return
	}
	if p.sinceStart()-r.ackedAt.Load() > p.timeout.Load()*int64(time.Second) {
		p.log.Warning("Disconnecting timedout replica (streaming sync): %s", r.name)
		r.hangUp()
	}
}

// dropOldBacklog gives the backlog up when no replica has come back for
// repl-backlog-ttl. What the data is then is a history that nobody can have.
func (p *Primary) dropOldBacklog() {
	t, ttl := &p.replicas, p.backlogTTL.Load()
	t.mu.Lock()
	since := p.sinceStart() - t.leftAt
	t.mu.Unlock()
	// Without a backlog, writes would not advance the offset that synchronous replication waits for. A new ID would
	// cost the archive a base snapshot.
	needed := p.repl.Commits.Synchronous() || p.cfg.String("archive-url") != ""
	if ttl == 0 || needed || since <= ttl*int64(time.Second) {
		return
	}
	p.ks.Gate(func() {
		if p.ReplicaCount() > 0 || p.repl.Replica.Load() || !p.repl.Stream.Backlog().On {
			return
		}
		p.NewID()
		p.repl.Stream.End()
		p.log.Notice("Replication backlog freed after %d seconds without connected replicas.", ttl)
	})
}
