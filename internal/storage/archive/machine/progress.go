package machine

import (
	"cmp"
	"time"

	"clusternode/internal/storage/archive/format"
)

// progress is what a machine remembers across branches.
type progress struct {
	latest  time.Time // see Status.LatestPoint
	since   time.Time // when the node began to need restore points; zero if it needs none
	gap     bool
	gaps    int64
	inUse   bool   // see State.InUse
	renamed string // the previous ID of the lineage, for the next branch
	// unmarked is the stream of a replica that has no branch.
	unmarked struct {
		growth
		since time.Time
	}
}

// restorable reports whether the store has a restore point of a primary's branch.
func (b *Branch) restorable() bool {
	return b.chain.base.exists() && b.lastUploaded.To > 0 && (b.proven || b.lastUploaded.Offset >= b.chain.base.Offset)
}

// Uploaded reports a segment of a primary's branch, which may have ended.
func (b *Branch) Uploaded(segment format.Name) {
	b.lastUploaded = segment
	b.chain.uploaded = max(b.chain.uploaded, segment.To)
}

func (m *Machine) noteGap(why error) {
	m.log(Warning, "The archive has a gap until the next base snapshot: %v", why)
	m.progress.gap = true
	m.progress.gaps++
}

func (m *Machine) noteProgress(in *Input) {
	p, b := &m.progress, m.branch
	p.inUse = p.inUse || b != nil && b.chain.base.exists()
	if in.Stream.Replica || !in.hasData() {
		p.latest, p.since, p.gap = time.Time{}, time.Time{}, false
		return
	}
	if p.since.IsZero() && in.WantsBranch() {
		p.since = in.Now
	}
	if b == nil || !b.restorable() || b.restart != "" {
		return
	}
	b.proven, p.gap = true, false
	if b.lastUploaded.To >= b.written && in.Stream.Offset == b.markEnd {
		p.latest = in.Now
	} else if end := time.UnixMilli(b.lastUploaded.End); end.After(p.latest) {
		p.latest = end
	}
}

// Status leaves out what only the spool knows.
func (m *Machine) Status(now time.Time, replica bool) Status {
	p, b, t := &m.progress, m.branch, &m.tasks.of
	st := Status{
		Gaps: p.gaps, StoreIDs: m.tasks.storeIDs, OldSpools: t[OldSpools].err,
		MaintenanceError: cmp.Or(t[TakeBase].err, t[Audit].err, t[Expire].err, t[Save].err, t[recording].err),
	}
	switch {
	case replica:
		st.State = Standby
	case p.since.IsZero():
		st.State = Idle
	case p.gap:
		st.State = Gap
	case b != nil && b.proven:
		st.State = Active
	default:
		st.State = Starting
	}
	if st.State != Standby && st.State != Idle {
		st.LatestPoint, st.Age = p.latest, max(now.Sub(cmp.Or(p.latest, p.since)), 0)
	}
	if m.identity.Seen {
		st.Lineage = m.identity.Lineage
	}
	if b != nil && b.chain.base.exists() {
		st.LastBase = time.UnixMilli(b.chain.base.Time)
	}
	if !m.leads() {
		st.Error = t[Probe].err
	}
	return st
}
