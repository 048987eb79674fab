package replstate

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"clusternode/internal/commit"
	"clusternode/internal/datasafety/lineage"
	"clusternode/replication"
)

// State is a node's replication stream, replication IDs and role.
type State struct {
	Stream *replication.Stream // constant after Init
	// Commits has the commit offset of synchronous replication; constant after Init.
	Commits *commit.Tracker

	// Clustered: the node has cluster support; constant after Init.
	Clustered bool

	// Replica: the node follows a primary, because REPLICAOF or its cluster says
	// so, or shall do so as soon as it knows where it is.
	Replica atomic.Bool
	// Strayed: clients have changed the data of this writable replica, which is in no stream.
	Strayed atomic.Bool
	// Replaced: the data of this node or its primary has changed outside the stream in another way, as by DEBUG RELOAD
	// NOSAVE. A full resynchronization resets it, unless its source has it set too.
	// On a primary, the archive does when it has told the replicas.
	Replaced atomic.Bool

	// Watcher, if it is set, is told under the gate after the IDs may have changed; constant after the start.
	Watcher interface{ HistoryChanged() }

	mu       sync.Mutex
	identity replication.Identity // guarded by mu; changed under the gate
	idHash   atomic.Uint32
}

// Init makes s a primary with an empty stream and a new replication ID.
func (s *State) Init() {
	s.Stream = replication.NewStream()
	s.Commits = commit.NewTracker(s.Stream.Offset)
	s.identity = replication.NewIdentity(RandomID())
	s.idHash.Store(lineage.HashID(s.identity.ID))
}

// IDHash returns the replication ID in the short form that the cluster bus uses. It takes no lock.
func (s *State) IDHash() uint32 { return s.idHash.Load() }

// Identity returns the replication IDs of the node's data.
func (s *State) Identity() replication.Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity
}

// PositionKnown reports whether it is worth while to write the place in the stream
// into a file: a primary's when it keeps a backlog, a replica's when it has got
// something of the stream. A cluster primary also needs it
// without a backlog: after a restart it would otherwise yield to any replica, however old.
func (s *State) PositionKnown() bool {
	if s.Replica.Load() {
		return s.Stream.DB() >= 0
	}
	return s.Stream.Backlog().On || s.Clustered
}

// SetIdentity replaces the replication IDs. The caller holds the gate.
func (s *State) SetIdentity(id replication.Identity) {
	s.ChangeIdentity(func(current *replication.Identity) { *current = id })
}

// ChangeIdentity edits the replication IDs; Identity waits until change returns. The caller holds the gate.
func (s *State) ChangeIdentity(change func(*replication.Identity)) {
	s.mu.Lock()
	change(&s.identity)
	s.idHash.Store(lineage.HashID(s.identity.ID))
	s.mu.Unlock()
	if s.Watcher != nil {
		s.Watcher.HistoryChanged()
	}
}

// RandomID returns 40 random hexadecimal digits, for a replication ID or a run ID.
func RandomID() string {
	const hex = "0123456789abcdef"
	var b [40]byte
	for i := range b {
		b[i] = hex[rand.IntN(16)]
	}
	return string(b[:])
}
