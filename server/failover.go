package server

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/replication"
)

// FAILOVER hands the place of the primary over to a replica: writes are held back
// until that has everything (waiting-for-sync); then this node follows it, and
// tells it by PSYNC ... FAILOVER to take over (failover-in-progress). When the
// other one has answered, the clients go on, and are redirected or refused by a
// replica.

// failoverState is how far a failover is.
type failoverState int32

const (
	noFailover failoverState = iota
	failoverWaits
	failoverRuns
)

// String is the word of INFO.
func (t failoverState) String() string {
	return [...]string{"no-failover", "waiting-for-sync", "failover-in-progress"}[t]
}

// failover is the failover under way. It changes under the gate.
type failover struct {
	at atomic.Int32 // a failoverState

	mu sync.Mutex
	// guarded by mu
	host  string // of the replica that shall take over; "": any
	port  int
	until time.Time // zero: no timeout
	force bool
}

func (o *failover) state() failoverState { return failoverState(o.at.Load()) }

// failoverTarget is a replica that may take over.
type failoverTarget struct {
	host   string // as it says, or where it comes from
	port   int    // where it listens
	online bool   // it gets the stream
	acked  int64  // offset that it has
}

// failoverState is master_failover_state.
func (s *Server) failoverState() string { return s.failover.state().String() }

// handingOver reports whether the node has become a replica of the one that shall
// take over, which has not agreed yet.
func (s *Server) handingOver() bool { return s.failover.state() == failoverRuns }

// handsOver reports whether the follower asks its primary to become one.
func (o *failover) handsOver(f *follower) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.state() == failoverRuns && o.host == f.host && o.port == f.port
}

