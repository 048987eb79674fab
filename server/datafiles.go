package server

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/retained"
	"clusternode/slots"
)

// The cluster state machine decides what loaded or inherited data is worth under the present topology. The invariant
// is in cluster/files.go.

// filledSlots are the slots that have keys. The result is exact while nothing writes.
func (s *Server) filledSlots() *slots.Set {
	filled := new(slots.Set)
	for slot := range slots.Slot(slots.Count) {
		if s.ks.SlotSize(slot) > 0 {
			filled.Add(slot)
		}
	}
	return filled
}

// discardForeignData empties the node if what it has loaded from file belongs to a shard that it has left, and reports
// whether it did. The caller holds the gate.
func (s *Server) discardForeignData(format retained.Format, file, replID string) (foreign bool) {
	if s.bus == nil || s.bus.CheckPinnedData(s.ks.LastUsedDB()) != nil { // then the slots of its keys mean nothing
		return false
	}
	filled := s.filledSlots()
	_ = s.bus.node.Do(func(m *cluster.Machine, _ time.Duration) error {
		foreign = !m.AcceptsFile(cluster.HistoryOf(replID), filled)
		return nil
	}) // fails when the node ends
	verdict := discard.Decide(discard.Evidence{Path: discard.IgnoredFile, Needed: !foreign, Empty: filled.Empty()})
	if verdict.Allows() {
		s.log.Warning("Starting without the data of %s: it was written when this node was in another shard", file)
		if verdict.Action == discard.Retain {
			const reason = "the node started without the data of its former shard"
			s.repl.link.Retained().Keep(retained.Data{Format: format, Reason: reason, EndInFiles: true})
		}
		s.ks.Install(s.ks.Stage())
		s.scripting.functions.Set(nil)
	}
	return verdict.Allows()
}

// servedElsewhere reports whether running nodes of other shards have all keys that the node has.
func (s *Server) servedElsewhere() bool {
	if s.bus == nil {
		return false
	}
	v := s.bus.node.View()
	for slot := range s.filledSlots().All() {
		owner := v.Table.Owner(slot)
		if !v.Redundant(slot) || owner == slots.NoNode || v.Failed(v.Table.Node(owner).ID) {
			return false
		}
	}
	return !v.RolledBack()
}

// reconcileLoaded deals with loaded keys of slots that the node does not own. The caller holds the gate.
func (s *Server) reconcileLoaded(replID string) (err error) {
	if s.bus == nil {
		return nil
	}
	filled := s.filledSlots()
	if err := s.bus.CheckWitness(filled); err != nil || s.bus.Joins() {
		return err
	}
	_ = s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
		err = m.ReconcileLoaded(now, cluster.HistoryOf(replID), filled)
		return nil
	}) // a node that cannot save nodes.conf starts all the same
	return err
}

// reconcileInherited does the same for a replica that was promoted. The caller holds the gate.
func (s *Server) reconcileInherited() {
	filled := s.filledSlots()
	s.tasks.Go(func() { // clients need not wait for nodes.conf
		_ = s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.SetData(s.clusterData())
			m.ReconcileInherited(now, filled)
			return nil
		}) // fails when the node ends
	})
}

// noteGainedSlots schedules a snapshot if the shard has received keys with its slots: the node that had them deletes
// them. known are the slots as of the last call.
func (s *Server) noteGainedSlots(known *slots.Set) {
	before := *known
	*known = *s.shardSlots()
	if s.aof.writeLog.HasImports() { // it has the keys, and requests one save after the last import
		return
	}
	for slot := range known.Without(&before) {
		if s.ks.SlotSize(slot) > 0 {
			s.snaps.MarkFileOutdated()
			return
		}
	}
}

func (s *Server) shardSlots() *slots.Set {
	set := new(slots.Set)
	for _, r := range s.bus.node.View().ShardSlots() {
		set.AddRange(r)
	}
	return set
}
