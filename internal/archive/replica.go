package archive

import (
	"errors"
	"time"

	"clusternode/internal/archive/format"
)

// following is the part of a branch by which a replica dates the writes after the last mark.
type following struct {
	offset int64
	grewAt time.Time
}

func (f *following) observe(offset int64, now time.Time) {
	if offset != f.offset {
		f.offset, f.grewAt = offset, now
	}
}

func (a *archiver) stepReplica(now time.Time) {
	b := a.branch
	if !a.repl.Clustered { // in a cluster, the tools compare the nodes' directives
		a.judgePrimary(now)
	}
	if b == nil {
		return
	}
	b.observe(a.repl.Stream.Offset(), now)
	if err := b.recorder.failure(); err != nil { // it begins again at the next cut
		a.log.Verbose("This replica cannot keep what its primary has not archived: %v", err)
		a.abandon()
	}
}

// judgePrimary reports a primary that keeps sending commands, but no marks.
func (a *archiver) judgePrimary(now time.Time) {
	const minPatience = 30 * time.Second
	p := &a.progress.unmarked
	if p.observe(a.repl.Stream.Offset(), now); a.branch != nil {
		p.since = time.Time{}
	} else if p.since.IsZero() && p.grewAt.Equal(now) && p.offset > 0 {
		p.since = now
	}
	var err error
	if !p.since.IsZero() && p.grewAt.Sub(p.since) > max(minPatience, 2*idleFactor*a.duration("archive-max-delay")) {
		err = errors.New("its primary does not write to the same archive-url")
	}
	a.report(recording, err)
}

func (a *archiver) received(text []byte) {
	m, ok := parseMessage(text)
	if !ok || !a.repl.Replica.Load() {
		return
	}
	e := event{Mark: format.Mark{Offset: a.repl.Stream.Offset(), Time: m.Time}, lastWrite: m.LastWrite, committed: m.Committed}
	if c := m.Cut; c != nil {
		e.layout = &c.Layout
		if b := a.branch; b != nil && (b.layout.Folder != c.Layout.Folder || b.recorder.failure() != nil) {
			a.abandon()
		}
		if a.branch == nil && c.Store == a.storeID && c.Layout.ReplID == a.repl.Identity().ID {
			a.beginReplica(&e, c.NewLayout)
		}
		if c.NewLayout { // the primary did not know the offset yet
			e.layout.Offset = e.Offset
		}
	}
	b := a.branch
	if b == nil {
		return
	}
	if m.End {
		a.finish(func() event { return e })
		return
	}
	if m.Cut != nil {
		b.layout, b.chain.base = e.layout, m.Cut.Base
	}
	b.chain.uploaded = max(b.chain.uploaded, m.Uploaded)
	b.markTime, b.markedAt = m.Time, time.Now()
	e.uploaded = b.chain.uploaded
	b.recorder.add(func() event { return e })
}

// beginReplica begins to record at a cut. A branch's first segment begins earlier, at its fork.
func (a *archiver) beginReplica(e *event, newLayout bool) {
	from := e.Offset
	if newLayout && e.layout.Number == 0 {
		from = e.layout.Fork
	}
	cursor, ok := a.repl.Stream.CursorAt(from)
	var inherited *chain
	if f := a.takeFork(e.layout.Lineage); f != nil {
		if f.offset() == from && f.parent == e.layout.Parent {
			inherited = f.chain
		}
		f.cursor.Close()
	}
	if ok {
		a.begin(e.layout, &fork{cursor: cursor, chain: inherited})
	}
}

// endReplica completes the last segment of a primary that is gone. Its time is by that primary's clock.
func (a *archiver) endReplica(offset int64) {
	b := a.branch
	b.observe(offset, time.Now())
	at := b.markTime + max(b.grewAt.Sub(b.markedAt).Milliseconds(), 0) + 1
	a.finish(func() event { return event{Mark: format.Mark{Offset: offset, Time: at}} })
}
