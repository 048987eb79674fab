package proxy

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"clusternode/command"
	"clusternode/resp"
	"clusternode/slots"
)

// transaction is queued by the proxy, and sent whole at EXEC to one node.
type transaction struct {
	open, dirty bool
	queued      []byte // from MULTI on
	count       int    // of the commands between MULTI and EXEC
	db          int    // after the queued commands
	slot        slots.Slot
	hasSlot     bool
	writes      bool
	followUps   []followUp
	listens     bool   // it changes subscriptions
	tracks      bool   // it changes tracking
	reads       []call // see cached_mget.go
	splits      bool   // they are in several slots

	watches watches
}

// followUp is a queued command that changes the state of the connection.
type followUp struct {
	call
	kind kind
}

// watches are the client's watched keys, which are all on one backend.
type watches struct {
	backend *backend // nil: there are none
	slot    slots.Slot
	asking  bool // the keys were found after an ASK
	lost    bool // EXEC fails, as if a key had changed
}

func (t *transaction) loseWatches(b *backend) {
	if t.watches.backend == b {
		t.watches.lost = true
	}
}

// reject replies an error to a command that did not run, which spoils an open transaction.
func (s *session) reject(spec *command.Spec, text string) error {
	if spec == nil || s.p.kinds[spec.ID()] != exec {
		s.tx.dirty = s.tx.open
		return s.fail(text)
	}
	if err := s.fail("EXECABORT Transaction discarded because of: " + strings.TrimPrefix(text, "ERR ")); err != nil {
		return err
	}
	return s.endTransaction()
}

func (s *session) endTransaction() error {
	s.tx = transaction{watches: s.tx.watches}
	return s.unwatch()
}

func (s *session) multi(c call) {
	if s.tx.open {
		s.w.Error(resp.ErrNestedMulti)
		return
	}
	w := s.tx.watches
	s.tx = transaction{open: true, queued: slices.Clone(c.raw), db: s.state.db, slot: w.slot, hasSlot: w.backend != nil, watches: w}
	s.w.OK()
}

func (s *session) discard() error {
	if !s.tx.open {
		s.w.Error(resp.ErrDiscardNoMulti)
		return nil
	}
	s.w.OK()
	return s.endTransaction()
}

// queue makes the checks that need no data. The owner makes them again, with the others, at EXEC.
func (s *session) queue(c call, k kind) error {
	t := &s.tx
	if c.spec.Is(command.NoMulti) || k == replyMode {
		return s.reject(c.spec, resp.ErrNotInMulti)
	}
	if k == setsState && s.refusesLogin(c) {
		return s.reject(c.spec, command.ErrTenantChange)
	}
	cachedMGet := s.continuesCachedMGet(c)
	switch problem := s.bindSlot(c, k); {
	case cachedMGet:
		t.reads, t.splits = append(t.reads, cloneCall(c)), t.splits || problem != ""
	case problem != "" || t.splits:
		return s.refuse(c, cmp.Or(problem, resp.ErrProxyCrossSlot))
	}
	if denial := s.login.Denial(c.spec, c.args, s.tx.db, true); denial != "" {
		return s.reject(c.spec, denial)
	}
	if k == tracking {
		if problem, err := s.checkRedirect(c); err != nil {
			return err
		} else if problem != "" {
			return s.reject(c.spec, problem)
		}
	}
	if k == setsState || k == tracking || k == subscription {
		t.followUps = append(t.followUps, followUp{cloneCall(c), k})
	}
	t.queued, t.count, t.db = append(t.queued, c.raw...), t.count+1, s.dbAfter(c, t.db)
	t.writes = t.writes || !c.spec.Is(command.ReadOnly)
	t.listens = t.listens || k == subscription
	t.tracks = t.tracks || k == tracking
	s.w.SimpleString("QUEUED")
	return nil
}

func cloneCall(c call) call {
	args := make([][]byte, len(c.args))
	for i, arg := range c.args {
		args[i] = slices.Clone(arg)
	}
	return call{c.spec, args, slices.Clone(c.raw)}
}

