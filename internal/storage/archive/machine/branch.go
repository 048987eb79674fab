package machine

import (
	"time"

	"clusternode/internal/storage/archive/format"
)

// Branch is one that this node writes as a primary, or records as a replica.
type Branch struct {
	primary bool
	layout  *format.Layout // constant once its mark is in the stream
	chain   *chain
	began   time.Time

	markTime int64     // of the last mark
	markedAt time.Time // when this node made or received it
	leading            // of a primary
	following
}

// chain is what a node knows of the uploads of its data. A branch that continues another one inherits it.
type chain struct {
	base     Base
	uploaded int64 // the store has the stream up to this offset
	from     int64 // this node has recorded everything after this offset
}

// fork is a place at which a branch can begin.
type fork struct {
	pinned    int64  // the stream is kept from this offset on
	tail      []byte // after a restart, the bytes from the fork up to pinned
	parent    string // the replication ID up to the fork, or "" if the data is not the result of that stream
	lineage   string // of chain
	chain     *chain // nil unless this node has recorded up to the fork
	lastWrite int64  // as of its creation
	time      int64  // see Cut.ForkTime
}

func (f *fork) offset() int64 { return f.pinned - int64(len(f.tail)) }

// MaxForkLag bounds the memory that a fork keeps.
const MaxForkLag = 32 << 20

func (m *Machine) dropFork() {
	if m.fork != nil {
		m.fork = nil
		m.emit(Unpin{})
	}
}

// dropLostFork drops a fork from which the stream is no longer kept, or would take too much memory.
func (m *Machine) dropLostFork(in *Input) {
	if f := m.fork; f != nil && (!in.Stream.Pinned || in.Stream.Offset-f.pinned > MaxForkLag) {
		m.dropFork()
	}
}

func (m *Machine) forkAt(in *Input, offset int64, parent string, c *chain) {
	m.fork = &fork{pinned: offset, parent: parent, lineage: m.identity.Lineage, chain: c, lastWrite: in.Stream.LastWrite}
	m.emit(Pin{offset})
}

// inheritance returns the chain of the fork, or nil if a branch of this lineage cannot continue it.
func (m *Machine) inheritance(in *Input, lineage string) *chain {
	if m.fork.lineage != lineage || !in.Stream.Pinned || in.Spool.RecorderErr != nil {
		return nil
	}
	return m.fork.chain
}

// HistoryChanged reports a change of the node's role or replication ID.
func (m *Machine) HistoryChanged(in *Input) {
	s := &in.Stream
	renamed := s.ID != m.replID
	m.replID = s.ID
	m.wasReplica = m.wasReplica || s.Replica                            // a promotion changes the ID before the role
	reset := renamed && (s.PreviousID == "" || s.ChangedAt != s.Offset) // as by a full resynchronization
	switch b := m.branch; {
	case b != nil && b.primary && (renamed || s.Replica):
		reason := format.Demoted
		if renamed {
			reason = format.Stopped
		}
		if m.endPrimary(in, reason) == s.Offset {
			m.forkAt(in, s.Offset, b.layout.ReplID, b.chain)
		}
	case b != nil && renamed:
		if !reset {
			b.observe(s.Offset, in.Now)
		}
		m.endReplica(in, b.estimateLastWrite())
	case renamed && (m.fork == nil || m.fork.pinned != s.Offset):
		m.forkAt(in, s.Offset, s.PreviousID, nil)
	}
	if renamed && s.Replaced { // a promotion forgets that clients have written to the replica
		m.emit(SetReplaced(true))
	}
	if reset || renamed && in.Mismatch || s.Replaced {
		m.dropFork()
	}
	m.emit(Wake{})
}

// begin starts to record. inherited is nil unless the previous recorder has ended at that place.
func (m *Machine) begin(in *Input, layout *format.Layout, start Start, inherited *chain) *Branch {
	b := &Branch{primary: !in.Stream.Replica, layout: layout, chain: inherited, began: in.Now}
	if inherited == nil {
		b.chain = &chain{from: start.Offset - int64(len(start.Tail))}
	}
	start.Branch, start.Held, start.Continues, start.Committed = b, !b.primary, inherited != nil, m.dropped.UploadTo(layout)
	start.Layout = layout
	m.emit(start)
	m.dropFork()
	m.branch, m.replID, m.held, m.dropped = b, layout.ReplID, start.Held, LastWrites{}
	m.identity = identityOf(layout)
	m.tasks.bases.next = time.Time{}
	return b
}

// finish ends the branch with its recorder's last action.
func (m *Machine) finish(last Action) {
	m.emit(last)
	m.emit(CancelBase{})
	m.branch = nil
}
