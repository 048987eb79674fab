package machine

import (
	"time"

	"clusternode/internal/storage/archive/format"
)

const (
	// A base is due early when the stream since the last one exceeds both limits. That bounds the time of a restore.
	outgrownFactor = 4
	outgrownBytes  = 1 << 30
	// replicaPolls is how often a primary finds the turn free before it stops waiting for a replica to take the base.
	replicaPolls = 10
	// maxBusyPolls times the poll interval is the longest pause while other nodes have the turn. A replica must not miss its chance.
	maxBusyPolls = replicaPolls - 3
	maxBaseRetry = 5 * time.Minute
)

type baseSchedule struct {
	next                 time.Time // of an attempt
	backoff              time.Duration
	freePolls, busyPolls int // in a row
}

func canSnapshot(in *Input) bool {
	differsFromPrimary := in.Diverged || in.Mismatch && in.Stream.Replica || in.Stream.Replaced
	return !in.Stopping && !in.Loading && !in.Unconfirmed && !differsFromPrimary
}

func (m *Machine) scheduleBase(in *Input) {
	t, b := &m.tasks, m.branch
	if b == nil {
		m.report(TakeBase, nil)
		return
	}
	if t.of[SeekBase].running || t.of[TakeBase].running || in.Now.Before(t.bases.next) || !canSnapshot(in) || b.restart != "" {
		return
	}
	if b.layout.Shared != in.SharedID { // BaseBegins would refuse
		return
	}
	last := b.chain.base
	grown := in.Stream.Offset - last.Offset
	old := in.Now.Sub(time.UnixMilli(last.Time)).Abs() >= in.BaseInterval
	outgrown := grown >= max(outgrownFactor*last.Size, outgrownBytes)
	// A standby would hold the turn for as long as an upload across regions takes.
	takesTurns := b.primary || !in.Standby
	switch {
	// A branch's first base is tried once during an outage, because it may fit into the spool.
	case b.primary && (!last.exists() || last.Keys != in.Keys) && (!in.Spool.Failing || !b.baseTried):
		b.baseTried = true
		m.run(Run{Task: TakeBase})
	case !in.Spool.Failing && last.exists() && grown > 0 && (old || outgrown) && takesTurns:
		m.run(Run{Task: SeekBase})
	case !in.Spool.Failing:
		t.bases = baseSchedule{}
		m.report(TakeBase, nil)
	}
}

func (m *Machine) baseDone(in *Input, r Run, result Result) {
	s, b := &m.tasks.bases, m.branch
	if r.Branch != b {
		*s = baseSchedule{}
		m.emit(Wake{})
		return
	}
	switch {
	case result.Base.exists():
		*s = baseSchedule{}
		m.setBase(in, r, result.Base)
	case result.Err != nil:
		s.backoff = min(s.backoff*3/2+in.poll(), maxBaseRetry)
	case result.TurnBusy:
		s.freePolls, s.busyPolls = 0, min(s.busyPolls+1, maxBusyPolls)
	case r.Task == SeekBase:
		s.freePolls, s.busyPolls = s.freePolls+1, 0
		if !b.primary || in.Replicas <= in.Standbys || s.freePolls >= replicaPolls {
			m.run(Run{Task: TakeBase, Routine: true})
			return
		}
	}
	if result.Err == nil {
		s.backoff = 0
	}
	m.report(TakeBase, result.Err)
	jitter := time.Duration(m.random.Int64N(int64(in.poll())))
	s.next = in.Now.Add(time.Duration(max(s.busyPolls, 1))*in.poll() + jitter + s.backoff)
}

func (m *Machine) setBase(in *Input, r Run, base Base) {
	b := m.branch
	if r.Task == SeekBase { // the other node's clock must not decide when the next one is due
		base.Time, base.Keys = in.Now.UnixMilli(), r.Base.Keys
	}
	if b.renewing { // this base is older than the request for a new one
		base.Keys = ""
	}
	b.chain.base = base
	if b.dirtySince.IsZero() { // the next cut tells the replicas
		b.dirtySince = in.Now
	}
}

// Renewal has the older objects that the points after a base snapshot need. They are uploaded again with it, so that a
// lifecycle rule does not delete them first.
type Renewal struct {
	Layout *format.Layout // nil if its first upload is not over
	Shared bool           // the state of Settings.SharedID
}

// BaseBegins reports whether a snapshot of the present data can be the base of a task. The stream must not grow meanwhile.
func (m *Machine) BaseBegins(in *Input, r Run) (renewal Renewal, ok bool) {
	b := m.branch
	if b != r.Branch || in.Stream.ID != b.layout.ReplID || !canSnapshot(in) || b.layout.Shared != in.SharedID {
		return renewal, false
	}
	b.renewing = false
	if b.chain.uploaded > b.layout.Offset {
		renewal.Layout = b.layout
	}
	renewal.Shared = in.SharedID != ""
	if b.primary && !in.Draining { // restore points begin with the next segment
		m.mark(in, true)
	}
	return renewal, true
}

// RenewBase makes a primary take a base snapshot, because the latest one may come from a replica with other data.
func (m *Machine) RenewBase() {
	if m.leads() {
		m.branch.chain.base.Keys = "" // like a change of the encryption key, this survives a failover and leaves no gap
		m.branch.renewing = true
		m.tasks.bases.next = time.Time{}
	}
}
