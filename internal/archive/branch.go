package archive

import (
	"context"
	"math"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/replication"
)

// branch is one that this node writes as a primary, or records as a replica. The archiver's mutex guards it.
type branch struct {
	primary  bool
	layout   *format.Layout // never modified
	chain    *chain
	recorder *recorder
	ctx      context.Context // ends with the branch
	cancel   context.CancelFunc
	began    time.Time

	markTime int64     // of the last mark
	markedAt time.Time // when this node made or received it
	leading            // of a primary
	following
}

// chain is what a node knows of the uploads of its data. A branch that continues another one inherits it.
type chain struct {
	base     baseInfo
	uploaded int64 // the store has the stream up to this offset
	from     int64 // this node has recorded everything after this offset
}

// fork is a place at which a branch can continue an earlier one. Its cursor keeps the stream from there on.
type fork struct {
	cursor    *replication.Cursor
	parent    string // the replication ID up to there
	lineage   string // of chain
	chain     *chain // nil unless this node has recorded up to there
	tail      []byte // after a restart, the bytes from there to the cursor
	lastWrite int64  // as of its creation
}

func (f *fork) offset() int64 { return f.cursor.Offset() - int64(len(f.tail)) }

// maxForkLag bounds the memory that a fork keeps.
const maxForkLag = 32 << 20

func (a *archiver) setFork(f *fork) {
	if a.fork != nil {
		a.fork.cursor.Close()
	}
	a.fork = f
}

func (a *archiver) forkAt(offset int64, parent string, c *chain) {
	cursor, ok := a.repl.Stream.CursorAt(offset)
	if a.setFork(nil); ok {
		a.fork = &fork{cursor: cursor, parent: parent, lineage: a.identity.Lineage, chain: c, lastWrite: a.lastWrite.Load()}
	}
}

func (a *archiver) historyChanged() {
	id, offset := a.repl.Identity(), a.repl.Stream.Offset()
	renamed := id.ID != a.replID
	a.replID = id.ID
	// The data is no longer the result of the stream after a full resynchronization, writes to a replica or a mismatch.
	continuous := !renamed || id.Second == offset+1 && !a.repl.Strayed.Load() && !a.host.Node().Mismatch
	switch b := a.branch; {
	case b != nil && (renamed || b.primary && a.repl.Replica.Load()):
		end := offset
		switch n := a.host.Node(); {
		case !b.primary:
			a.endReplica(offset)
		case renamed:
			end = a.endPrimary(&n, a.repl.Stream.Offset, format.Stopped)
		default:
			end = a.endPrimary(&n, a.repl.Stream.Offset, format.Demoted)
		}
		if end == offset {
			a.forkAt(offset, b.layout.ReplID, b.chain)
		}
	case renamed && (a.fork == nil || a.fork.cursor.Offset() != offset):
		a.forkAt(offset, id.ID2, nil)
	}
	if !continuous {
		a.setFork(nil)
	}
	notify(a.wake)
}

// takeFork returns the fork, or nil. The caller owns its cursor.
func (a *archiver) takeFork(lineage string) *fork {
	f := a.fork
	if f == nil || f.cursor.Lost() {
		a.setFork(nil)
		return nil
	}
	if a.fork = nil; f.lineage != lineage || a.recorder != nil && a.recorder.failure() != nil {
		f.chain = nil
	}
	return f
}

// begin starts to record at a fork.
func (a *archiver) begin(layout *format.Layout, f *fork) *branch {
	b := &branch{primary: !a.repl.Replica.Load(), layout: layout, chain: f.chain, began: time.Now()}
	if f.chain == nil {
		b.chain = &chain{from: f.offset()}
	}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	b.recorder = &recorder{
		stream: a.repl.Stream, cursor: f.cursor, tail: f.tail, queue: a.queue, seal: a.seal,
		held: !b.primary, continues: f.chain != nil, committed: func() int64 { return math.MaxInt64 },
	}
	if b.primary {
		b.recorder.committed = a.repl.Commits.Committed
		b.recorder.uploaded = func(segment format.Name) { a.uploaded(b, segment) }
	}
	b.recorder.start(a.recorder)
	a.branch, a.recorder, a.replID = b, b.recorder, layout.ReplID
	a.identity = identity{Folder: layout.Folder, Generation: layout.Generation, seen: true}
	notify(a.chores.save)
	notify(a.chores.base)
	return b
}

// finish ends the branch with a last segment.
func (a *archiver) finish(last func() event) {
	a.branch.recorder.finish(last)
	a.branch.cancel()
	a.branch = nil
}

// abandon ends the branch without one.
func (a *archiver) abandon() {
	a.branch.recorder.cancel(context.Canceled)
	a.branch.cancel()
	a.branch = nil
}
