package server

import (
	"runtime/debug"

	"clusternode/command"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// memorySection is INFO memory.
var memorySection = section{Title: "Memory", Items: []item{metrics.From((*reading).memory, meminfo.Metrics...)}}

func (r *reading) memory() *meminfo.Usage {
	if r.mem == nil {
		process := osproc.RecentMemory()
		m := &r.room.mem
		*m = meminfo.Usage{MemoryStats: r.s.ks.Memory(), Clients: r.s.clientMemory(), RSS: process.Resident, System: process.System}
		if w := r.w; w != nil && w.l != nil && !w.inGate { // an offloaded command's arguments count, too
			m.Clients += int64(lengthOf(w.cx.Args))
		}
		m.ReplBuffers = r.s.repl.primary.BufferBytes()
		m.Backlog = r.s.repl.primary.BacklogBytes()
		if m.Backlog > 0 && len(r.s.repl.primary.Replicas()) == 0 {
			m.Backlog = m.ReplBuffers // it consists of whole blocks, so it can exceed repl-backlog-size
		}
		m.Replicas = m.ReplBuffers - m.Backlog
		m.Total = m.Used() + m.Clients + r.s.notesMemory()
		r.s.counters.peak.Raise(m.Total)
		m.Peak = r.s.counters.peak.Load()
		m.GoObjects, m.GoMapped = process.GoObjects, process.GoMapped
		m.Startup = r.s.start.memory
		m.NotCounted = r.s.uncountedMemory()
		m.ClusterLinks = int64(r.s.busStats().LinkBytes)
		m.AOFBuffer = r.s.aof.Lag()
		m.FunctionVM = r.s.scripting.functions.VMMemory()
		m.FunctionCode = r.s.scripting.functions.Load().CodeBytes()
		m.ScriptTotal = r.s.scriptMemory()
		m.Limit, m.Policy = r.s.cfg.Int("maxmemory"), r.s.cfg.String("maxmemory-policy")
		m.Connections, m.Scripts, m.House = r.s.counters.clients.Load(), r.s.scripting.cache.Stats(), r.housekeeping()
		libraries, functions := r.s.scripting.functions.Counts()
		m.Libraries, m.Functions = int64(libraries), int64(functions)
		r.mem = m
	}
	return r.mem
}

// readingOf is a look at the server for a command that waits.
func (s *Server) readingOf(x *command.Ctx) *reading {
	r := spareReadings.Get().(*reading)
	r.s, r.w, r.self, r.now = s, workerOf(x), connOf(x), x.Now
	return r
}

func (s *Server) handleMemoryStats(x *command.Ctx) { s.readingOf(x).memory().WriteStats(x.W, s.ks) }

func (s *Server) handleMemoryDoctor(x *command.Ctx) {
	x.W.Verbatim("txt", s.readingOf(x).memory().Doctor())
}

func (s *Server) handleMemoryMallocStats(x *command.Ctx) {
	x.W.Verbatim("txt", meminfo.MallocStats(s.ks))
}

// handleMemoryPurge moves keys out of sparse pages and gives all spare memory,
// of the arena and of the Go heap, back to the system. Inside EXEC the world is
// stopped and nothing can be moved.
func (s *Server) handleMemoryPurge(x *command.Ctx) {
	if !workerOf(x).inGate {
		s.ks.Evacuate()
	}
	s.ks.GiveBack()
	debug.FreeOSMemory()
	osproc.SampleMemory()
	x.W.OK()
}
