package proxy

import (
	"context"
	"sync/atomic"
	"time"
)

// forever is a wait without a timeout.
const forever time.Duration = -1

// turnBytes is how much a session reads and writes before it lets others run.
const turnBytes = 256 << 10

// contendedTurnBytes replaces turnBytes while other sessions of its tenant wait for their turn.
const contendedTurnBytes = 32 << 10

// await suspends the session until its client or a backend has news, someone calls wake, or about d has passed. It may
// also return for no reason. Only news that arrives later ends it, so the caller must have tried its pipe first.
// A session that listens is also woken by a new view.
func (s *session) await(d time.Duration) error {
	s.sendPending()
	if s.doing != Idle {
		s.watchInput()
	}
	if s.report(); s.killed() {
		return errEnd
	}
	if s.listens() {
		s.followView()
	}
	if d >= alarmTick {
		s.g.alarms.set(&s.alarm, d)
	} else if d != forever {
		defer time.AfterFunc(d, s.wake).Stop()
	}
	s.suspend()
	return nil
}

func (s *session) suspend() {
	s.yield(struct{}{})
	s.now = time.Now()
	if s.tenant() == 0 { // the work of a tenant's sessions adds up, or many of them could each stay just below a turn
		s.turn = 0
	}
}

func (s *session) wakeAfter(d time.Duration) { time.AfterFunc(d, s.wake) }

// spend counts n bytes of work, and lets other sessions run when the turn is over.
func (s *session) spend(n int) {
	s.turn += n
	contended := s.turn >= contendedTurnBytes && s.tenant() != 0 && s.g.bulk.has(s.tenant())
	if s.turn < turnBytes && !contended {
		return
	}
	s.turn = 0
	s.report()
	var resumed atomic.Bool
	proceed := func() {
		resumed.Store(true)
		s.wake()
	}
	relays := n > 0 && s.doing != Busy && s.listens() // publishers do not wait for a subscriber
	if s.tenant() != 0 && !relays {
		s.g.bulk.add(s.tenant(), proceed)
	} else {
		proceed()
	}
	s.suspend()
	for !resumed.Load() {
		s.suspend()
	}
	s.wake() // the caller has not seen the news that came meanwhile
}

// killed reports whether the node has closed the client, as after CLIENT KILL, at a limit, or at shutdown.
func (s *session) killed() bool { return s.local.link.Err() != nil }

// residentSpare is how much unused capacity of a query buffer counts as memory, because it may have been used before.
const residentSpare = 32 << 20

// report has the node apply its limits to the session.
func (s *session) report() {
	u := Usage{
		State: s.doing, Active: s.active, Subscribed: s.subs.any(), Command: s.lastCommand,
		Input: s.in.ahead.Len() + s.tx.size(), Output: max(s.pending.Len()+len(s.delayed), s.captured),
	}
	if s.doing == Idle { // otherwise these are complete commands, which count on the nodes that execute them
		u.Input += len(s.unparsed)
	} else {
		u.InFlight = len(s.unparsed) + len(s.args)*ArgumentBytes
	}
	if cap(s.unparsed) > largeBuffer {
		u.InFlight += min(cap(s.unparsed)-len(s.unparsed), residentSpare)
	}
	u.InFlight += s.in.growth + s.tx.inFlight + s.tx.extra + s.parser.Arguments()*ArgumentBytes
	s.active = false
	s.login.Report(u)
}

// viewWatch wakes a session when a view is replaced.
type viewWatch struct {
	routes *routes
	stop   func() bool
}

func (w *viewWatch) end() {
	if w.stop != nil {
		w.stop()
	}
}

// followView has the session woken once for each view that it has not seen yet.
func (s *session) followView() {
	r := s.p.routes.Load()
	if r == s.viewWatch.routes {
		return
	}
	s.viewWatch.end()
	s.viewWatch = viewWatch{r, context.AfterFunc(r.current, s.wake)}
	s.wake() // the caller may have looked at an older one
}

// offload runs f on a goroutine, and waits for it. f may use the session's memory, but not its pipes or its login.
// If it can wait for long, it must end with s.ctx.
func (s *session) offload(f func()) { s.offloadWhile(f, func() {}) }

// offloadDial is offload for a function that does not use the session's memory, so that messages can flow meanwhile.
func (s *session) offloadDial(f func()) {
	s.offloadWhile(f, func() {
		_ = s.relayDuring(nil, true) // the next call returns the same error
		s.sendPending()
		s.report()
	})
}

func (s *session) offloadWhile(f, meanwhile func()) {
	var done atomic.Bool
	go func() {
		f()
		done.Store(true)
		s.wake()
	}()
	for !done.Load() {
		if meanwhile(); s.killed() {
			s.cancel()
		}
		s.suspend()
	}
	s.wake() // as in spend
}

// sleep waits, but not beyond a change of the view. As with CLIENT PAUSE, the commands of a client that gives up
// meanwhile are dropped, because it may have sent newer ones on another connection.
func (s *session) sleep(d time.Duration) error {
	s.now = time.Now()
	for end := s.now.Add(d); s.now.Before(end) && s.routes.current.Err() == nil; {
		if err := s.flush(); err != nil {
			return err
		}
		if s.readAhead(); s.in.ended {
			return errEnd
		}
		if err := s.relayDuring(nil, true); err != nil {
			return err
		}
		s.followView()
		if err := s.await(min(end.Sub(s.now), alarmTick-1)); err != nil {
			return err
		}
	}
	if s.readAhead(); s.in.ended {
		return errEnd
	}
	s.useRoutes()
	return nil
}