// bindSlot ties the transaction to the slot of a command, or returns why that is not possible.
func (s *session) bindSlot(c call, k kind) (problem string) {
	t, pinned := &s.tx, s.pinned(s.tx.db)
	listens := k == subscription
	switch {
	case k == everyNode && !pinned:
		return command.NeedsAllNodes(c.spec)
	case k == everyShardAll:
		return "ERR " + strings.ToUpper(c.spec.FullName()) + " involves all shards, so the proxy cannot run it in a transaction"
	case !pinned && (k == scan || k == coordinated || listens || k == everyShard && c.spec.Parent() == nil):
		return "ERR " + strings.ToUpper(c.spec.FullName()) + " is not allowed in a transaction in a sharded database. " + resp.PinAdvice
	case listens && (t.db != s.state.db || !s.subs.allIn(s.defaultSlot())), c.spec.Name == "select" && t.listens:
		return "ERR The proxy cannot combine subscriptions with another database in a transaction"
	case k == nodeLocal || k == ownNode || k == setsState || k == unwatch || k == waits:
		return ""
	}
	slot, found, crosses := s.slotOf(c, t.db)
	if crosses || found && t.hasSlot && slot != t.slot {
		return resp.ErrProxyCrossSlot
	}
	if found {
		t.slot, t.hasSlot = slot, true
	}
	return ""
}

func (s *session) exec(c call) error {
	t := s.tx
	switch {
	case !t.open:
		s.w.Error(resp.ErrExecNoMulti)
		return nil
	case t.dirty:
		s.w.Error(resp.ErrExecAbort)
		return s.endTransaction()
	case t.splits:
		s.tx = transaction{}
		return s.execCachedMGet(t.reads)
	}
	s.tx, t.queued = transaction{}, append(t.queued, c.raw...)
	r := request{slot: t.slot, writes: t.writes}
	if !t.hasSlot {
		r.slot = s.defaultSlot()
	}
	if t.watches.backend == nil {
		_, err := s.runWith(&r, func(b *backend, asking bool) (string, bool, error) { return s.commit(&t, b, asking) })
		return err
	}
	s.tx.watches = t.watches
	return s.execWatched(&t)
}

// execWatched is never repeated elsewhere, because only the node with the watches knows whether their keys have changed.
func (s *session) execWatched(t *transaction) error {
	b := t.watches.backend
	if !b.local && !t.watches.lost {
		_, err := s.connect(b.node) // loses the watches if the backend has been closed
		if _, unusable := errors.AsType[*unusableError](err); err != nil && !unusable {
			return err
		}
	}
	if s.tx.watches.lost {
		s.w.NullArray()
		return s.unwatch()
	}
	s.tx.watches = watches{}
	_, refused, err := s.commit(t, b, t.watches.asking)
	if err != nil || !refused {
		s.noteWrite(b, &request{slot: t.slot, writes: t.writes})
		return err
	}
	s.w.NullArray()
	return s.resume(b)
}

// commit sends a transaction to a backend. The client has had its replies up to that of EXEC.
func (s *session) commit(t *transaction, b *backend, asking bool) (refusal string, refused bool, err error) {
	if t.listens && s.subs.home != nil && b != s.subs.home {
		return "", false, errOwnerChanged
	}
	if t.tracks && b.legacy {
		s.w.Error(needsUpgrade(b, "CLIENT TRACKING in a transaction").Error())
		return "", false, s.forgetWatches(b)
	}
	if err := s.sendAlone(b, asking, t.queued); err != nil {
		return "", false, err
	}
	var reply []byte
	var problem string
	for range 1 + t.count {
		reply, s.batch.captured = reply[:0], 0
		frame, isFrame, err := s.receive(b, &reply)
		if err != nil {
			return "", false, err
		}
		b.holds = false // that reply had no value
		if isFrame && !refused {
			refusal, refused = frame, true
		}
		if problem == "" {
			problem = errorText(reply)
		}
	}
	if !refused && problem == "" {
		return s.relayExec(t, b)
	}
	reply = reply[:0]
	if _, isFrame, err := s.receive(b, &reply); err != nil || (refused || isFrame) && passes(refusal) {
		return refusal, true, err
	}
	s.w.Error("EXECABORT Transaction discarded because of: " + strings.TrimPrefix(cmp.Or(refusal, problem), "ERR "))
	return "", false, s.resume(b)
}

