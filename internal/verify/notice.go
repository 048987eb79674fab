package verify

import "clusternode/resp"

// A replica sends a notice to its primary as an option of REPLCONF ACK. Redis and older releases ignore it.
const (
	retryNotice    = "verify-retry"    // repeat the scheduled verification
	mismatchNotice = "verify-mismatch" // the replica has just found that its data differs
)

// Notices returns the commands that a replica has to send to its primary, or nil. Their offset of 0 acknowledges nothing.
func (s *Service) Notices() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var w resp.Writer
	if s.retry {
		w.Strings([]string{"REPLCONF", "ACK", "0", retryNotice, "1"})
	}
	if s.unreported {
		w.Strings([]string{"REPLCONF", "ACK", "0", mismatchNotice, "1"})
	}
	s.retry, s.unreported = false, false
	return w.Buf
}

// Acknowledged takes a replica's REPLCONF ACK, and reports whether it announces a mismatch.
func (s *Service) Acknowledged(args [][]byte) (mismatch bool) {
	if len(args) != 5 {
		return false
	}
	switch string(args[3]) {
	case retryNotice:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.retry = true
	case mismatchNotice:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unreported = s.o.Repl.Replica.Load() // a replica passes it on
		return true
	}
	return false
}
