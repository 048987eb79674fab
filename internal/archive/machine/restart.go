package machine

import (
	"slices"

	"clusternode/internal/archive/format"
)

// Identity is the last branch that a node has written or followed.
type Identity struct {
	format.Folder
	Generation int64 `json:"generation"`
	Seen       bool  `json:"-"` // by this process
}

// State is what a node saves while it runs.
type State struct {
	Identity
	// Replaced means that the data is not the result of the stream.
	Replaced bool `json:"replaced,omitempty"`
	// InUse means that the node has reached this store, or knows of a base snapshot there. So the URL is no mistake.
	InUse bool `json:"-"`
}

// State returns it. It does not use in.Node.
func (m *Machine) State(in *Input) State {
	return State{Identity: m.identity, Replaced: in.Stream.Replaced, InUse: m.progress.inUse}
}

// Stop is the fork that a node had at its shutdown. It is valid if the node loads the data of ReplID and Offset.
type Stop struct {
	Target string `json:"target"` // a digest
	ReplID string `json:"replication_id"`
	Offset int64  `json:"offset"`
	Base   Base   `json:"base"`
	Parent string `json:"parent"`
	Tail   []byte `json:"tail,omitempty"` // up to Offset; not committed, or without writes
}

// MaxTail bounds Stop.Tail.
const MaxTail = 512 << 10

// Close ends the recording. Only Suspend and State may follow.
func (m *Machine) Close(in *Input) {
	switch b := m.branch; {
	case m.leads():
		if end := m.endPrimary(in, format.Stopped); end >= b.layout.Offset {
			m.forkAt(in, end, b.layout.ReplID, b.chain)
		}
	case b != nil:
		m.finish(Abandon{})
	}
}

// Suspend takes the pinned part of the stream, or more than MaxTail bytes of it. It returns the zero value if no branch can
// begin at the fork after a restart.
func (m *Machine) Suspend(in *Input, pinned []byte) Stop {
	f := m.fork
	m.dropFork()
	if f == nil || !in.Stream.Pinned {
		return Stop{}
	}
	at := Stop{Target: m.options.Target, ReplID: in.Stream.ID, Offset: f.pinned + int64(len(pinned)), Parent: f.parent, Tail: slices.Concat(f.tail, pinned)}
	mayHaveWrites := in.Stream.LastWrite != f.lastWrite || in.Stream.Replica && len(pinned) > 0
	if mayHaveWrites || len(at.Tail) > MaxTail {
		return Stop{}
	}
	if f.chain != nil && !m.held { // held segments are not saved
		at.Base = f.chain.base
	}
	return at
}

// Resume sets the fork of a node that has just loaded its files. A primary has a new replication ID by then.
//
// aofWritten is 0 unless the AOF has marks. Resume reports whether the driver must record their branch from there, as a replica
// would, because the previous process may not have uploaded it. The first Start then follows that recorder.
func (m *Machine) Resume(in *Input, at Stop, aofWritten int64) (recovers bool) {
	s, hasAOF := &in.Stream, aofWritten > 0
	m.replID = s.ID
	if in.Diverged { // the archive has other data at this offset
		return false
	}
	loaded, offset := s.PreviousID, s.ChangedAt
	if loaded == "" {
		loaded, offset = s.ID, s.Offset
	}
	switch {
	case s.Replaced: // the stream is valid, but no branch can continue it
		recovers = hasAOF
	case at.Target == m.options.Target && at.ReplID == loaded && at.Offset == offset:
		m.forkAt(in, offset, at.Parent, &chain{base: at.Base})
		m.fork.tail, m.fork.time = at.Tail, aofWritten
		recovers = hasAOF && !at.Base.exists() && len(at.Tail) == 0
	case hasAOF:
		m.forkAt(in, offset, loaded, &chain{from: offset})
		m.fork.time, recovers = aofWritten, true
	case s.PreviousID != "":
		m.forkAt(in, offset, loaded, nil)
	}
	return recovers
}
