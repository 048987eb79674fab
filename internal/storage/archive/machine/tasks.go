package machine

import (
	"errors"
	"fmt"
	"time"

	"clusternode/internal/storage/archive/format"
)

// Task is background work. One of each kind runs at a time, and Status reports its last error.
type Task int

const (
	Probe     Task = iota // tests the store, and finds its IDs
	SeekBase              // looks for a base snapshot of another node, and at the turn
	TakeBase              // calls BaseBegins at the moment of its snapshot
	Audit                 // checks that the store has what the branch needs, and that no other server writes the shard
	Expire                // applies the retention
	Save                  // writes Run.State to the disk
	OldSpools             // looks for the spools of other URLs
	recording             // is never run
	taskCount
)

var failureTexts = [taskCount]string{
	Probe:     "cannot write to the store",
	TakeBase:  "the base snapshot failed",
	Audit:     "cannot list the archive",
	Expire:    "cannot apply the retention",
	Save:      "cannot save state.json",
	OldSpools: "writes for a previous archive-url are not uploaded",
	recording: "this replica's data is not archived",
}

// ErrSuperseded begins the error of an Audit that has found a branch of a later promotion.
var ErrSuperseded = errors.New("another region of this cluster was promoted")

// Result is how a task has ended.
type Result struct {
	Err        error
	StoreIDs   []string // of Probe
	Base       Base     // that was found or uploaded, or zero
	TurnBusy   bool     // of SeekBase
	Incomplete bool     // of Audit: objects are missing
	Copy       bool     // of Audit: another server continues the same data
}

const (
	// The times between probes and between audits grow, up to these. A primary's uploads test the store too.
	maxReplicaProbeEvery = time.Hour
	maxPrimaryProbeEvery = 6 * time.Hour
	maxAuditEvery        = time.Hour
	maxExpireEvery       = 6 * time.Hour
	// A promoted standalone server waits this long for its old primary to be demoted, before it takes itself for a copy.
	splitBrainWait = 10 * time.Minute
)

type tasks struct {
	of [taskCount]struct {
		running  bool
		ended    time.Time // zero if it is due
		failures int       // in a row
		err      string
	}
	bases      baseSchedule
	auditAt    time.Time // of an extra audit, or zero
	saved      State
	storeIDs   []string
	storeSince time.Time
}

// report records how a task has ended, and logs the first of a series of errors.
func (m *Machine) report(task Task, err error) {
	t := &m.tasks.of[task]
	if err == nil {
		t.err, t.failures = "", 0
		return
	}
	t.err = fmt.Sprintf("%s: %v", failureTexts[task], err)
	if errors.Is(err, ErrSuperseded) { // the task itself has worked
		t.err = err.Error()
	}
	if t.failures == 0 {
		m.log(Warning, "Archive: %s", t.err)
	}
	t.failures++
}

func (m *Machine) run(r Run) {
	if b := m.branch; b != nil {
		r.Branch, r.Header, r.Base, r.Uploaded = b, b.layout.Branch, b.chain.base, b.chain.uploaded
	}
	m.tasks.of[r.Task].running = true
	m.emit(r)
}

// repeat runs a task at an interval, and sooner after a failure.
func (m *Machine) repeat(in *Input, task Task, every time.Duration) {
	t := &m.tasks.of[task]
	if t.failures > 0 {
		every = min(every, time.Duration(t.failures)*in.poll())
	}
	if !t.running && in.Now.Sub(t.ended) >= max(every, in.poll()) {
		m.run(Run{Task: task, HasRegion: in.HasRegion})
	}
}

func (m *Machine) schedule(in *Input) {
	t := &m.tasks
	save := &t.of[Save]
	if state := m.State(in); state != t.saved && state.Lineage != "" && !save.running && (save.failures == 0 || in.Now.Sub(save.ended) >= idleFactor*in.poll()) {
		m.run(Run{Task: Save, State: state})
	}
	if old := &t.of[OldSpools]; old.ended.IsZero() || old.failures > 0 {
		m.repeat(in, OldSpools, idleFactor*in.poll())
	}
	m.repeat(in, Probe, m.probeInterval(in))
	m.scheduleBase(in)
	m.scheduleUpkeep(in)
}

func (m *Machine) probeInterval(in *Input) time.Duration {
	age := in.Now.Sub(m.tasks.storeSince) // nodes that start together may each create an ID
	switch {
	case m.options.Directory: // a mount can disappear without an error
		return min(age, idleFactor*in.poll())
	case m.leads():
		return min(max(age, time.Minute), maxPrimaryProbeEvery)
	}
	return min(max(age, time.Minute), maxReplicaProbeEvery)
}

func (m *Machine) scheduleUpkeep(in *Input) {
	t, b := &m.tasks, m.branch
	expires := m.leads() && (!m.options.Clustered || in.Janitor)
	if !expires {
		m.report(Expire, nil)
	}
	if !m.leads() {
		m.report(Audit, nil)
		return
	}
	if in.Spool.Failing || !b.restorable() || t.of[Audit].running || t.of[Expire].running {
		return
	}
	if !t.auditAt.IsZero() && !in.Now.Before(t.auditAt) {
		t.auditAt, t.of[Audit].ended = time.Time{}, time.Time{}
	}
	age, every := in.Now.Sub(b.began), min(in.Retention/24, maxExpireEvery)
	m.repeat(in, Audit, min(age*3/4, maxAuditEvery))
	if expires && !t.of[Audit].running && age >= min(every, time.Minute) {
		m.repeat(in, Expire, every)
	}
}

// ObjectLost reports an object that the spool could not upload. It does not use in.Node.
func (m *Machine) ObjectLost(in *Input) { m.tasks.auditAt = in.Now }

// Done takes the result of a task.
func (m *Machine) Done(in *Input, r Run, result Result) {
	t := &m.tasks
	t.of[r.Task].running, t.of[r.Task].ended = false, in.Now
	if r.Task == SeekBase || r.Task == TakeBase {
		m.baseDone(in, r, result)
		return
	}
	m.report(r.Task, result.Err)
	switch {
	case result.Err != nil:
	case r.Task == Save:
		t.saved = r.State
	case r.Task == Probe:
		if t.storeIDs == nil || format.OtherStore(t.storeIDs, result.StoreIDs) {
			t.storeSince, t.auditAt = in.Now, in.Now
		}
		t.storeIDs, m.progress.inUse = result.StoreIDs, true
	case r.Task == Audit && r.Branch == m.branch:
		m.audited(in, r, result)
	}
}

func (m *Machine) audited(in *Input, r Run, result Result) {
	b, certainAt := m.branch, m.branch.began
	if r.Header.Standalone && !r.Header.MayBeFailover() { // Sentinel may be about to demote it
		certainAt = certainAt.Add(3 * idleFactor * in.MaxDelay)
	} else if r.Header.Standalone {
		certainAt = certainAt.Add(splitBrainWait)
	}
	if result.Copy && in.Now.Before(certainAt) {
		m.tasks.auditAt = certainAt
	} else if result.Copy {
		m.log(Warning, "Another server is writing to lineage %s of the archive. This one is a copy of it, and begins a new lineage", r.Header.Lineage)
		if r.Header.Standalone {
			b.restart = format.Moved
			return
		}
		if short(in.Cluster) == r.Header.Lineage {
			m.emit(LeaveLineage{in.Cluster})
		}
	}
	if result.Incomplete && b.chain.base == r.Base { // a later base lets older objects expire
		m.noteGap(errors.New("objects are missing from the store"))
		b.restart, b.chain.base = format.Stopped, Base{}
		m.progress.latest = time.Time{}
	}
}
