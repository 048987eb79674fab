package proxy

import (
	"bytes"
	"errors"

	"clusternode/internal/command/core"
	keycmd "clusternode/internal/command/keys"
	"clusternode/resp"
)

// call is a command of the client. Its bytes are valid until the session reads again.
type call struct {
	spec *core.Spec
	args [][]byte
	raw  []byte
}

// execute handles one command, with CLIENT REPLY and CLIENT CACHING applied to it.
func (s *session) execute(args [][]byte, raw []byte) error {
	if s.tracker.on() && len(s.batch.requests) == 0 {
		s.tracker.release()
	}
	if !s.skips && !s.tracker.caching {
		return s.dispatch(args, raw)
	}
	s.skips = false
	err := s.dispatch(args, raw)
	if err == nil {
		err = s.drain()
	}
	if !s.tx.open {
		s.tracker.endCaching(args[0])
	}
	s.applyReplyMode()
	return err
}

func (s *session) dispatch(args [][]byte, raw []byte) error {
	spec, problem := s.resolve(args)
	s.lastCommand = spec
	switch {
	case problem == "":
	case s.tx.open || s.subs.any() || bytes.HasPrefix(args[0], []byte("@")): // the control command is not for clients
		return s.reject(spec, problem)
	case spec != nil && s.p.kinds[spec.ID()] == exec && s.tx.watching(): // a rejected EXEC also ends the watches
		return s.reject(spec, problem)
	case s.tenant() != 0: // only the statistics of its primaries are shown to a tenant
		return s.forward(request{raw: raw, slot: s.defaultSlot()})
	default: // the node counts it, and closes a connection that speaks HTTP
		return s.forward(request{raw: raw, target: toLocal})
	}
	c, k := call{spec, args, raw}, s.p.kinds[spec.ID()]
	if k != keyed && s.tenant() != 0 {
		k = s.kindForTenant(spec, k)
	}
	if spec.Cats&core.CatScripting != 0 {
		if err := s.orderScript(c); err != nil {
			return err
		}
	}
	switch {
	case !s.authenticated && !spec.Is(core.NoAuth):
		return s.forward(request{raw: raw, target: toLocal})
	case s.subs.any() && s.w.Proto == 2 && !spec.Traits.ForSubscribers():
		return s.fail(resp.SubscriberMode(spec.FullName()))
	case s.tx.open && !spec.Is(core.Immediate):
		return s.queue(c, k)
	case k == keyed || k == splittable:
		return s.executeKeyed(c, k)
	}
	return s.executeSpecial(c, k)
}

// resolve finds a command, or returns the error that every server has for it.
func (s *session) resolve(args [][]byte) (spec *core.Spec, problem string) {
	if spec = s.p.o.Env.Table.Lookup(args[0]); spec == nil {
		return nil, resp.UnknownCommand(args)
	}
	if len(spec.Subs) > 0 && len(args) > 1 {
		if spec = spec.Sub(args[1]); spec == nil {
			return nil, resp.UnknownSubcommand(args[1], string(args[0]))
		}
	}
	if !spec.ArityOK(len(args)) {
		return spec, resp.WrongArity(spec.FullName())
	}
	return spec, ""
}

func (s *session) executeKeyed(c call, k kind) error {
	switch r, crosses := s.requestFor(c); {
	case !crosses:
		return s.forward(r)
	case k != splittable:
		return s.refuse(c, core.ErrShardedCrossSlot)
	case c.spec.Is(core.Write) && !s.splitsWrites():
		return s.refuse(c, core.ErrSplitWrite)
	}
	return s.split(c)
}

// executeSpecial handles the commands that depend on more than their keys.
func (s *session) executeSpecial(c call, k kind) error {
	switch pinned := s.pinned(s.db); {
	case k == nodeLocal && s.subs.any() && s.w.Proto == 2: // PING, whose reply looks like a message
		k = subscription
	case k == ownNode, k == nodeLocal && !pinned:
		return s.forward(request{raw: c.raw, target: toLocal})
	case k == nodeLocal || k == onPrimary || pinned && (k == scan || k == everyShard):
		return s.forward(request{raw: c.raw, slot: s.defaultSlot(), writes: c.spec.Is(core.Write)})
	case k == scan:
		if slot, ok := keycmd.ProxyScanSlot(c.args[1]); ok {
			return s.forward(request{raw: c.raw, slot: slot})
		}
		return s.forward(request{raw: c.raw, slot: s.defaultSlot()})
	}
	if err := s.drain(); err != nil {
		return err
	}
	s.tracker.release()
	switch k {
	case blocking:
		return s.block(c)
	case coordinated: // alone, so that it sees all earlier writes and no later one
		return s.run(&request{raw: c.raw, target: toLocal, writes: c.spec.Is(core.Write)})
	case onPrimaryAlone:
		return s.run(&request{raw: c.raw, slot: s.defaultSlot()})
	case setsState:
		return s.setState(c)
	case watch:
		return s.watch(c)
	case reset:
		return s.reset(c)
	case quit:
		s.w.OK()
		return errEnd
	}
	if denial := s.login.Denial(c.spec, c.args, s.db, s.tx.open); denial != "" {
		return s.reject(c.spec, denial)
	}
	switch k {
	case everyShard, everyShardAll:
		return s.scatter(c, s.onAllShards)
	case everyNode:
		return s.scatter(c, s.onAllMembers)
	case subscription:
		s.useRoutes()
		return s.subs.execute(c)
	case tracking:
		return s.tracker.execute(c)
	case monitors:
		return s.monitor.execute(c)
	case waits:
		return s.wait(c)
	case replyMode:
		s.setReplyMode(c.args[2])
		return nil
	case caching:
		s.tracker.setCaching(c)
		return nil
	case multi:
		s.tx.multi(c)
		return nil
	case exec:
		return s.tx.exec(c, s.subs.home)
	case discard:
		return s.tx.discard()
	case unwatch:
		s.w.OK()
		return s.tx.unwatch()
	}
	return errors.New("the proxy has no handler for " + c.spec.FullName())
}

// fail replies an error after the replies that are outstanding.
func (s *session) fail(text string) error {
	err := s.drain()
	if err == nil {
		s.w.Error(text)
	}
	return err
}

// refuse rejects a command that the proxy cannot execute. A missing permission is reported first.
func (s *session) refuse(c call, text string) error {
	if err := s.drain(); err != nil {
		return err
	}
	if denial := s.login.Denial(c.spec, c.args, s.db, s.tx.open); denial != "" {
		return s.reject(c.spec, denial)
	}
	s.p.Stats.Refused.Add(1)
	return s.reject(c.spec, text)
}

// encode returns a command.
func encode(args ...[]byte) []byte {
	var w resp.Writer
	w.Array(len(args))
	for _, arg := range args {
		w.Bulk(arg)
	}
	return w.Buf
}
