package verify

import (
	"bytes"
	"time"

	"clusternode/internal/snapshot"
	"clusternode/internal/verify/digest"
)

// Status is the verdict on a replica's data.
type Status struct {
	Time     int64 // Unix seconds of the last completed verification; 0 if there was none
	Mismatch bool
	Overdue  bool // the schedule has given no verdict for overdueIntervals
}

// Status returns the latest verdict.
func (s *Service) Status() Status {
	interval := s.interval()
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	status.Overdue = interval > 0 && time.Since(s.expected) > overdueIntervals*interval
	return status
}

// Pinged takes the argument of a PING from the node's primary. The caller has applied exactly the commands before it.
// tryGate runs a function under the gate, unless replication would have to wait for a long command.
func (s *Service) Pinged(text []byte, tryGate func(func()) bool) {
	text, ours := bytes.CutPrefix(text, messagePrefix)
	if !ours {
		return
	}
	switch m, valid := parse(text); {
	case !valid:
	case m.End == "":
		s.follow(m, tryGate)
	default:
		s.primaryEnded(m)
	}
}

func (s *Service) follow(m message, tryGate func(func()) bool) {
	j := s.add(m.ID)
	if j == nil {
		return
	}
	var scan *snapshot.Scan
	err := snapshot.ErrBusy
	id := s.o.Repl.Identity().ID
	tryGate(func() {
		if s.o.Repl.Identity().ID == id { // otherwise the node was promoted meanwhile, and may have taken writes
			scan, err = s.o.Snapshots.BeginScan()
		}
	})
	s.mu.Lock()
	j.scan = scan
	s.retry = s.retry && !m.Scheduled
	s.mu.Unlock()
	s.o.Tasks.Go(func() {
		r := resultOf(err)
		if err == nil {
			r = hash(scan, m)
		}
		s.mu.Lock()
		s.retry = s.retry || m.Scheduled && r.State == digest.Busy
		if r.State == digest.Done && len(m.List) == 0 {
			j.own = new(r.Sum)
			s.judgeLocked(j)
		}
		s.mu.Unlock()
		s.finish(j, r)
	})
}

func (s *Service) primaryEnded(m message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch j := s.findLocked(m.ID); {
	case j == nil:
	case m.End == digest.Done:
		j.primary = &m.Sum
		s.judgeLocked(j)
	case j.scan != nil:
		j.scan.Cancel()
	}
}

// judgeLocked sets the verdict when both sums are known, unless the data has been replaced since.
func (s *Service) judgeLocked(j *job) {
	if j.own == nil || j.primary == nil || s.findLocked(j.id) != j {
		return
	}
	mismatch := *j.own != *j.primary
	if mismatch && !s.status.Mismatch {
		s.unreported = true
		s.o.Log.Warning("The data of this replica differs from that of its master. Run 'clusternode cluster verify' to list the keys.")
	}
	s.expected = time.Now()
	s.status = Status{Time: s.expected.Unix(), Mismatch: mismatch}
}

// DataReplaced forgets everything about the data that a full resynchronization replaces.
func (s *Service) DataReplaced() {
	s.o.Snapshots.CancelScan() // it would keep the old data in memory, also if the node began it as a primary
	s.mu.Lock()
	defer s.mu.Unlock()
	s.jobs = nil
	s.status = Status{}
	s.expected = time.Now()
}
