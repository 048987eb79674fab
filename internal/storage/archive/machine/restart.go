package machine

import (
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
)

// Identity is the last branch that a node has written or followed.
type Identity struct {
	format.Folder
	Generation int64 `json:"generation"`
	Seen       bool  `json:"-"` // by this process
}

func identityOf(l *format.Layout) Identity {
	return Identity{Folder: l.Folder, Generation: l.Generation, Seen: true}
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
	// PreviousID is set if the stream has not grown under ReplID. The files may then have either ID.
	PreviousID string `json:"previous_id,omitempty"`
}

// Continuable reports whether a branch can begin at the fork without a base snapshot.
func (s *Stop) Continuable() bool { return s.Base.exists() }

// describes reports whether the node had the data of a replication ID and offset at its shutdown.
func (s *Stop) describes(replID string, offset int64) bool {
	return s.Offset == offset && (s.ReplID == replID || s.PreviousID == replID)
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
	if in.Stream.ChangedAt == at.Offset {
		at.PreviousID = in.Stream.PreviousID
	}
	if f.chain != nil && !m.held { // held segments are not saved
		at.Base = f.chain.base
	}
	return at
}

// LoadedCut takes the last cut of the AOF, or nil, before Resume. State is saved in the background, so after a crash it can
// lack the last branches. The next branch would then look like one that has restarted from old files.
func (m *Machine) LoadedCut(c *Cut) {
	if c == nil || c.Store != m.options.URL {
		return
	}
	sameShard := c.Layout.Lineage == m.identity.Lineage && c.Layout.Shard == m.identity.Shard
	if sameShard && c.Layout.Generation > m.identity.Generation {
		m.identity = Identity{Folder: c.Layout.Folder, Generation: c.Layout.Generation}
	}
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
	case at.Target == m.options.Target && at.describes(loaded, offset):
		m.forkAt(in, offset, at.Parent, &chain{base: at.Base})
		m.fork.tail, m.fork.time = at.Tail, aofWritten
		recovers = hasAOF && !at.Continuable() && len(at.Tail) == 0
	case hasAOF:
		m.forkAt(in, offset, loaded, &chain{from: offset})
		m.fork.time, recovers = aofWritten, true
	case s.PreviousID != "":
		m.forkAt(in, offset, loaded, nil)
	}
	return recovers
}

// OpenSegment describes the end of an AOF, from its last cut on.
type OpenSegment struct {
	Cut       *Cut
	CutOffset int64
	LastMark  int64 // a time
	LastWrite int64 // as for Interrupted
}

// Reopen lets a replica go on recording the segment that its AOF ends in. It may follow a Resume that reported true. If it
// reports true itself, the driver must record the AOF from the returned offset or earlier, and leave that segment open.
func (m *Machine) Reopen(in *Input, s OpenSegment) (from int64, ok bool) {
	c, f := s.Cut, m.fork
	sameBranch := c != nil && c.Store == m.options.URL && c.Layout.ReplID == in.Stream.ID
	if !in.Stream.Replica || !sameBranch || f == nil || f.chain == nil || f.chain.from != in.Stream.Offset {
		return 0, false
	}
	if c.NewLayout {
		c.Layout.Offset = s.CutOffset
	}
	identity := m.identity // The node counts as restarted until its primary sends a cut.
	b := m.begin(in, &c.Layout, Start{Offset: in.Stream.Offset, Reopens: true}, f.chain)
	m.identity = identity
	b.async = c.Async
	b.reopened = true
	b.orphaned = c.Layout.Fork // The AOF's recorder may still hold earlier writes.
	b.markTime = s.LastMark
	b.markedAt = time.UnixMilli(s.LastMark)
	b.observe(in.Stream.Offset, time.UnixMilli(b.boundLastWrite(s.LastWrite)))
	return c.segmentStart(s.CutOffset), true
}

// LeaveOpen ends the recording of an AOF in place of Interrupted. The recorder of a Start with Reopens completes the segment.
func (m *Machine) LeaveOpen(in *Input) {
	if m.branch != nil {
		m.finish(Event{Mark: format.Mark{Offset: in.Stream.Offset}, ReadOnly: true, Last: true})
	}
}
