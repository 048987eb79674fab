package machine

import (
	"cmp"
	"errors"
	"time"

	"clusternode/internal/storage/archive/format"
)

// growth is when a replica's stream last grew. That dates the writes after the last mark.
type growth struct {
	offset int64
	grewAt time.Time
}

func (g *growth) observe(offset int64, now time.Time) {
	if offset != g.offset {
		g.offset, g.grewAt = offset, now
	}
}

// following is the part of a branch that only a replica has.
type following struct {
	growth
	markOffset int64 // of the last mark
	copied     int64 // the offset of the last ReadOnly event
	async      bool
	reopened   bool     // it continues the AOF's last segment, and has received no mark yet
	storeIDs   []string // the primary's
	// orphaned is the fork, as long as this replica holds earlier writes that its new primary may never upload.
	orphaned int64
}

// LastWrites describes the end of an asynchronous replica's last branch. If the next does not continue there, as after a
// full resynchronization, the replica may have the only copy of acknowledged writes.
type LastWrites struct {
	replID, parent string
	lastMark, end  int64
	fromAOF        bool
}

// UploadTo returns the offset up to which they are uploaded. A primary that has come back with its last mark uploads what it
// has acknowledged. More than that would make its files look old.
func (d LastWrites) UploadTo(next *format.Layout) int64 {
	missedEnd := next.Parent == d.replID && next.Fork < d.end
	missedBranch := d.parent != "" && next.Parent == d.parent && next.ReplID != d.replID
	lostInFailover := (missedEnd || missedBranch) && !next.Restarted
	switch {
	case lostInFailover:
	case d.fromAOF: // another node's copy of the last segment has a more exact time
		return 0
	case next.Parent == d.replID && next.Fork > d.lastMark:
		return min(d.end, next.Fork)
	}
	return d.end
}

func (m *Machine) tickReplica(in *Input) {
	if !m.options.Clustered { // in a cluster, the tools compare the nodes
		m.report(recording, m.judgePrimary(in))
	}
	b := m.branch
	if b == nil {
		return
	}
	if err := in.Spool.RecorderErr; err != nil { // it begins again at the next cut
		m.log(Verbose, "This replica cannot keep what its primary has not archived: %v", err)
		m.finish(Abandon{})
		return
	}
	if in.Stream.Offset == b.offset {
		m.CopyStream(in)
	}
	b.observe(in.Stream.Offset, in.Now)
}

// CopyStream makes a replica's recorder read the whole stream, which a full resynchronization is about to discard.
func (m *Machine) CopyStream(in *Input) {
	if b := m.branch; b != nil && !b.primary && b.copied != in.Stream.Offset {
		b.observe(in.Stream.Offset, in.Now)
		b.copied = b.offset
		m.emit(Event{Mark: format.Mark{Offset: b.offset}, ReadOnly: true})
	}
}

// judgePrimary reports a primary that has another store, or keeps sending commands but no marks.
func (m *Machine) judgePrimary(in *Input) error {
	const minPatience = 30 * time.Second
	p := &m.progress.unmarked
	p.observe(in.Stream.Offset, in.Now)
	if m.branch != nil {
		p.since = time.Time{}
	} else if p.since.IsZero() && p.grewAt.Equal(in.Now) && p.offset > 0 {
		p.since = in.Now
	}
	switch {
	case !p.since.IsZero() && p.grewAt.Sub(p.since) > max(minPatience, 2*idleFactor*in.MaxDelay):
		return errors.New("its primary does not write to the same archive-url")
	case m.branch != nil && format.OtherStore(m.branch.storeIDs, m.tasks.storeIDs):
		return errors.New("its primary has another directory or server behind the same archive-url. Check their mounts and archive-endpoint")
	}
	return nil
}