// relayExec passes the reply of EXEC on, and then follows what the transaction has changed about the connection.
func (s *session) relayExec(t *transaction, b *backend) (refusal string, refused bool, err error) {
	if len(t.followUps) == 0 {
		return s.receive(b, &s.w.Buf)
	}
	var reply []byte
	if refusal, refused, err = s.receive(b, &reply); err != nil || refused {
		return refusal, refused, err
	}
	if n, _ := cutHeader(reply); reply[0] != '*' || n < 0 {
		s.w.Raw(reply)
		return "", false, nil
	}
	s.subs.delays, b.holds = true, true
	if s.w == &s.out {
		s.subs.delayed = reply
	}
	err = s.endDelay(s.followExec(t, b))
	s.releaseInvalidations()
	return "", false, err
}

// followExec applies to the session and its other backends what b has executed in a transaction.
func (s *session) followExec(t *transaction, b *backend) error {
	if t.listens {
		if err := s.followSubscriptions(t, b); err != nil {
			return err
		}
	}
	for _, f := range t.followUps {
		var err error
		switch f.spec.Name {
		case "subscribe", "psubscribe":
			err = s.addMirrors(f.call)
		case "unsubscribe", "punsubscribe":
			err = s.removeMirrors(f.call)
		case "tracking":
			if want, problem := s.tracker.parse(f.call); problem == "" {
				err = s.setTracking(f.call, want, b)
			}
		}
		if f.kind == setsState {
			_, err = s.changeState(f.call)
		}
		if err != nil {
			return &brokenError{err.Error()}
		}
	}
	if s.out.Proto == 2 && t.listens { // its subscribed backends take no other commands
		return nil
	}
	return s.updateSubscribed()
}

// followSubscriptions finds out what a transaction has left subscribed on b.
func (s *session) followSubscriptions(t *transaction, b *backend) error {
	subs := &s.subs
	if !subs.any() {
		subs.epoch, subs.missed = s.routes.epoch, nil
	}
	// SUBSCRIBE has a reply for each channel, so the rest of the replies may follow the array of EXEC.
	m, err := s.control(b, controlMark)
	for _, f := range t.followUps {
		if f.spec.Name == "sunsubscribe" {
			for _, name := range subs.shardsNamed(f.call) {
				subs.removeShard(name)
			}
		}
	}
	b.subscriptions, subs.pinned, subs.slot = m.subscriptions, true, t.slot
	subs.settleHome(b)
	return err
}

func (s *session) watch(c call) error {
	w := &s.tx.watches
	r, crosses := s.requestFor(c)
	switch {
	case s.tx.open:
		if denial := s.login.Denial(c.spec, c.args, s.tx.db, true); denial != "" {
			return s.reject(c.spec, denial)
		}
		return s.fail(resp.ErrWatchInMulti)
	case crosses || w.backend != nil && w.slot != r.slot:
		return s.refuse(c, resp.ErrProxyCrossSlot)
	}
	var reply []byte
	var asked bool
	r.result, r.writes = &reply, false
	b, err := s.runWith(&r, func(b *backend, asking bool) (string, bool, error) {
		if err := s.sendAlone(b, asking, c.raw); err != nil {
			return "", false, err
		}
		asked = asking
		return s.receive(b, &reply)
	})
	if s.w.Raw(reply); err != nil || !bytes.HasPrefix(reply, []byte("+")) {
		return err
	}
	if w.backend == nil {
		*w = watches{backend: b, slot: r.slot, asking: asked}
	} else if w.backend != b {
		w.lost = true
		return s.forgetWatches(b)
	}
	return nil
}

func (s *session) unwatch() error {
	b := s.tx.watches.backend
	if s.tx.watches = (watches{}); b == nil {
		return nil
	}
	return s.forgetWatches(b)
}

// forgetWatches uses a control command, because the user may lack the permission for UNWATCH.
func (s *session) forgetWatches(b *backend) error {
	if !b.local && (!slices.Contains(s.remotes, b) || !b.usable()) {
		return nil
	}
	_, err := s.control(b, controlResume)
	return err
}
