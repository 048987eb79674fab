package compression

import (
	"sync"
	"time"
)

// A Mode is what a node does with its values.
type Mode int32

const (
	// Off compresses nothing. A value that is compressed already stays so, until it is written or often read.
	Off Mode = iota
	// Compress is the working mode of value-compression yes.
	Compress
	// Expand is Off, but also makes values plain in the background, as far as maxmemory allows.
	Expand
)

// A Host is the node, as compression sees it. Its methods are safe for concurrent use, and do not wait.
type Host interface {
	// Mode returns the mode that applies now.
	Mode() Mode
	// Room returns maxmemory, which may be 0, and how many bytes below it are free.
	Room() (free, limit int64)
	// Evicts reports whether the node is a full cache, in which writes evict keys.
	Evicts() bool
	// MayEvict reports whether the node would evict keys at maxmemory, rather than refuse writes.
	MayEvict() bool
	// UsesLFU reports whether the keys of a database have LFU counters instead of access times.
	UsesLFU(db int) bool
}

// Facts are the input of Shard.Decide.
type Facts struct {
	Now     time.Time
	Enabled bool // value-compression
	// Follows is set on a replica and during loading. The node must then hold whatever it is given.
	Follows bool
	// Replicas has the attached replicas by name, and whether each compresses.
	Replicas map[string]bool
	// Patience is how long a replica that does not compress still counts after it has disconnected.
	Patience time.Duration

	MaxMemory int64
	// Sizes returns the memory that counts toward maxmemory, and how much more it would be without compression.
	Sizes func() (used, saved int64)
}

// Shard decides a node's Mode. A replica ignores maxmemory, so one that does not compress would need the plain size of
// whatever its primary accepts. The primary therefore stays within the plain size while it has such a replica. If the
// data has outgrown that before the replica came, the primary goes on compressing: to stop would evict keys or refuse
// writes, and would not help the replica.
//
// The zero value is usable, and it is safe for concurrent use.
type Shard struct {
	mu      sync.Mutex
	lacking map[string]time.Time // when each replica without compression was last seen
	status  Status
}

// Status is the last decision of a Shard.
type Status struct {
	Mode Mode
	// Enabled repeats Facts.Enabled.
	Enabled bool
	// Without names a replica that does not compress, or is "". It is set only if Enabled is.
	Without string
	// Outgrown is set if the node or a replica does not compress, and it is too late to keep to the plain size.
	Outgrown bool
	// holding is set once the node keeps to the plain size. A large write beyond maxmemory must not end that.
	holding bool
}

// Problem says what is wrong, as the end of a sentence about the node, or is "".
func (s Status) Problem() string {
	switch {
	case s.Without != "" && s.Outgrown:
		return "depends on compression, but value-compression is off or missing on its replica " + s.Without +
			", which needs memory for the plain size"
	case s.Without != "" && s.Mode != Compress:
		return "does not compress values, because value-compression is off or missing on its replica " + s.Without
	case s.Outgrown:
		return "has data that fits into maxmemory only compressed, but value-compression is off"
	}
	return ""
}

// Decide returns the mode for the given facts.
func (s *Shard) Decide(f *Facts) Mode {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := Status{Enabled: f.Enabled, Without: s.findLacking(f)}
	if f.Enabled && (f.Follows || next.Without == "") {
		next.Mode = Compress
		s.status = next
		return Compress
	}
	used, saved := f.Sizes()
	// The margin covers a full cache, which is always about at its limit.
	fits := saved <= 0 || used+saved <= f.MaxMemory+f.MaxMemory/16
	next.holding = fits || s.status.holding
	next.Outgrown = !next.holding && (f.Enabled || f.MaxMemory > 0)
	switch {
	case next.holding && saved > 0 && f.MaxMemory > 0:
		next.Mode = Expand
	case !next.holding && f.Enabled:
		next.Mode = Compress
	}
	s.status = next
	return next.Mode
}

// findLacking returns the first by name of the replicas that do not compress.
func (s *Shard) findLacking(f *Facts) (first string) {
	if !f.Enabled {
		s.lacking = nil
		return ""
	}
	if s.lacking == nil {
		s.lacking = map[string]time.Time{}
	}
	for name, compresses := range f.Replicas {
		if compresses {
			delete(s.lacking, name)
		} else {
			s.lacking[name] = f.Now
		}
	}
	for name, seen := range s.lacking {
		if f.Now.Sub(seen) > f.Patience {
			delete(s.lacking, name)
		} else if first == "" || name < first {
			first = name
		}
	}
	return first
}

// Status returns the last decision.
func (s *Shard) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}
