package store

import (
	"bytes"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
)

// Function libraries are part of the dataset. The registry is replaced only under the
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

// Libraries holds the function libraries of a node.
type Libraries struct {
	log      *redislog.Logger
	registry atomic.Pointer[script.Registry] // replaced under the gate
}

// NewLibraries returns an empty set of libraries.
func NewLibraries(log *redislog.Logger) *Libraries {
	s := &Libraries{log: log}
	s.Set(nil)
	return s
}

// Load returns the current registry, which is immutable.
func (s *Libraries) Load() *script.Registry { return s.registry.Load() }

// Store replaces the registry. The caller holds the gate.
func (s *Libraries) Store(r *script.Registry) { s.registry.Store(r) }

// Counts returns the numbers of libraries and functions.
func (s *Libraries) Counts() (libraries, functions int) { return s.Load().Counts() }

// Set replaces all libraries. The caller holds the gate.
func (s *Libraries) Set(libraries []script.StoredLibrary) {
	s.Store(noFunctions.With(libraries...))
}

// Drop deletes the libraries that are still those of old, and adds the commands that replicate
// this to e. The caller holds the gate.
func (s *Libraries) Drop(old *script.Registry, e *core.Effects) {
	var kept []script.StoredLibrary
	for _, l := range s.Load().Libraries() {
		if slices.ContainsFunc(old.Libraries(), func(o script.StoredLibrary) bool { return o.Loaded == l.Loaded }) {
			e.Add(0, []byte("FUNCTION"), []byte("DELETE"), []byte(l.Name))
		} else {
			kept = append(kept, l)
		}
	}
	s.Set(kept)
}

// loadLibrary compiles a library and runs its top-level code. An error is a complete error reply.
func (s *Libraries) loadLibrary(code []byte, timeout time.Duration) (script.StoredLibrary, error) {
	l, err := script.LoadLibrary(code, timeout, s.LogFromLua)
	if err != nil {
		return script.StoredLibrary{}, err
	}
	return script.StoredLibrary{Name: l.Name, Code: l.Code, Loaded: l}, nil
}

// LoadStored loads a library from a file or the primary. If that fails, it keeps the code.
func (s *Libraries) LoadStored(code []byte) script.StoredLibrary {
	l, err := s.loadLibrary(code, storedLoadTimeout)
	if err != nil {
		l = script.StoredLibrary{Name: script.LibraryName(code), Code: bytes.Clone(code)}
		s.log.Warning("Function library '%s' cannot be loaded: %v. Its code is kept, but its functions cannot be called. Use FUNCTION LOAD REPLACE or FUNCTION DELETE.", l.Name, err)
	}
	return l
}

// LogFromLua implements redis.log. The levels are 0 (LOG_DEBUG) to 3 (LOG_WARNING).
func (s *Libraries) LogFromLua(level int, message string) {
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

// VMMemory estimates the size of the libraries' compiled code and data.
func (s *Libraries) VMMemory() (n int64) {
	for _, l := range s.Load().Libraries() {
		if l.Loaded != nil {
			n += l.Loaded.VMBytes()
		}
	}
	return n
}

// LibraryCode returns the source code of all libraries.
func (l *Libraries) LibraryCode() [][]byte { return l.Load().Code() }
