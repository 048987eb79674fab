package server

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/replication"
)

// Restart recovery is the time in which a restarted primary finds out whether a replica has
// newer data (cluster/restart.go, and outside a cluster wire_lostwrites.go). They compare
// replication IDs and offsets, and a single byte under the ID of this start would make the
// primary look newer. So until recovery ends it expires, evicts and deletes nothing, and the
// files that it writes keep the ID that it loaded.

// recoveryPoll is how often a goroutine that waits for the end of recovery checks for it.
const recoveryPoll = 10 * time.Millisecond

// beginRecovery freezes the data if the node has to recover. It runs before anything is loaded.
func (s *Server) beginRecovery() {
	if s.bus == nil {
		s.openLostWrites()
		return
	}
	if !s.bus.node.Returning() {
		return
	}
	s.freeze(denyRecovering, true)
	s.tasks.Go(func() {
		if s.awaitRecovery() {
			s.ks.Gate(func() { s.freeze(denyRecovering, false) })
		}
	})
}

// freeze switches a denial on or off under which keys do not expire, and keeps the freeze of a client pause.
func (s *Server) freeze(d denial, on bool) {
	s.pause.Locked(func(paused bool) {
		s.deny(d, on)
		s.holdExpiry(paused)
	})
}

// recovering reports whether restart recovery is in progress. If a replica takes over, it
// lasts until this node has switched its replication role too.
func (s *Server) recovering() bool {
	if denial(s.denials.Load())&denyRecovering == 0 {
		return false
	}
	return (s.bus == nil || s.bus.node.Returning() || s.busReplica()) && !s.repl.Replica.Load()
}

// awaitRecovery waits until the data is loaded and may change. It reports false if the node stops first.
func (s *Server) awaitRecovery() bool {
	select {
	case <-s.life.loaded:
	case <-s.life.stopping:
		return false
	}
	for s.recovering() {
		select {
		case <-time.After(recoveryPoll):
		case <-s.life.stopping:
			return false
		}
	}
	return true
}

// isLoaded reports whether the load at startup has finished.
func (l *life) isLoaded() bool {
	select {
	case <-l.loaded:
		return true
	default:
		return false
	}
}

// disturbsRecovery reports whether a command may add to the replication stream, as PFCOUNT does
// under cluster-allow-reads-when-down. Pub/sub messages travel over the bus instead, and a
// flush in a cluster is meant to empty the replicas too, unless it is only about one tenant.
func (s *Server) disturbsRecovery(spec *core.Spec, inTenant bool) bool {
	empties := s.bus != nil && !inTenant && (spec.Name == "flushall" || spec.Name == "flushdb")
	return spec.Is(core.Write|core.MayReplicate) && !spec.Is(core.PubSub) && !empties
}

// lastWrittenID is the replication ID under which the byte at offset was written.
func lastWrittenID(id replication.Identity, offset int64) string {
	if id.Second == offset+1 {
		return id.ID2
	}
	return id.ID
}

// persistedReplicationID is the replication ID for a file that ends at the current offset.
func (s *Server) persistedReplicationID() string {
	if s.recovering() {
		return lastWrittenID(s.repl.Identity(), s.repl.Stream.Offset())
	}
	return s.replicationID()
}
