package proxy

import (
	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// This file has the steps of a transaction that involve the login or the session's other components.

// reject replies an error to a command that did not run, which aborts an open transaction.
func (s *session) reject(spec *core.Spec, text string) error {
	if spec == nil || s.p.kinds[spec.ID()] != exec {
		s.tx.abort()
		return s.fail(text)
	}
	if err := s.fail(execAborted(text)); err != nil {
		return err
	}
	return s.tx.end()
}

// queuingBytes is the work of queuing a command, for spend.
const queuingBytes = 128

// queue makes the checks that need no data. The owner makes them again, with the others, at EXEC.
func (s *session) queue(c call, k kind) error {
	s.spend(queuingBytes)
	if c.spec.Is(core.NoMulti) || k == replyMode {
		return s.reject(c.spec, resp.ErrNotInMulti)
	}
	if k == setsState && s.refusesLogin(c) {
		return s.reject(c.spec, core.ErrTenantChange)
	}
	subscribedElsewhere := k == subscription && !s.subs.allIn(s.defaultSlot())
	if problem := s.tx.admit(c, k, s.tracker.on(), subscribedElsewhere); problem != "" {
		return s.refuse(c, problem)
	}
	if denial := s.login.Denial(c.spec, c.args, s.tx.db, true); denial != "" {
		return s.reject(c.spec, denial)
	}
	if k == tracking {
		if problem, err := s.tracker.checkRedirect(c); err != nil {
			return err
		} else if problem != "" {
			return s.reject(c.spec, problem)
		}
	}
	if s.tx.size()+len(c.raw) >= tenant.SmallWork && !s.tx.dirty {
		if owner := s.env.Tenants.Find(s.tenant()); !owner.Admits(int64(len(c.raw)) + tenant.QueueMargin) {
			s.tx.abort()
			s.tx.store(nil)
			return s.fail(tenant.ErrMemory.Error())
		}
	}
	if len(c.raw) < hugeBuffer {
		s.tx.add(c, k)
	} else {
		s.tx.inFlight = len(c.raw)
		s.allocate(func() { s.tx.add(c, k) })
		s.tx.inFlight = 0
	}
	return nil
}

func (s *session) watch(c call) error {
	if !s.tx.open {
		return s.tx.watch(c)
	}
	if denial := s.login.Denial(c.spec, c.args, s.tx.db, true); denial != "" {
		return s.reject(c.spec, denial)
	}
	return s.fail(resp.ErrWatchInMulti)
}

// finishExec delivers the reply of an EXEC that has changed the connection, once all backends have the changes.
func (s *session) finishExec(q *multiQueue, b *backend, reply []byte) error {
	s.delays, b.holds = true, true
	if s.w == &s.out {
		s.delayed = reply
	}
	err := s.endDelay(s.followExec(q, b))
	s.tracker.release()
	return err
}

// followExec applies to the session and its other backends what b has executed in a transaction.
func (s *session) followExec(q *multiQueue, b *backend) error {
	if q.listens {
		if err := s.subs.followExec(b, q.slot, q.followUps); err != nil {
			return err
		}
	}
	for _, f := range q.followUps {
		var err error
		switch f.spec.Name {
		case "subscribe", "psubscribe":
			err = s.subs.addMirrors(f.call)
		case "unsubscribe", "punsubscribe":
			err = s.subs.removeMirrors(f.call)
		case "tracking":
			if want, problem := s.tracker.parse(f.call); problem == "" {
				err = s.tracker.set(f.call, want, b)
			}
		}
		if f.kind == setsState {
			_, err = s.changeState(f.call)
		}
		if err != nil {
			return &brokenError{err.Error()}
		}
	}
	if s.out.Proto == 2 && q.listens { // its subscribed backends take no other commands
		return nil
	}
	return s.updateSubscribed()
}