// handleFailover is FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT ms]. The
// world is stopped.
func (s *Server) handleFailover(x *command.Ctx) {
	if s.env.Cluster != nil {
		x.W.Error("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
		return
	}
	call, problem := command.ParseFailover(x.Args)
	if call.Abort {
		if s.failover.state() == noFailover {
			x.W.Error("ERR No failover in progress.")
			return
		}
		s.abortFailover("Failover manually aborted")
		x.W.OK()
		return
	}
	if problem == "" {
		problem = s.failoverRefusal(&call)
	}
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.beginFailover(&call)
	x.W.OK()
}

// failoverRefusal is why the failover cannot begin, "" if it can.
func (s *Server) failoverRefusal(call *command.FailoverCall) string {
	if s.failover.state() != noFailover {
		return "ERR FAILOVER already in progress."
	}
	if s.repl.Replica.Load() {
		return "ERR FAILOVER is not valid when server is a replica."
	}
	targets := s.failoverTargets()
	if len(targets) == 0 {
		return "ERR FAILOVER requires connected replicas."
	}
	if text := call.Incomplete(); text != "" {
		return text
	}
	if call.Host == "" {
		return ""
	}
	t := findTarget(targets, call.Host, call.Port)
	switch {
	case t == nil:
		return "ERR FAILOVER target HOST and PORT is not a replica."
	case !t.online:
		return "ERR FAILOVER target replica is not online."
	}
	return ""
}

func findTarget(targets []failoverTarget, host string, port int) *failoverTarget {
	for i := range targets {
		if targets[i].host == host && targets[i].port == port {
			return &targets[i]
		}
	}
	return nil
}

// beginFailover holds writes back and waits for the replica.
func (s *Server) beginFailover(call *command.FailoverCall) {
	if call.Host == "" {
		s.log.Notice("FAILOVER requested to any replica.")
	} else {
		s.log.Notice("FAILOVER requested to %s:%d.", call.Host, call.Port)
	}
	o := &s.failover
	o.mu.Lock()
	o.host, o.port, o.force, o.until = call.Host, call.Port, call.Force, time.Time{}
	if call.Timeout > 0 {
		o.until = time.Now().Add(time.Duration(min(call.Timeout, maxPause)) * time.Millisecond)
	}
	o.mu.Unlock()
	o.at.Store(int32(failoverWaits))
	s.pause.hold(pauseFailover)
	s.tasks.Go(s.watchFailover)
}

// watchFailover looks each tenth of a second how far the replica is, until the
// wait for it is over.
func (s *Server) watchFailover() {
	every := time.NewTicker(tickEvery)
	defer every.Stop()
	for s.failover.state() == failoverWaits {
		select {
		case <-every.C:
			if s.failoverDue() {
				s.ks.Gate(s.stepFailover)
			}
		case <-s.life.stopping:
			return
		}
	}
}

// failoverDue reports whether the wait may be over.
func (s *Server) failoverDue() bool {
	targets, offset := s.failoverTargets(), s.repl.Stream.Offset()
	o := &s.failover
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lateLocked() || o.caughtUpLocked(targets, offset) != nil
}

// lateLocked reports whether the time is up. The caller has mu.
func (o *failover) lateLocked() bool { return !o.until.IsZero() && !time.Now().Before(o.until) }

// caughtUpLocked is the replica that may take over now, because it has everything
// up to the offset; nil if there is none. The caller has mu.
func (o *failover) caughtUpLocked(targets []failoverTarget, offset int64) *failoverTarget {
	if o.host != "" {
		if t := findTarget(targets, o.host, o.port); t != nil && t.acked == offset {
			return t
		}
		return nil
	}
	for i := range targets {
		if targets[i].online && targets[i].acked == offset {
			return &targets[i]
		}
	}
	return nil
}

// stepFailover hands over if the replica has everything, or the time is up. The
// world is stopped.
func (s *Server) stepFailover() {
	o := &s.failover
	if o.state() != failoverWaits {
		return
	}
	targets, offset := s.failoverTargets(), s.repl.Stream.Offset()
	o.mu.Lock()
	late, force := o.lateLocked(), o.force
	t := o.caughtUpLocked(targets, offset)
	if !late && t != nil {
		o.host, o.port = t.host, t.port
	}
	host, port := o.host, o.port
	o.mu.Unlock()
	switch {
	case late && !force:
		s.abortFailover("Replica never caught up before timeout")
		return
	case late:
		s.log.Notice("FAILOVER to %s:%d time out exceeded, failing over.", host, port)
	case t == nil:
		return
	default:
		s.log.Notice("Failover target %s:%d is synced, failing over.", host, port)
	}
	o.at.Store(int32(failoverRuns))
	s.followLocked(host, port)
}

// abortFailover ends the failover; if the node has become a replica for it, it is
// a primary again. The world is stopped.
func (s *Server) abortFailover(why string) {
	o := &s.failover
	o.mu.Lock()
	host, port := o.host, o.port
	o.mu.Unlock()
	if host == "" {
		s.log.Notice("FAILOVER to any replica aborted: %s", why)
	} else {
		s.log.Notice("FAILOVER to %s:%d aborted: %s", host, port, why)
	}
	if o.state() == failoverRuns {
		s.followNobodyLocked()
	}
	s.endFailover()
}

// endFailover lets the clients go on. The world is stopped.
func (s *Server) endFailover() {
	o := &s.failover
	o.at.Store(int32(noFailover))
	o.mu.Lock()
	o.host, o.port, o.force, o.until = "", 0, false, time.Time{}
	o.mu.Unlock()
	s.pause.release(pauseFailover)
}

// handedOver is told how the primary of a follower has answered: if that was the
// one that shall take over, the failover is done, or has failed. Before it has
// answered, the follower tries again.
func (s *Server) handedOver(f *follower, a replication.Answer, err error) {
	if !s.failover.handsOver(f) {
		return
	}
	var refused *replication.RefusedError
	switch {
	case err == nil && (a.Kind == replication.AnswerContinue || a.Kind == replication.AnswerFull):
		f.during(s.endFailover)
	case err == nil || errors.As(err, &refused):
		f.during(func() { s.abortFailover("Failover target rejected psync request") })
	}
}
