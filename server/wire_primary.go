package server

import (
	"net"

	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/pausing"
	"clusternode/replication/failover"
	"clusternode/replication/primary"
)

// bindPrimary creates the part of the node that serves replicas.
func (s *Server) bindPrimary() {
	s.repl.primary = primary.New(primary.Options{
		Keyspace: s.ks, Config: s.cfg, Log: s.log, FS: s.fs, Repl: &s.repl.State, Snapshots: s.snaps, Host: primaryHost{s},
		BarrierAwaited: &s.barrier.awaited, Tasks: &s.tasks, Stopping: s.life.stopping, Started: s.start.time,
		AOF: aofStatus{&s.denials},
	})
	s.apply(func() error { s.repl.primary.CountGoodReplicas(); return nil }, "min-replicas-to-write", "min-replicas-max-lag")
}

// primaryHost implements primary.Host.
type primaryHost struct{ s *Server }

func (h primaryHost) Started() bool        { return h.s.life.started.Load() }
func (h primaryHost) CronPaused() bool     { return h.s.life.cronPaused.Load() }
func (h primaryHost) RefuseWrites(on bool) { h.s.deny(denyReplicas, on) }
func (h primaryHost) RefusesWrites() bool  { return denial(h.s.denials.Load())&denyReplicas != 0 }
func (h primaryHost) AOFEnabled() bool     { return h.s.aof.Current() != nil }
func (h primaryHost) AOFSynced() int64     { return h.s.aof.Synced() }
func (h primaryHost) BarrierAdvanced()     { h.s.barrier.advanced() }

func (h primaryHost) InKeyspace(f func()) {
	h.s.pool.use(func(*worker) { f() })
}

func (h primaryHost) Draining() bool {
	return h.s.life.leaving.underWay() || h.s.pause.Wanted(pausing.ForFailover)
}

func (h primaryHost) IDChanged(id string, offset int64) {
	h.s.aof.Rename(id, offset)
	h.s.bus.historyBegins()
}

func (h primaryHost) EndWait(w *primary.AckWait) {
	b := w.Owner.(*blocking)
	h.s.endWait(b, h.s.ackReply(b))
}

// replicaPeer implements primary.Peer.
type replicaPeer struct{ k *stream }

func (p replicaPeer) Conn() net.Conn           { return p.k.nc }
func (p replicaPeer) Changed() <-chan struct{} { return p.k.bell }
func (p replicaPeer) OutputLimit() (hard, soft, softFor int64) {
	return p.k.s.lim.output(outlimit.Replica)
}

// Gone is also true for a replica to which a reply was made: it could not tell that from the stream.
func (p replicaPeer) Gone() bool {
	k := p.k
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed || k.closing || k.ended {
		return true
	}
	if k.out.Len() == 0 {
		return false
	}
	name := "<unknown>"
	if k.lastCmd != nil {
		name = k.lastCmd.FullName()
	}
	k.s.log.Warning("Replica generated a reply to command '%s', disconnecting it: %s", name, k.view(k.s).String())
	return true
}

func (p replicaPeer) OutputLimitExceeded() {
	k := p.k
	k.s.counters.OutputDisconnects.Add(1)
	k.mu.Lock()
	line := k.view(k.s).String()
	k.mu.Unlock()
	k.s.log.Warning("Client %s closed for overcoming of output buffer limits.", line)
}

// endReplica is for a connection whose writer ends.
func (k *stream) endReplica() {
	k.mu.Lock()
	r := k.replica
	k.mu.Unlock()
	if r != nil {
		r.End()
	}
}

// failoverTargets are the replicas that may take over.
func (s *Server) failoverTargets() (out []failover.Target) {
	for _, r := range s.repl.primary.Replicas() {
		st := r.Status()
		lacksIndexes := st.Indexes.Behind(s.search.Indexer.State())
		out = append(out, failover.Target{Host: st.IP, Port: st.Port, Online: st.Online, Acked: st.Acked, LacksIndexes: lacksIndexes})
	}
	return out
}

// aofStatus tells the primary whether the AOF can be written.
type aofStatus struct{ denials interface{ Load() uint32 } }

func (a aofStatus) AOFFailing() bool { return denial(a.denials.Load())&denyAppend != 0 }
