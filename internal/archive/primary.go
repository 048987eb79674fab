package archive

import (
	"cmp"
	"strings"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/internal/sharedstate"
	"clusternode/slots"
)

const (
	// idleFactor times archive-max-delay is the length of a segment without writes.
	idleFactor = 10
	// leaseLapse is the time without a lease after which other nodes may have served this one's slots.
	leaseLapse = time.Second
	// maxClockStep is how far the clock may go back before the branch ends. Until then, marks repeat their time.
	maxClockStep = 5 * time.Second
)

// leading is the part of a branch that decides when a primary makes marks.
type leading struct {
	markEnd    int64     // the offset after the last mark's PING
	written    int64     // the offset of the last mark that followed writes
	cutAt      time.Time // when the open segment began
	dirtySince time.Time // since when it has something to upload, or zero
	servedAt   time.Time // when the node was last seen serving
	replicas   int
	restart    format.Reason // the audit asks for a new branch

	lastUploaded format.Name // a segment
	proven       bool        // it has had a restore point
	baseTried    bool        // owned by runBases
	renewing     bool        // no base snapshot has begun since RenewBase
}

// sharedState is the cluster's shared state, encoded.
type sharedState struct {
	state   *sharedstate.State
	id      string // equal on all nodes, and no digest of secrets
	keys    string // after a change, the state is uploaded again
	encoded []byte
}

func (s sharedState) update(n *Node, keys string) sharedState {
	if n.Shared == s.state && keys == s.keys {
		return s
	}
	s = sharedState{state: n.Shared, keys: keys}
	entries := n.Shared.Len(sharedstate.Setting) + n.Shared.Len(sharedstate.User) + n.Shared.Len(sharedstate.Library)
	if entries > 0 || n.Shared.UsesTenants() || n.Shared.UsesSearch() {
		s.encoded = n.Shared.Encode()
		s.id = digest(n.SharedVersion, len(s.encoded), keys)
	}
	return s
}

func (n *Node) hasData() bool { return !n.Slots.Empty() || n.Importing }

func (n *Node) wantsBranch() bool {
	return n.Serving && !n.Draining && n.hasData() && (n.ID == "" || n.Cluster != "")
}

func short(id string) string { return id[:min(len(id), format.IDLen)] }

func (a *archiver) stepPrimary(n *Node, now time.Time) {
	a.progress.unmarked.since = time.Time{}
	a.report(recording, nil)
	b := a.branch
	if b == nil {
		a.beginPrimary(n, "")
		return
	}
	if n.Draining {
		b.noteServing(n, now)
		return
	}
	lineage := b.layout.Lineage
	switch err := b.recorder.failure(); {
	case err != nil:
		a.noteGap(err)
		a.endWithMark(n, format.Stopped)
	case n.Cluster != "" && short(n.Cluster) != lineage:
		a.endWithMark(n, format.Moved)
		grew, shrank := short(n.ID) == lineage && !n.Alone, n.Cluster == n.ID
		if !grew && !shrank { // it is a copy
			lineage = ""
		}
		a.beginPrimary(n, lineage)
	case b.restart != "" || now.Add(maxClockStep).UnixMilli() < b.markTime:
		if a.endWithMark(n, cmp.Or(b.restart, format.Stopped)); b.restart == format.Moved {
			a.identity.Lineage = randomID()
		}
		a.beginPrimary(n, "")
	case !n.hasData():
		a.endWithMark(n, format.Stopped)
	default:
		a.mark(n, now, n.Replicas > b.replicas) // a new replica begins to record at a cut
		b.replicas = n.Replicas
	}
}