// Received takes a mark from a replica's primary. The stream has everything before its PING. It does not use in.Node.
func (m *Machine) Received(in *Input, message Message) {
	if !in.Stream.Replica {
		return
	}
	if message.Replaced {
		if m.branch != nil { // the primary has ended it at an earlier offset
			m.finish(Abandon{})
		}
		m.DataReplaced(in)
		return
	}
	e := Event{Mark: format.Mark{Offset: in.Stream.Offset, Time: message.Time}, LastWrite: message.LastWrite, Committed: message.Committed, Last: message.End}
	if c := message.Cut; c != nil {
		e.Layout = &c.Layout
		m.receivedCut(in, c)
	}
	b := m.branch
	if b == nil {
		return
	}
	if b.orphaned > 0 && message.Committed >= b.orphaned {
		e.Release, b.orphaned = b.orphaned, 0
	}
	if e.Last {
		m.finish(e)
		return
	}
	b.reopened = false
	b.chain.uploaded = max(b.chain.uploaded, message.Uploaded)
	b.markTime, b.markedAt, b.markOffset = message.Time, in.Now, e.Offset
	b.observe(e.Offset, in.Now)
	e.Uploaded = b.chain.uploaded
	m.emit(e)
}

func (m *Machine) receivedCut(in *Input, c *Cut) {
	c.Base = cmp.Or(c.HiddenBase, c.Base)
	if c.NewLayout { // the primary did not know the offset yet
		c.Layout.Offset = in.Stream.Offset
	}
	if b := m.branch; b != nil && (b.layout.Folder != c.Layout.Folder || in.Spool.RecorderErr != nil) {
		m.finish(Abandon{})
	}
	if m.branch == nil && c.Store == m.options.URL && c.Layout.ReplID == in.Stream.ID {
		m.beginReplica(in, c)
	}
	if b := m.branch; b != nil {
		b.layout, b.chain.base, b.async, b.storeIDs = &c.Layout, c.Base, c.Async, c.StoreIDs
		m.identity = identityOf(b.layout)
	}
}

// segmentStart takes the offset of a cut. A branch's first segment begins earlier, at its fork.
func (c *Cut) segmentStart(offset int64) int64 {
	if c.NewLayout && c.Layout.Number == 0 {
		return c.Layout.Fork
	}
	return offset
}

// beginReplica begins to record at a cut.
func (m *Machine) beginReplica(in *Input, c *Cut) {
	from := c.segmentStart(in.Stream.Offset)
	var inherited *chain
	if f := m.fork; f != nil && f.offset() == from && f.parent == c.Layout.Parent {
		inherited = m.inheritance(in, c.Layout.Lineage)
	}
	b := m.begin(in, &c.Layout, Start{Offset: from}, inherited)
	if inherited != nil && !c.Base.exists() {
		b.orphaned = from
	}
}

// endReplica completes the last segment of a primary that is gone. lastWrite is by that primary's clock.
func (m *Machine) endReplica(in *Input, lastWrite int64) {
	b := m.branch
	m.finish(Event{Mark: format.Mark{Offset: b.offset, Time: lastWrite + 1}, Last: true})
	m.forkAt(in, b.offset, b.layout.ReplID, b.chain)
	m.fork.time = lastWrite
	if b.async {
		m.dropped = LastWrites{replID: b.layout.ReplID, parent: b.layout.Parent, lastMark: b.markOffset, end: b.offset, fromAOF: b.reopened}
	}
}

// Interrupted reports that the replication ID ends here in an AOF that is being replayed. lastWrite is an upper bound for
// the time of the writes after the last mark, or 0 if there are none.
func (m *Machine) Interrupted(in *Input, lastWrite int64) LastWrites {
	b := m.branch
	if b == nil {
		return LastWrites{}
	}
	b.observe(in.Stream.Offset, in.Now)
	m.endReplica(in, b.boundLastWrite(lastWrite))
	m.dropped.fromAOF = true
	return m.dropped
}

// estimateLastWrite dates the writes after the last mark that a replica has received. While it catches up, marks and writes
// arrive closer together than they were made, so its own clock counts too. A late time is safe, but an early one is not.
func (b *Branch) estimateLastWrite() int64 {
	byPrimaryClock := b.markTime + max(b.grewAt.Sub(b.markedAt).Milliseconds(), 0)
	return max(byPrimaryClock, b.boundLastWrite(b.grewAt.UnixMilli()))
}

// boundLastWrite limits a time by when the primary would have made its next mark.
func (b *Branch) boundLastWrite(lastWrite int64) int64 {
	nextMarkDue := b.markTime + b.layout.IdleInterval + leaseLapse.Milliseconds()
	return max(b.markTime, min(lastWrite, nextMarkDue))
}
