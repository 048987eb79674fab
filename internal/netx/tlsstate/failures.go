package tlsstate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"clusternode/internal/netx"
)

// handshakeLogEvery is the least time between two warnings with the same reason.
const handshakeLogEvery = time.Minute

// handshakeLog limits the warnings about failed handshakes.
type handshakeLog struct {
	mu      sync.Mutex
	reasons map[string]loggedReason // guarded by mu
}

type loggedReason struct {
	at         time.Time
	suppressed int
}

// admit reports whether a failure is logged, and how many were not since the last one.
func (l *handshakeLog) admit(reason string, now time.Time) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reasons == nil {
		l.reasons = map[string]loggedReason{}
	}
	last := l.reasons[reason]
	if now.Sub(last.at) < handshakeLogEvery {
		l.reasons[reason] = loggedReason{last.at, last.suppressed + 1}
		return 0, false
	}
	l.reasons[reason] = loggedReason{at: now}
	return last.suppressed, true
}

// LogHandshakeFailure logs err if it is a failed TLS handshake.
func (s *State) LogHandshakeFailure(what string, err error) {
	var failure *netx.HandshakeError
	if !errors.As(err, &failure) {
		return
	}
	if !failure.Closed() {
		if suppressed, ok := s.failures.admit(failure.Reason, time.Now()); ok {
			more := ""
			if suppressed > 0 {
				more = fmt.Sprintf("; %d more since the last such message", suppressed)
			}
			s.log.Warning("%s: %v%s", what, err, more)
			return
		}
	}
	s.log.Verbose("%s: %v", what, err)
}

// AdmitWarning reports whether a failed handshake with this reason may be logged as a warning now.
func (s *State) AdmitWarning(reason string) bool {
	_, ok := s.failures.admit(reason, time.Now())
	return ok
}

// FailureReasons returns the reasons for which handshakes have failed so far.
func (s *State) FailureReasons() []string {
	s.failures.mu.Lock()
	defer s.failures.mu.Unlock()
	return slices.Sorted(maps.Keys(s.failures.reasons))
}
