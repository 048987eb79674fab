package server

import (
	"cmp"
	"net"
	"strings"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/lostwrites"
	"clusternode/replication"
)

// Outside a cluster, package lostwrites decides when restart recovery (recovery.go) ends.

func (s *Server) bindLostWrites() {
	s.repl.lost = lostwrites.New(lostwrites.Options{
		Config: s.cfg, Log: s.log, FS: s.fs, Host: lostWritesHost{s}, Now: time.Now,
	})
}

// lostWritesHost implements lostwrites.Host.
type lostWritesHost struct{ s *Server }

func (h lostWritesHost) Changes() int64 { return h.s.changesNow() }
func (h lostWritesHost) Changed()       { h.s.ks.Gate(h.s.judgeLostWrites) }

// SavePosition may fail while the AOF has no base, which will have the ID.
func (h lostWritesHost) SavePosition() { h.s.aof.SavePosition() }

func (h lostWritesHost) Replicas() (addrs []string) {
	for _, r := range h.s.repl.primary.Replicas() {
		addrs = append(addrs, r.Name())
	}
	return addrs
}

// openLostWrites begins restart recovery if the last process has crashed while it had replicas.
func (s *Server) openLostWrites() {
	s.repl.lost.Open(int(cmp.Or(s.cfg.Int("port"), s.cfg.Int("tls-port"))), s.repl.Replica.Load())
	s.judgeLostWrites()
}

// compareLoaded continues restart recovery when the files are loaded.
func (s *Server) compareLoaded() {
	if s.bus != nil {
		return
	}
	if s.recovering() { // so the data and the stream do not change
		files := lostwrites.Files{AOF: s.aof.loaded, Edited: s.repl.link.Edited()}
		if id := s.repl.Identity(); id.ID2 != replication.NoID {
			files.ReplID, files.Offset = id.ID2, id.Second-1
		}
		var changes int64
		s.ks.Gate(func() { changes = s.changesUnderGate() })
		s.repl.lost.Loaded(files, changes)
		s.ks.Gate(s.judgeLostWrites)
	}
	s.tasks.Go(func() { s.repl.lost.Run(s.life.stopping) })
}

// judgeLostWrites applies the state of recovery. The caller holds the gate, or the node has not started.
func (s *Server) judgeLostWrites() {
	state := s.repl.lost.Status().State
	s.deny(denyLostWrites, state == lostwrites.Lost)
	if recovers := state != lostwrites.Serving; recovers != (denial(s.denials.Load())&denyRecovering != 0) {
		s.freeze(denyRecovering, recovers)
	}
}

// reportPSYNC tells recovery what the sender of PSYNC has, and reports whether it is ahead. The caller holds the gate.
func (s *Server) reportPSYNC(c *conn, args [][]byte) (ahead bool) {
	about := c.extra().replconf
	want, _, problem := replication.ParsePSYNC(args)
	if s.bus != nil || about == nil || !about.Standalone() || problem != "" {
		return false
	}
	host, _, _ := net.SplitHostPort(c.addr)
	r := lostwrites.Replica{Host: cmp.Or(about.IP, host), Port: about.Port, ReplID: want.ID, Offset: want.Offset - 1}
	if about.LastWrite != nil {
		r.Offset = min(r.Offset, *about.LastWrite)
	}
	defer s.judgeLostWrites()
	return s.repl.lost.Report(r, about.Directed, s.changesUnderGate())
}

// hasWritesOf reports whether the node has every acknowledged write of a replica that may need a full
// resynchronization. That replica then retains nothing. The caller holds the gate.
func (s *Server) hasWritesOf(about *replication.Replconf, want replication.Request) bool {
	if s.bus != nil || about == nil || about.LastWrite == nil || s.repl.Replaced.Load() {
		return false
	}
	id := s.repl.Identity()
	return want.ID == id.ID2 && *about.LastWrite < id.Second || s.repl.lost.HasAllOf(want.ID)
}

// recordReplica is called under the gate when a replica has been accepted.
func (s *Server) recordReplica(c *conn) {
	about := c.extra().replconf
	if s.bus != nil || s.repl.Replica.Load() || about == nil || !about.Standalone() {
		return
	}
	savedAt := int64(-1)
	// A load of the AOF counts as a save, and a full resynchronization as no change.
	if s.snaps.Saved() && !s.aof.loaded && s.repl.link.FullSyncs() == 0 {
		savedAt = s.repl.Stream.Offset()
	}
	s.repl.lost.Attach(c.replica.Name(), s.repl.Identity(), savedAt)
}

// resignAsPrimary ends recovery when the node becomes a replica. The caller holds the gate.
func (s *Server) resignAsPrimary() {
	if s.bus != nil {
		return
	}
	// The new primary knows the ID of the files, and may have the lost writes in its backlog.
	if id := s.persistedReplicationID(); id != s.replicationID() {
		s.setIdentity(replication.NewIdentity(id))
	}
	s.repl.lost.Resign()
	s.judgeLostWrites()
}

// lostWritesError is the reply to a write. READONLY makes the clients of sentinels ask for the primary again.
func (s *Server) lostWritesError() string {
	ahead := s.repl.lost.Status().Ahead
	return "READONLY " + errtext.LostWrites + ", and replica " + ahead.Addr() + " has them. " + errtext.DecideLostWrites
}

// yieldsTo reports whether the client is a sentinel that should fail this node over. The sentinels of Redis do that
// only if PING fails. It succeeds for others, because a liveness probe would restart the node in vain.
func (s *Server) yieldsTo(c *conn) bool {
	return strings.HasPrefix(c.Name, "sentinel-") && s.repl.lost.Status().Yields
}
