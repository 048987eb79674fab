package server

import (
	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/activity"
	"clusternode/internal/script"
	"clusternode/internal/sharedstate/sharing"
)

// ifReplicasUpgraded refuses a library change during a rolling upgrade. An old replica would
// drop the command, and with it all other writes of the same transaction.
func (s *Server) ifReplicasUpgraded(change core.Handler) core.Handler {
	return func(x *core.Ctx) {
		if s.bus != nil && !x.C.Has(core.ClientPrimary) {
			if id := s.bus.node.View().ReplicaWithout(cluster.CapFunctions); id != "" {
				x.W.Error("ERR Replica " + id + " runs a version without functions. Upgrade or remove it first.")
				return
			}
		}
		change(x)
	}
}

// dropLibraries deletes the libraries that a replica had at CLUSTER RESET, but none that a
// client or a new primary has loaded since. The caller holds the gate.
func (s *Server) dropLibraries(old *script.Registry) {
	if s.repl.Replica.Load() {
		return
	}
	var e core.Effects
	s.scripting.functions.Drop(old, &e)
	if e.Any() && s.repl.feedsReplicas() {
		s.appendAlone(&e)
	}
}

// functionsHost implements sharing.FunctionsHost.
type functionsHost struct{ s *Server }

func (h functionsHost) Go(f func())       { h.s.tasks.Go(func() { activity.Command(f) }) }
func (h functionsHost) Wrote(x *core.Ctx) { connOf(x).wrote = h.s.repl.Stream.Offset() }

func (h functionsHost) Hold() sharing.Hold {
	switch s := h.s; {
	case sharingHost(h).Loading() || s.recovering():
		return sharing.HoldLoading
	case s.repl.Replica.Load():
		return sharing.HoldRole
	case s.pause.Until.Load() != 0:
		return sharing.HoldPause
	case s.bus.node.Leased() <= 0 || s.repl.Commits.Rule().Unconfirmed: // it may have a successor
		return sharing.HoldVoters
	}
	return sharing.Free
}

func (h functionsHost) Gate(f func(*core.Effects)) {
	h.s.pool.use(func(w *worker) {
		w.x.Exclusive(func() {
			var e core.Effects
			if f(&e); e.Any() {
				if w.meter.keys.Dirty++; h.s.repl.feedsReplicas() { // save rules count it
					h.s.appendAlone(&e)
				}
			}
		})
	})
}

// cacheStoredScript caches a script from a "lua" field, which RDB files had before Redis 7.
func (s *Server) cacheStoredScript(body []byte) {
	if _, err := s.scripting.cache.Load(body, true); err != nil {
		s.log.Warning("Skipping a cached script of the RDB: %v", err)
	}
}

// scriptMemory is the size of the cached scripts and of the libraries' code. As in Redis, it
// counts toward used_memory, and the Lua states do not.
func (s *Server) scriptMemory() int64 {
	return s.scripting.cache.Stats().Bytes + s.scripting.functions.Load().CodeBytes()
}
