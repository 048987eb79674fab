package machine

import (
	"cmp"
	"strings"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/slots"
)

// maxClockStep is how far the clock may go back before the branch ends. Until then, marks repeat their time.
const maxClockStep = 5 * time.Second

// maxFormingTime bounds the time that cluster create takes. That command first gives each node all slots, to test its port.
const maxFormingTime = 10 * time.Minute

// leading is the part of a branch that only a primary has.
type leading struct {
	markEnd    int64     // the offset after the last mark's PING
	written    int64     // the offset of the last mark that followed writes
	cutOffset  int64     // where the open segment began
	cutAt      time.Time // and when
	cutWanted  int64     // the open segment should begin at this offset or later
	dirtySince time.Time // since when it has something to upload, or zero
	servedAt   time.Time // when the node was last seen serving
	forkTime   int64     // for the first cut
	absent     slots.Set // that it has at some time neither owned nor held for a migration
	replicas   int
	restart    format.Reason // the audit asks for a new branch

	mostSlots int  // that it has owned at one time
	joined    bool // it knew another node before it gave up a slot, unlike in cluster create

	lastUploaded format.Name // a segment
	proven       bool        // it has had a restore point
	baseTried    bool
	renewing     bool // no base snapshot has begun since RenewBase
}

func short(id string) string { return id[:min(len(id), format.IDLen)] }

func (b *Branch) noteMembership(in *Input) {
	owned := in.Slots.Len()
	b.mostSlots = max(b.mostSlots, owned)
	if !in.Alone && owned == b.mostSlots {
		b.joined = true
	}
}

func (m *Machine) tickPrimary(in *Input) {
	m.progress.unmarked.since = time.Time{}
	m.report(recording, nil)
	if m.branch != nil {
		m.branch.noteMembership(in)
	}
	switch b := m.branch; {
	case b == nil:
		m.beginPrimary(in)
	case in.Draining:
		b.noteServing(in)
	case in.Spool.RecorderErr != nil:
		m.noteGap(in.Spool.RecorderErr)
		m.endWithMark(in, format.Stopped)
	case in.Cluster != "" && short(in.Cluster) != b.layout.Lineage:
		grew, shrank := short(in.ID) == b.layout.Lineage && !in.Alone, in.Cluster == in.ID
		forming := !b.joined && in.Now.Sub(b.began) < maxFormingTime
		if grew && !forming || shrank { // otherwise it is a copy, or its lineage is not the cluster's past
			m.progress.renamed = b.layout.Lineage
		}
		m.endWithMark(in, format.Moved)
		m.emit(Wake{})
	case b.restart != "" || in.Now.Add(maxClockStep).UnixMilli() < b.markTime:
		if b.restart == format.Moved {
			m.identity.Lineage = m.newID()
		}
		m.endWithMark(in, cmp.Or(b.restart, format.Stopped))
		m.emit(Wake{})
	case !in.hasData() && in.Alone: // as the replicas during cluster create
		m.endWithMark(in, format.Moved)
	case !in.hasData():
		m.endWithMark(in, format.Stopped)
	case in.Promotion > b.layout.Promotion: // its region was promoted while it was a primary
		m.endWithMark(in, format.Stopped)
		m.emit(Wake{})
	default:
		m.mark(in, in.Replicas > b.replicas || b.cutWanted > b.cutOffset) // a new replica begins to record at a cut
		b.replicas = in.Replicas
	}
}

// BranchPending reports whether the node's next branch would continue an earlier one, as after a restart or a promotion.
// If so, the driver must call Writing before it appends a write to the stream.
func (m *Machine) BranchPending() bool {
	return m.branch == nil && m.fork != nil && m.fork.parent != ""
}

// Writing begins a pending branch without waiting for a Tick. After a crash, neither the AOF nor a replica could tell
// to which branch a write belongs, unless the first mark precedes it. The node's role must not change meanwhile.
func (m *Machine) Writing(in *Input) {
	m.dropLostFork(in)
	if m.BranchPending() && !in.Stream.Replica {
		in.Unconfirmed = false // The confirmation may release the write's reply before a Tick. Nothing is uploaded until then.
		m.beginPrimary(in)
	}
}

// beginPrimary takes the next step towards a branch, if the node is ready for one.
func (m *Machine) beginPrimary(in *Input) {
	switch {
	case !in.WantsBranch() || !in.Stream.Backlog:
		return
	case in.Stream.Replaced:
		m.announced = true
		m.dropFork()
		m.emit(SetReplaced(false))
		m.emit(Append{Message: Message{Time: MarkTime(in.Now), End: true, Replaced: true}})
		m.emit(Wake{})
		return
	case m.progress.gap && in.Spool.Waited > 0: // it would overflow again
		m.dropFork()
		return
	case m.fork == nil:
		m.forkAt(in, in.Stream.Offset, "", nil)
		m.emit(Wake{})
		return
	}
	f, last := m.fork, m.identity
	header := format.Branch{
		Folder:     format.Folder{Lineage: short(in.Cluster), Shard: short(in.Shard), Branch: m.newID()},
		Standalone: !m.options.Clustered, ReplID: in.Stream.ID, Began: in.Now.UnixMilli(), Parent: f.parent, Fork: f.offset(),
		After: last.Branch, Generation: last.Generation + 1, Restarted: !last.Seen, Renamed: m.progress.renamed,
		Promotion: in.Promotion,
	}
	if header.Standalone {
		header.Lineage, header.Shard = cmp.Or(last.Lineage, m.newID()), strings.Repeat("0", format.IDLen)
		header.Promoted = header.Restarted && m.wasReplica
	}
	inherited := m.inheritance(in, header.Lineage)
	if inherited != nil && inherited.from > inherited.uploaded { // the store may lack what came before this node's recording
		inherited.base = Base{}
	}
	b := m.begin(in, &format.Layout{Branch: header, Number: -1}, Start{Offset: f.pinned, Tail: f.tail}, inherited)
	b.chain.from, b.forkTime = 0, f.time
	b.servedAt, b.replicas, m.progress.renamed = in.Now, in.Replicas, ""
	b.noteMembership(in)
	m.mark(in, true)
	m.noteProgress(in)
	m.log(Notice, "Archiving branch %s of lineage %s from offset %d", header.Branch, header.Lineage, header.Fork)
}

// Leave ends a primary's branch before a change of archive-url. It is called in place of a Tick.
func (m *Machine) Leave(in *Input) {
	if m.leads() {
		m.endWithMark(in, format.Stopped)
	}
}

// endWithMark ends the branch of a node that stays a primary, and tells its replicas.
func (m *Machine) endWithMark(in *Input, why format.Reason) {
	b := m.branch
	last := b.lastEvent(in, why, in.Stream.Committed) // Appended lowers that to the mark's offset
	message := b.message(in)
	message.End = true
	m.finish(Append{Message: message, branch: b, event: last})
}

// endPrimary ends the branch after its last committed write, and returns that offset.
func (m *Machine) endPrimary(in *Input, why format.Reason) int64 {
	last := m.branch.lastEvent(in, why, min(in.Stream.Offset, in.Stream.Committed))
	m.finish(last)
	return last.Offset
}

func (b *Branch) lastEvent(in *Input, why format.Reason, offset int64) Event {
	b.noteServing(in)
	at := b.timeOf(in.Now)
	return Event{
		Mark:      format.Mark{Offset: offset, Time: at},
		LastWrite: format.Mark{Offset: min(offset, in.Stream.Offset), Time: min(in.Stream.LastWrite, at)},
		Last:      true,
		End:       &format.End{Reason: why, Offset: offset, Release: b.release(in)},
	}
}
