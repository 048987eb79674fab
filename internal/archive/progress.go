package archive

import (
	"cmp"
	"time"

	"clusternode/internal/archive/format"
)

// progress is what an archiver remembers across branches.
type progress struct {
	latest  time.Time // see Status.LatestPoint
	since   time.Time // when the node began to need restore points; zero if it needs none
	gap     bool
	renamed string // for the next branch
	// unmarked is the stream of a replica that has no branch.
	unmarked struct {
		following
		since time.Time
	}
	failing bool // the log has said so; owned by the goroutine of run
}

// restorable reports whether the store has a restore point of a primary's branch.
func (b *branch) restorable() bool {
	return b.chain.base.exists() && b.lastUploaded.To > 0 && (b.proven || b.lastUploaded.Offset >= b.chain.base.Offset)
}

func (a *archiver) uploaded(b *branch, segment format.Name) {
	a.mu.Lock()
	defer a.mu.Unlock()
	b.lastUploaded = segment
	b.chain.uploaded = max(b.chain.uploaded, segment.To)
}

func (a *archiver) noteGap(why error) {
	a.log.Warning("The archive has a gap until the next base snapshot: %v", why)
	a.progress.gap = true
	a.gaps.Add(1)
}

func (a *archiver) noteProgress(n *Node, now time.Time) {
	a.chores.stopping.Store(n.Stopping)
	p, b := &a.progress, a.branch
	if a.repl.Replica.Load() || !n.hasData() {
		p.latest, p.since, p.gap = time.Time{}, time.Time{}, false
		return
	}
	if p.since.IsZero() && n.wantsBranch() {
		p.since = now
	}
	if b == nil || !b.restorable() {
		return
	}
	b.proven, p.gap = true, false
	if b.lastUploaded.To >= b.written && a.repl.Stream.Offset() == b.markEnd {
		p.latest = now
	} else if end := time.UnixMilli(b.lastUploaded.End); end.After(p.latest) {
		p.latest = end
	}
}

// storeError is why uploads fail at present, or nil.
func (a *archiver) storeError() error {
	_, err := a.queue.State()
	if base := a.chores.baseQueue.Load(); err == nil && base != nil {
		_, err = base.State()
	}
	return err
}

func (a *archiver) logStoreState() {
	err := a.storeError()
	if err != nil && !a.progress.failing {
		a.log.Warning("Uploads to the archive fail, and are retried: %v", err)
	} else if err == nil && a.progress.failing {
		a.log.Notice("Uploads to the archive work again")
	}
	a.progress.failing = err != nil
}

// Status never waits for the store or the keyspace.
func (s *Service) Status() Status {
	c := &s.counters
	st := Status{State: Off, PendingBytes: c.Pending.Load(), UploadedBytes: c.Uploaded.Load(), Failures: c.Failures.Load(), Gaps: s.gaps.Load()}
	if r := s.refusal.Load(); r != nil {
		st.State, st.Age, st.Error = Starting, time.Since(r.since), r.err.Error()
	} else if s.cfg.String("archive-url") != "" {
		st.State = Idle
		s.locked(func(a *archiver) { a.describe(&st) })
	}
	return st
}

func (a *archiver) describe(st *Status) {
	p, b := &a.progress, a.branch
	switch {
	case a.repl.Replica.Load():
		st.State = Standby
	case p.since.IsZero():
	case p.gap:
		st.State = Gap
	case b != nil && b.proven:
		st.State = Active
	default:
		st.State = Starting
	}
	if st.State != Standby && st.State != Idle {
		st.LatestPoint, st.Age = p.latest, max(time.Since(cmp.Or(p.latest, p.since)), 0)
	}
	if a.identity.seen {
		st.Lineage = a.identity.Lineage
	}
	if b != nil && b.chain.base.exists() {
		st.LastBase = time.UnixMilli(b.chain.base.Time)
	}
	st.BaseInProgress = a.chores.baseQueue.Load() != nil
	for c := range choreCount {
		if text := a.chores.errors[c].Load(); text != nil && c == probing {
			st.Error = *text
		} else if text != nil {
			st.MaintenanceError = cmp.Or(st.MaintenanceError, *text)
		}
	}
	if err := a.storeError(); err != nil {
		st.Error = err.Error()
	}
}