// beginPrimary begins a branch if the node is ready. renamed is the previous ID of its lineage, if that has changed.
func (a *archiver) beginPrimary(n *Node, renamed string) {
	a.progress.renamed = cmp.Or(renamed, a.progress.renamed)
	if !n.wantsBranch() || !a.repl.Stream.Backlog().On {
		return
	}
	if waited, _ := a.queue.State(); a.progress.gap && waited > 0 { // it would overflow again
		a.setFork(nil)
		return
	}
	now, last := time.Now(), a.identity
	header := format.Branch{
		Folder:     format.Folder{Lineage: short(n.Cluster), Shard: short(n.Shard), Branch: randomID()},
		Standalone: !a.repl.Clustered, ReplID: a.repl.Identity().ID, Began: now.UnixMilli(),
		After: last.Branch, Generation: last.Generation + 1, Restarted: !last.seen, Renamed: a.progress.renamed,
	}
	if header.Standalone {
		header.Lineage, header.Shard = cmp.Or(last.Lineage, randomID()), strings.Repeat("0", format.IDLen)
	}
	f := a.takeFork(header.Lineage)
	if f == nil {
		cursor, ok := a.repl.Stream.CursorAt(a.repl.Stream.Boundary())
		if !ok { // a large write has just passed the whole backlog
			return
		}
		f = &fork{cursor: cursor}
	}
	header.Parent, header.Fork = f.parent, f.offset()
	if c := f.chain; c != nil && c.from > c.uploaded { // the store may lack what came before this node's recording
		c.base = baseInfo{}
	}
	b := a.begin(&format.Layout{Branch: header, Number: -1}, f)
	b.chain.from = 0
	b.servedAt, b.replicas, a.progress.renamed = now, n.Replicas, ""
	a.mark(n, now, true)
	a.log.Notice("Archiving branch %s of lineage %s from offset %d", header.Branch, header.Lineage, header.Fork)
}

func (b *branch) noteServing(n *Node, now time.Time) {
	lost := b.layout.Slots.Set
	if lost.Subtract(&n.Slots); n.Serving && lost.Empty() {
		b.servedAt = now
	}
}

// timeOf returns the time for a mark. A node that may have been replaced must not claim to know its slots' later state.
func (b *branch) timeOf(now time.Time) int64 {
	if latest := b.servedAt.Add(tick); now.After(latest) {
		now = latest
	}
	return max(b.markTime, markTime(now))
}

// markTime rounds up, so that no write before a mark is later than it.
func markTime(t time.Time) int64 { return t.UnixMilli() + 1 }

// release is that of a layout or an end that gives up slots.
func (b *branch) release(n *Node, now time.Time) (r format.Release) {
	if now.Sub(b.servedAt) > leaseLapse {
		return r
	}
	r.ReleaseEpoch = n.CurrentEpoch
	for slot := range b.layout.Slots.Without(&n.Slots) {
		to := short(n.ShardOf(slot))
		if to == b.layout.Shard { // a failover, or a key-by-key migration in which it still takes writes
			return format.Release{}
		}
		if to == "" || r.ReleasedTo != "" && to != r.ReleasedTo {
			r.ReleasedTo = ""
			break
		}
		r.ReleasedTo = to
	}
	return r
}

// nextLayout returns nil if the current one still holds.
func (a *archiver) nextLayout(n *Node, now time.Time) *format.Layout {
	b := a.branch
	next := *b.layout
	lost, gained := next.Slots.Set, n.Slots
	lost.Subtract(&n.Slots)
	if n.Changing != nil {
		gained.Subtract(n.Changing)
	}
	if next.Slots.Subtract(&lost); lost.Empty() && n.Serving {
		next.Slots.Union(&gained)
	}
	next.PinnedFrom, next.Shared, next.Retention = int64(n.Pinning), a.shared.id, a.cfg.Int("archive-retention")
	next.IdleInterval = idleFactor * a.cfg.Int("archive-max-delay")
	if next == *b.layout {
		return nil
	}
	next.Number++
	next.Time, next.Epoch, next.Release = b.timeOf(now), n.Epoch, b.release(n, now)
	return new(next)
}

