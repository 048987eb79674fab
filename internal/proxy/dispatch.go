package proxy

import (
	"bytes"
	"errors"

	"clusternode/command"
	"clusternode/resp"
	"clusternode/slots"
)

// call is a command of the client. Its bytes are valid until the session reads again.
type call struct {
	spec *command.Spec
	args [][]byte
	raw  []byte
}

// execute handles one command, with CLIENT REPLY and CLIENT CACHING applied to it.
func (s *session) execute(args [][]byte, raw []byte) error {
	if s.tracker.on() && len(s.batch.requests) == 0 {
		s.releaseInvalidations()
	}
	if !s.skips && !s.tracker.caching {
		return s.dispatch(args, raw)
	}
	s.skips = false
	err := s.dispatch(args, raw)
	if err == nil {
		err = s.drain()
	}
	s.endCaching(args[0])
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
	default: // the node counts it, and closes a connection that speaks HTTP
		return s.forward(request{raw: raw, target: toLocal})
	}
	c, k := call{spec, args, raw}, s.p.kinds[spec.ID()]
	if k != keyed && s.tenant() != 0 {
		k = s.kindForTenant(spec, k)
	}
	if spec.Cats&command.CatScripting != 0 {
		if err := s.orderScript(c); err != nil {
			return err
		}
	}
	switch {
	case !s.authenticated && !spec.Is(command.NoAuth):
		return s.forward(request{raw: raw, target: toLocal})
	case s.subs.any() && s.w.Proto == 2 && !inSubscriberMode(spec, k):
		return s.fail(resp.SubscriberMode(spec.FullName()))
	case s.tx.open && !spec.Is(command.Immediate):
		return s.queue(c, k)
	case k == keyed || k == splittable:
		return s.executeKeyed(c, k)
	}
	return s.executeSpecial(c, k)
}

// resolve finds a command, or returns the error that every server has for it.
func (s *session) resolve(args [][]byte) (spec *command.Spec, problem string) {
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
	case k == splittable:
		return s.split(c)
	}
	return s.refuse(c, resp.ErrProxyCrossSlot)
}

// executeSpecial handles the commands that depend on more than their keys.
func (s *session) executeSpecial(c call, k kind) error {
	switch pinned := s.pinned(s.state.db); {
	case k == nodeLocal && s.subs.any() && s.w.Proto == 2: // PING, whose reply looks like a message
		return s.subscribe(c)
	case k == ownNode, k == nodeLocal && !pinned:
		return s.forward(request{raw: c.raw, target: toLocal})
	case k == nodeLocal || k == onPrimary || pinned && (k == scan || k == everyShard):
		return s.forward(request{raw: c.raw, slot: s.defaultSlot(), writes: c.spec.Is(command.Write)})
	case k == everyNode && c.spec.Is(command.PubSub) && s.inPinnedTenant():
		return s.forward(request{raw: c.raw, slot: s.defaultSlot()})
	case k == scan:
		if slot, ok := command.ProxyScanSlot(c.args[1]); ok {
			return s.forward(request{raw: c.raw, slot: slot})
		}
		return s.forward(request{raw: c.raw, slot: s.defaultSlot()})
	}
	if err := s.drain(); err != nil {
		return err
	}
	s.releaseInvalidations()
	switch k {
	case blocking:
		return s.block(c)
	case everyShard, everyShardAll:
		return s.fanOut(c)
	case coordinated: // alone, so that it sees all earlier writes and no later one
		return s.run(&request{raw: c.raw, target: toLocal, writes: c.spec.Is(command.Write)})
	case everyNode:
		return s.onAllMembers(c)
	case setsState:
		return s.setState(c)
	case subscription:
		return s.subscribe(c)
	case tracking:
		return s.track(c)
	case waits:
		return s.wait(c)
	case watch:
		return s.watch(c)
	case reset:
		return s.reset(c)
	case quit:
		s.w.OK()
		return errEnd
	}
	if denial := s.login.Denial(c.spec, c.args, s.state.db, s.tx.open); denial != "" {
		return s.reject(c.spec, denial)
	}
	switch k {
	case replyMode:
		s.setReplyMode(c.args[2])
		return nil
	case caching:
		s.setCaching(c)
		return nil
	case multi:
		s.multi(c)
		return nil
	case exec:
		return s.exec(c)
	case discard:
		return s.discard()
	case unwatch:
		s.w.OK()
		return s.unwatch()
	}
	return errors.New("the proxy has no handler for " + c.spec.FullName())
}

func (s *session) pinned(db int) bool { return s.p.o.Env.Pinning.Pins(db) }

// defaultSlot routes a command that needs a primary but names no key.
func (s *session) defaultSlot() slots.Slot {
	if s.pinned(s.state.db) {
		return slots.OfDatabase(s.state.db)
	}
	return s.routes.survey().nearSlot
}

// slotOf returns the slot of a command's keys in a database. found is false if it names none.
func (s *session) slotOf(c call, db int) (slot slots.Slot, found, crosses bool) {
	if s.pinned(db) {
		return slots.OfDatabase(db), true, false
	}
	if key, ok := c.spec.OneKey(c.args); ok {
		return slots.Of(key), true, false
	}
	var ok bool
	if s.keys, ok = c.spec.KeyPositions(c.args, s.keys[:0]); !ok || len(s.keys) == 0 {
		return 0, false, false
	}
	slot = slots.Of(c.args[s.keys[0].Arg])
	for _, key := range s.keys[1:] {
		if slots.Of(c.args[key.Arg]) != slot {
			return slot, true, true
		}
	}
	return slot, true, false
}

func (s *session) requestFor(c call) (r request, crosses bool) {
	slot, found, crosses := s.slotOf(c, s.state.db)
	if !found {
		slot = s.defaultSlot()
	}
	return request{raw: c.raw, slot: slot, writes: !c.spec.Is(command.ReadOnly)}, crosses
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
	if denial := s.login.Denial(c.spec, c.args, s.state.db, s.tx.open); denial != "" {
		return s.reject(c.spec, denial)
	}
	s.p.Stats.Refused.Add(1)
	return s.reject(c.spec, text)
}

// setReplyMode is CLIENT REPLY. The nodes always reply, and the proxy drops what the client does not want.
func (s *session) setReplyMode(mode []byte) {
	switch string(bytes.ToLower(mode)) {
	case "on":
		s.repliesOff = false
		s.out.OK()
	case "off":
		s.repliesOff = true
	case "skip":
		s.skips = !s.repliesOff
	default:
		s.w.Error(resp.ErrSyntax)
		return
	}
	s.applyReplyMode()
}

func (s *session) applyReplyMode() {
	if s.w = &s.out; s.repliesOff || s.skips {
		s.w = &s.muted
	}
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
