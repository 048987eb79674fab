package replica

import (
	"errors"
	"time"

	"clusternode/internal/datasafety/discard"
	"clusternode/replication"
)

// Package discard decides whether a snapshot may replace the node's data.

// The cluster bus may bring the news about a primary a little later than its snapshot begins.
const (
	verdictPatience = 5 * time.Second
	verdictPoll     = 5 * time.Millisecond
)

// Cluster is a cluster node's view of its primary. Its methods are called with no lock held.
type Cluster interface {
	// Sender describes the primary, as confirmed after since.
	Sender(since time.Time) discard.Sender
	// RefusesPrimary reports, without waiting, whether Sender would say that the primary went back.
	RefusesPrimary() bool
}

// SetCluster makes the link check its primary before a full resynchronization. Call it before Start.
func (l *Link) SetCluster(c Cluster) { l.cluster = c }

// judge returns the verdict on replacing the data with a snapshot of the primary.
func (f *follower) judge(continues bool) discard.Verdict {
	l, since := f.link, time.Now()
	for {
		e := discard.Evidence{Path: discard.Snapshot, Empty: l.ks.Empty(), Continues: continues}
		if l.cluster != nil && (!e.Empty || l.cluster.RefusesPrimary()) {
			e.Sender = new(l.cluster.Sender(since))
		}
		e.Redundant = !e.Empty && l.servedElsewhere != nil && l.servedElsewhere()
		v := discard.Decide(e)
		if v.Action != discard.Wait || time.Since(since) > verdictPatience || f.ctx.Err() != nil {
			f.noteVerdict(v)
			return v
		}
		time.Sleep(verdictPoll)
	}
}

func (f *follower) noteVerdict(v discard.Verdict) {
	l := f.link
	if v.Action != discard.Refuse {
		l.refusal.Store(nil)
	} else if f.ctx.Err() == nil && l.refusal.Swap(&v.Reason) == nil {
		l.log.Warning("This replica keeps its data and does not synchronize, because %s. Run 'clusternode cluster check' for the remedy.", v.Reason)
	}
}

// refuses reports whether a refusal still holds. It is asked before each connection, which would cost the primary a snapshot.
func (f *follower) refuses() bool {
	l := f.link
	refused := l.refusal.Load() != nil || l.cluster != nil && l.cluster.RefusesPrimary()
	return refused && f.judge(false).Action == discard.Refuse
}

// admitSnapshot returns an error unless the snapshot that a announces may replace the data.
func (f *follower) admitSnapshot(a replication.Answer) error {
	l := f.link
	later := a.ID == l.repl.Identity().ID && a.Offset >= l.repl.Stream.Offset() && !l.Edited()
	streamID, _ := l.StreamPosition()
	f.verdict = f.judge(later || a.Covers && streamID != "")
	if !f.verdict.Allows() {
		return errors.New("this replica keeps its data, because " + f.verdict.Reason)
	}
	return nil
}