// mark appends a mark if one is due. With force, one is, and it ends the segment.
func (a *archiver) mark(n *Node, now time.Time, force bool) {
	b := a.branch
	b.noteServing(n, now)
	wrote := a.repl.Stream.Offset() != b.markEnd
	if wrote && b.dirtySince.IsZero() {
		b.dirtySince = now
	}
	next := a.nextLayout(n, now)
	cuts := force || next != nil || a.cutIsDue(n, now)
	if !cuts && (!wrote || now.Sub(b.markedAt) < tick/2) {
		return
	}
	m := message{Time: b.timeOf(now)}
	last := format.Mark{Offset: a.repl.Stream.Boundary()} // before the time, which writers set first
	if last.Time = max(a.lastWrite.Load(), b.markTime); wrote && last.Time < m.Time {
		m.LastWrite = last
	}
	e := event{lastWrite: m.LastWrite}
	if cuts {
		e.layout = cmp.Or(next, b.layout)
		m.Cut = &cut{Store: a.storeID, Layout: *e.layout, NewLayout: next != nil, Base: b.chain.base}
		b.cutAt, b.dirtySince = now, time.Time{}
	}
	if next != nil && next.Shared != b.layout.Shared {
		e.shared = a.shared.encoded
	}
	before := b.markEnd
	b.recorder.add(func() event {
		e.Mark = a.append(&m)
		if cuts && a.shared.state.UsesTenants() { // so that a segment shows whose database a FLUSHDB deletes
			a.repl.Stream.MarkSelect()
		}
		if next != nil {
			next.Offset, b.layout = e.Offset, next
		}
		return e
	})
	if b.markedAt = now; e.Offset != before {
		b.written = e.Offset
	}
	if force || next != nil { // it is no restore point until a segment follows
		b.dirtySince, b.written = now, b.markEnd
	}
}

func (a *archiver) cutIsDue(n *Node, now time.Time) bool {
	b, delay := a.branch, a.duration("archive-max-delay")
	if b.dirtySince.IsZero() {
		return n.Serving && now.Sub(b.cutAt) >= idleFactor*delay
	}
	// Segments are uploaded one by one, so a store that works but is slower than the delay needs longer ones.
	if waited, err := a.queue.State(); err == nil && waited > 2*delay {
		delay = min(waited/2, idleFactor*delay)
	}
	return now.Sub(b.dirtySince) >= delay-tick*3/2 // the first write came up to a tick earlier
}

// append puts a mark into the stream.
func (a *archiver) append(m *message) format.Mark {
	b, stream := a.branch, a.repl.Stream
	m.Uploaded, m.Committed = b.chain.uploaded, min(stream.Offset(), a.repl.Commits.Committed())
	command := m.command()
	b.markEnd, b.markTime = stream.Append(-1, -1, command), m.Time
	stream.Wake()
	return format.Mark{Offset: b.markEnd - int64(len(command)), Time: m.Time}
}

func (a *archiver) flushing() {
	b, now := a.branch, time.Now()
	if b == nil || !b.primary || b.markTime > markTime(now) { // many flushes must not push the time ahead
		return
	}
	n := a.host.Node()
	b.markedAt = time.Time{}
	a.mark(&n, now, false)
	b.markTime++ // a mark with the same time would hide this one
}

func (a *archiver) slotLost(slot slots.Slot) {
	if b := a.branch; b != nil && b.primary && b.layout.Slots.Has(slot) {
		n := a.host.Node()
		n.Slots.Remove(slot)
		a.mark(&n, time.Now(), true)
	}
}

// endWithMark ends the branch of a node that stays a primary, and tells its replicas.
func (a *archiver) endWithMark(n *Node, why format.Reason) {
	b, now := a.branch, time.Now()
	b.noteServing(n, now)
	a.endPrimary(n, func() int64 { return a.append(&message{Time: b.timeOf(now), End: true}).Offset }, why)
}

// endPrimary ends the branch at the offset that at returns, or before it if the last writes are not committed. It
// returns where.
func (a *archiver) endPrimary(n *Node, at func() int64, why format.Reason) int64 {
	b, now := a.branch, time.Now()
	b.noteServing(n, now)
	end := &format.End{Reason: why, Release: b.release(n, now)}
	a.finish(func() event {
		end.Offset = min(at(), a.repl.Commits.Committed())
		e := event{Mark: format.Mark{Offset: end.Offset, Time: b.timeOf(now)}, end: end}
		e.lastWrite = format.Mark{Offset: end.Offset, Time: min(a.lastWrite.Load(), e.Time)}
		return e
	})
	return end.Offset
}
