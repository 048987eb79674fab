package server

import (
	"errors"

	"clusternode/cluster"
	"clusternode/internal/autopilot"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/retained"
	"clusternode/slots"
)

// clusterUsage runs on the driver's goroutine, and takes no lock that a command may hold for long.
func (s *Server) clusterUsage() cluster.Usage {
	u := cluster.Usage{Empty: s.life.isLoaded() && s.ks.Empty(), UsedMemory: s.overBy(0), MaxMemory: s.lim.maxMemory.Load()}
	u.Cache = u.MaxMemory > 0 && !s.env.Settings.ImportMode.Load() && s.ks.MostlyEvictable(s.memory.rules.Load().Policy) &&
		!s.ks.HasTenantKeys() // they have their own policies
	stats := s.ks.Compression().Stats()
	u.Compresses, u.CompressionSaving = s.memory.compression.onThroughout(), max(stats.Saved(), 0)
	return u
}

// pilotHost implements member.AutopilotHost.
type pilotHost struct{ s *Server }

func (h pilotHost) Active() bool {
	loading := denial(h.s.denials.Load())&denyLoading != 0
	return h.s.life.isLoaded() && !loading && !h.s.life.leaving.underWay()
}

func (h pilotHost) MeasureSlot(slot slots.Slot, by autopilot.Balance) (cost int64) {
	h.s.pool.use(func(w *worker) {
		w.locker.Lock(slot)
		defer w.locker.Unlock(slot)
		if by == autopilot.ByLoad {
			cost = h.s.env.SlotCPU(slot)
		} else {
			cost = h.s.env.SlotBytes(slot)
		}
	})
	return cost
}

func (h pilotHost) SetDataAside(dir string) error {
	s := h.s
	if v := discard.Decide(discard.Evidence{Path: discard.StartOver, Needed: !s.bus.node.View().Autopilot().Forgotten}); !v.Allows() {
		return errors.New(v.Reason)
	}
	// The node is about to get a replication ID that its shard does not know.
	end := retained.EndAt(s.repl.link.StreamPosition())
	s.followNobodyLocked()
	hasKeys := !s.ks.Empty() // the AOF of a drained node still has the writes to the slots that it gave away
	err := s.aof.MoveFiles(dir, func() error {
		if err := s.snaps.MoveFile(dir); err != nil {
			return err
		}
		s.ks.Install(s.ks.Stage())
		s.scripting.functions.Set(nil)
		s.tracking.InvalidateAll(nil)
		s.repl.primary.NewID() // with the old one, it could continue its successor's stream without the keys
		s.repl.primary.DisconnectReplicas("the node was removed from its cluster")
		s.aof.writeLog.Reset("the node was removed from its cluster while it imported slots")
		return nil
	})
	if err == nil && hasKeys {
		s.repl.link.Retained().AddForgotten(dir, end)
	}
	return err
}
