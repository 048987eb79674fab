package verify

import (
	"errors"
	"time"

	"clusternode/internal/snapshot"
	"clusternode/internal/verify/digest"
)

var errNotLeading = errors.New("it is not a serving primary with a connected replica, or a failover is in progress")

// lead scans the data of a primary, and has its replicas scan theirs.
func (s *Service) lead(begin message) digest.Result {
	var scan *snapshot.Scan
	var offset int64
	err := s.whileLeading(func() (err error) {
		if scan, err = s.o.Snapshots.BeginScan(); err == nil {
			begin.Time = time.Now().UnixMilli()
			offset = s.send(begin)
		}
		return err
	})
	if err != nil {
		return resultOf(err)
	}
	r := hash(scan, begin)
	r.Offset = offset
	err = s.whileLeading(func() error {
		r.End = s.send(message{Request: digest.Request{ID: begin.ID}, End: r.State, Sum: r.Sum})
		return nil
	})
	if err != nil {
		return resultOf(err)
	}
	if r.State == digest.Done && len(begin.List) == 0 {
		s.mu.Lock()
		s.status = Status{} // a promoted replica keeps its verdict until its own replicas get one
		s.mu.Unlock()
	}
	return r
}

// whileLeading calls f under the gate.
func (s *Service) whileLeading(f func() error) error {
	err := errNotLeading
	s.o.Keyspace.Gate(func() {
		if s.o.Leading() {
			err = f()
		}
	})
	return err
}

// send returns the offset after the message.
func (s *Service) send(m message) int64 {
	defer s.o.Repl.Stream.Wake()
	return s.o.Repl.Stream.Append(-1, -1, m.command())
}
