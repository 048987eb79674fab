package server

import (
	"runtime/debug"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
)

// memoryUsage measures the node's memory for a command that w runs, or for a scrape if w is nil.
func (s *Server) memoryUsage(w *worker, housekeeping *keyspace.HouseStats) meminfo.Usage {
	process := osproc.RecentMemory()
	m := meminfo.Usage{MemoryStats: s.ks.Memory(), Clients: s.clientMemory(), House: housekeeping}
	m.Compression = s.ks.Compression().Stats()
	m.RSS, m.System = process.Resident, process.System
	if w.onRunningLoop() { // an offloaded command's arguments count, too
		m.Clients += int64(lengthOf(w.cx.Args))
	}
	m.ReplBuffers = s.repl.primary.BufferBytes()
	m.Backlog = s.repl.primary.BacklogBytes()
	if m.Backlog > 0 && len(s.repl.primary.Replicas()) == 0 {
		m.Backlog = m.ReplBuffers // it consists of whole blocks, so it can exceed repl-backlog-size
	}
	m.Replicas = m.ReplBuffers - m.Backlog
	m.Total = m.Used() + m.Clients + s.notesMemory()
	s.counters.PeakMemory.Raise(m.Total)
	m.Peak = s.counters.PeakMemory.Load()
	m.GoObjects, m.GoMapped = process.GoObjects, process.GoMapped
	m.Startup = s.start.memory
	m.NotCounted = s.uncountedMemory()
	m.ClusterLinks = int64(s.busStats().LinkBytes)
	m.AOFBuffer = s.aof.Lag()
	m.FunctionVM = s.scripting.functions.VMMemory()
	m.FunctionCode = s.scripting.functions.Load().CodeBytes()
	m.ScriptTotal = s.scriptMemory()
	m.Limit, m.Policy = s.cfg.Int("maxmemory"), s.cfg.String("maxmemory-policy")
	m.Connections = s.counters.Clients.Load()
	m.Scripts = s.scripting.cache.Stats()
	libraries, functions := s.scripting.functions.Counts()
	m.Libraries, m.Functions = int64(libraries), int64(functions)
	return m
}

// memoryUsageFor is memoryUsage for a MEMORY subcommand.
func (s *Server) memoryUsageFor(x *core.Ctx) *meminfo.Usage {
	housekeeping := s.counters.Housekeeping(s.ks)
	return new(s.memoryUsage(workerOf(x), &housekeeping))
}

func (s *Server) handleMemoryStats(x *core.Ctx) { s.memoryUsageFor(x).WriteStats(x.W, s.ks) }

func (s *Server) handleMemoryDoctor(x *core.Ctx) {
	x.W.Verbatim("txt", s.memoryUsageFor(x).Doctor())
}

func (s *Server) handleMemoryMallocStats(x *core.Ctx) {
	x.W.Verbatim("txt", meminfo.MallocStats(s.ks))
}

// handleMemoryPurge moves keys out of sparse pages and gives all spare memory,
// of the arena and of the Go heap, back to the system. Inside EXEC the world is
// stopped and nothing can be moved.
func (s *Server) handleMemoryPurge(x *core.Ctx) {
	if !workerOf(x).inGate {
		s.ks.Evacuate()
	}
	s.ks.GiveBack()
	debug.FreeOSMemory()
	osproc.SampleMemory()
	x.W.OK()
}
