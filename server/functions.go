package server

import (
	"bytes"
	"slices"
	"time"

	"clusternode/command"
	"clusternode/internal/script"
)

// Function libraries are part of the dataset. Server.functions is replaced only under the
// gate, so a snapshot has exactly the libraries of its replication offset.

const (
	// functionLoadTimeout is how long the top-level code of a client's library may run, as in Redis.
	functionLoadTimeout = 500 * time.Millisecond
	// storedLoadTimeout is the limit for a library from a file or the primary. That was accepted
	// once and must not fail on a busy machine, but an endless loop must not hang the node.
	storedLoadTimeout = 30 * time.Second
)

// noFunctions is the empty registry.
var noFunctions = new(script.Registry)

// findFunction returns the function with the given name in any case, or nil.
func (s *Server) findFunction(name []byte) *script.Program { return s.functions.Load().Function(name) }

// functionCounts returns the numbers of libraries and functions.
func (s *Server) functionCounts() (libraries, functions int) { return s.functions.Load().Counts() }

// setLibraries replaces all libraries. The caller holds the gate.
func (s *Server) setLibraries(libraries []script.StoredLibrary) {
	s.functions.Store(noFunctions.With(libraries...))
}

// dropLibraries deletes the libraries that a replica had at CLUSTER RESET, but none that a
// client or a new primary has loaded since. The caller holds the gate.
func (s *Server) dropLibraries(old *script.Registry) {
	if s.repl.Replica.Load() {
		return
	}
	var kept []script.StoredLibrary
	var e command.Effects
	for _, l := range s.functions.Load().Libraries() {
		if slices.ContainsFunc(old.Libraries(), func(o script.StoredLibrary) bool { return o.Loaded == l.Loaded }) {
			e.Add(0, []byte("FUNCTION"), []byte("DELETE"), []byte(l.Name))
		} else {
			kept = append(kept, l)
		}
	}
	s.setLibraries(kept)
	if e.Any() && s.feedsReplicas() {
		s.appendAlone(&e)
	}
}

// loadLibrary compiles a library and runs its top-level code. An error is a complete error reply.
func (s *Server) loadLibrary(code []byte, timeout time.Duration) (script.StoredLibrary, error) {
	l, err := script.LoadLibrary(code, timeout, s.logFromLua)
	if err != nil {
		return script.StoredLibrary{}, err
	}
	return script.StoredLibrary{Name: l.Name, Code: l.Code, Loaded: l}, nil
}

// loadStoredLibrary loads a library from a file or the primary. If that fails, it keeps the code.
func (s *Server) loadStoredLibrary(code []byte) script.StoredLibrary {
	l, err := s.loadLibrary(code, storedLoadTimeout)
	if err != nil {
		l = script.StoredLibrary{Name: script.LibraryName(code), Code: bytes.Clone(code)}
		s.log.Warning("Function library '%s' cannot be loaded: %v. Its code is kept, but its functions cannot be called. Use FUNCTION LOAD REPLACE or FUNCTION DELETE.", l.Name, err)
	}
	return l
}

// cacheStoredScript caches a script from a "lua" field, which RDB files had before Redis 7.
func (s *Server) cacheStoredScript(body []byte) {
	if _, err := s.scripts.Load(body, true); err != nil {
		s.log.Warning("Skipping a cached script of the RDB: %v", err)
	}
}

// logFromLua implements redis.log. The levels are 0 (LOG_DEBUG) to 3 (LOG_WARNING).
func (s *Server) logFromLua(level int, message string) {
	switch level {
	case 0:
		s.log.Debug("%s", message)
	case 1:
		s.log.Verbose("%s", message)
	case 2:
		s.log.Notice("%s", message)
	default:
		s.log.Warning("%s", message)
	}
}

// scriptMemory is the size of the cached scripts and of the libraries' code. As in Redis, it
// counts toward used_memory, and the Lua states do not.
func (s *Server) scriptMemory() int64 {
	return s.scripts.Stats().Bytes + s.functions.Load().CodeBytes()
}

// functionVMMemory estimates the size of the libraries' Lua states.
func (s *Server) functionVMMemory() (n int64) {
	for _, l := range s.functions.Load().Libraries() {
		if l.Loaded != nil {
			n += l.Loaded.VMBytes()
		}
	}
	return n
}
