package server

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
)

// In a cluster the slot table says whom a node follows: CLUSTER REPLICATE, RESET
// and failovers change the table, and a goroutine makes replication follow it. The
// driver of the bus, which publishes the table, waits for nothing.

// followTopology makes replication follow the cluster's topology until the node
// ends, from when its data is there.
func (s *Server) followTopology() {
	select {
	case <-s.life.loaded:
	case <-s.life.stopping:
		return
	}
	second := time.NewTimer(time.Second)
	defer second.Stop()
	owned := s.shardSlots()
	for {
		if now := time.Now(); s.bus.node.Leased() > 0 && !s.busReplica() {
			s.repl.link.NoteServing(now)
		}
		select {
		case <-second.C:
			second.Reset(osproc.Aligned(time.Second))
			s.bus.ReviewPasswords() // CONFIG SET and several ACL commands can change them
		case <-s.bus.topology:
			s.noteGainedSlots(owned)
			if !s.busReplica() { // the role is read again after this wait
				s.repl.link.AwaitApplied(nil)
			}
			if v := s.bus.node.View(); v.IsReplica() {
				if !s.repl.Replica.Load() && s.table.Load() != v.Table {
					continue // paused writes need the table that redirects them, and it brings another wake-up
				}
				_, _, follows := s.repl.link.Primary()
				if host, port := s.bus.PrimaryAddress(follows); port != 0 {
					s.follow(host, port, "cluster topology change")
					s.bus.HistoryBegins() // a demoted primary may be asked to take over again at once
				}
				s.pause.Release(pausing.ForFailover) // it was for the one that is primary now
			} else if s.repl.Replica.Load() {
				// An exiting node keeps its replication ID, and restarts as the primary. The AOF would get the new
				// ID, but nodes.conf might not learn which one that continues.
				s.followNobody("promoted to primary in the cluster", s.life.leaving.exiting)
			}
		case <-s.life.stopping:
			return
		}
	}
}

// topologyChanged wakes followTopology.
func (b *bus) topologyChanged() {
	select {
	case b.topology <- struct{}{}:
	default: // it will see this change as well
	}
}

// clearedPiece is how many bytes of deletions enter the stream at once.
const clearedPiece = 32 << 10

// propagateCleared deletes the keys of a partition on the replicas: its slot
// belongs to another node now. The slot is locked.
func (s *Server) propagateCleared(db int, p *keyspace.Part) {
	if s.repl.Replica.Load() || !s.repl.Stream.Active() {
		return
	}
	var e core.Effects
	args, size := [][]byte{delWord}, 0
	flush := func() {
		e.Add(db, args...)
		s.appendAlone(&e)
		args, size = args[:1], 0
	}
	p.Each(func(o keyspace.Entry) bool {
		args = append(args, o.Key())
		if size += len(o.Key()); size >= clearedPiece {
			flush()
		}
		return true
	})
	if len(args) > 1 {
		flush()
	}
}
