package proxy

import (
	"bytes"
	"slices"

	"clusternode/slots"
)

// subscriptions says where a client's subscriptions are.
type subscriptions struct {
	// home has all channels and patterns, and is nil if there are none. PUBLISH reaches every node, but counts only the
	// subscribers of one. So the home is the owner in a pinned database, and otherwise the local backend.
	home   *backend
	pinned bool
	slot   slots.Slot // of the database, if it is pinned

	mirrors map[topic]*mirror // see notifications.go
	shards  map[string]shardChannel

	epoch  uint64 // of the routes that they were last checked against
	missed error  // why the client must be disconnected
	gap    bool   // it must be disconnected if keyspace notifications are turned on

	// While a command changes them.
	confirm    func(name []byte) // takes the confirmations; nil: the client does
	delaysNext bool              // the next confirmation sets delays
	delays     bool              // the client's output collects in delayed until all nodes have confirmed
	delayed    []byte
}

func (t *subscriptions) any() bool { return t.home != nil || len(t.shards) > 0 }

// inPinnedTenant reports whether all keys, publishers and subscribers that concern the client are on one node.
func (s *session) inPinnedTenant() bool { return slots.TenantOf(s.state.db).Pinned() }

var errOwnerChanged = &brokenError{"it may have missed messages, because a slot has a new owner"}

// subscribe executes a command of the kind subscription, or the PING of a RESP2 subscriber.
func (s *session) subscribe(c call) error {
	if denial := s.login.Denial(c.spec, c.args, s.state.db, false); denial != "" {
		return s.fail(denial)
	}
	if s.useRoutes(); !s.subs.any() {
		s.subs = subscriptions{epoch: s.routes.epoch}
	}
	switch c.spec.Name {
	case "ssubscribe":
		return s.subscribeShards(c)
	case "sunsubscribe":
		return s.unsubscribeShards(c)
	case "unsubscribe", "punsubscribe":
		if err := s.removeMirrors(c); err != nil {
			return err
		}
		return s.atHome(c)
	case "ping":
		if s.subs.home == nil {
			for _, ch := range s.subs.shards {
				return s.mustChange(ch.backend, c.raw, nil)
			}
		}
		return s.atHome(c)
	}
	if ready, err := s.connectMirrors(c); !ready {
		return err
	}
	s.subs.delaysNext = true
	err := s.atHome(c)
	if err == nil && s.subs.delays {
		err = s.addMirrors(c)
	}
	return s.endDelay(err)
}

// endDelay gives the client its confirmations, and the messages that followed them, unless there is an error.
func (s *session) endDelay(err error) error {
	if err == nil {
		s.out.Raw(s.subs.delayed)
	}
	s.subs.delaysNext, s.subs.delays, s.subs.delayed = false, false, nil
	return err
}

// atHome executes a command on the home, or on the backend that becomes it.
func (s *session) atHome(c call) error {
	t := &s.subs
	if b := t.home; b != nil {
		err := s.mustChange(b, c.raw, nil)
		t.settleHome(b)
		return err
	}
	// A client that only receives invalidations need not depend on an owner. But it may add channels, and no other node
	// gets the messages of a pinned tenant.
	onlyInvalidations := len(c.args) == 2 && string(c.args[1]) == invalidationChannel
	t.pinned = s.pinned(s.state.db) && !onlyInvalidations || s.inPinnedTenant()
	t.slot = s.defaultSlot()
	r := request{target: toLocal}
	if t.pinned {
		r = request{slot: t.slot}
	}
	_, err := s.runWith(&r, func(b *backend, _ bool) (string, bool, error) {
		m, err := s.change(b, c.raw, nil)
		t.settleHome(b)
		t.epoch = min(t.epoch, s.routes.epoch)
		return m.refusal, m.refused, err
	})
	return err
}

// settleHome makes b the home if it has channels or patterns.
func (t *subscriptions) settleHome(b *backend) {
	if t.home = nil; b.subscriptions > b.shardChannels {
		t.home = b
	}
}

// change sends a backend a command whose replies cannot be counted, and takes them.
func (s *session) change(b *backend, raw []byte, confirm func(name []byte)) (mark, error) {
	if err := s.send(b, raw); err != nil {
		return mark{}, err
	}
	s.subs.confirm = confirm
	m, err := s.control(b, controlMark)
	if s.subs.confirm = nil; err == nil {
		b.subscriptions = m.subscriptions
	}
	return m, err
}

// mustChange is change for a command that no other backend can execute.
func (s *session) mustChange(b *backend, raw []byte, confirm func(name []byte)) error {
	m, err := s.change(b, raw, confirm)
	if err == nil && m.refused {
		return &brokenError{"a node with its subscriptions has replied " + m.refusal}
	}
	return err
}

// takeConfirmation reports whether a message confirms a change of subscriptions, and is not for the client.
func (t *subscriptions) takeConfirmation(message []byte) bool {
	if t.confirm == nil && !t.delaysNext {
		return false
	}
	elements := elementsOf(message)
	if len(elements) != 3 || !bytes.HasSuffix(elements[0], []byte("subscribe\r\n")) {
		return false
	}
	if t.confirm == nil {
		t.delaysNext, t.delays = false, true
		return false
	}
	_, name := cutHeader(elements[1])
	t.confirm(bytes.TrimSuffix(name, []byte("\r\n")))
	return true
}

// updateSubscribed gives the backends with subscriptions the client's state at once, because the format of their
// messages depends on it.
func (s *session) updateSubscribed() error {
	for _, b := range slices.Clone(s.remotes) {
		if b.subscriptions > 0 {
			if err := s.replay(b); err != nil {
				return &brokenError{err.Error()}
			}
		}
	}
	return nil
}

// lose takes the loss of a backend's messages.
func (t *subscriptions) lose(b *backend) {
	why := &brokenError{"it may have missed messages, because the connection to node " + b.node + " is lost"}
	if b == t.home || b.shardChannels > 0 {
		t.missed = why
	}
	for _, m := range t.mirrors {
		if slices.Contains(m.nodes, b.node) {
			t.missEvents(m, why)
		}
	}
}

// checkSubscriptions returns an error if the client may have missed a message.
func (s *session) checkSubscriptions(r *routes) error {
	t := &s.subs
	if t.epoch != r.epoch {
		t.epoch = r.epoch
		s.checkOwners(r)
	}
	if t.gap && t.missed == nil && s.notifies() {
		return &brokenError{"it may have missed keyspace notifications"}
	}
	return t.missed
}

func (s *session) checkOwners(r *routes) {
	t := &s.subs
	moved := func(slot slots.Slot, b *backend) bool { return r.owner(slot) != "" && s.find(r.owner(slot)) != b }
	if t.home != nil && t.pinned && moved(t.slot, t.home) {
		t.missed = errOwnerChanged
	}
	for _, ch := range t.shards {
		if moved(ch.slot, ch.backend) {
			t.missed = errOwnerChanged
		}
	}
	for _, m := range t.mirrors {
		if slices.ContainsFunc(m.sources(r), func(node string) bool { return !slices.Contains(m.nodes, node) && s.find(node) != t.home }) {
			t.missEvents(m, errOwnerChanged)
		}
	}
	for _, b := range s.remotes {
		if b.subscriptions > 0 && r.view.Failed(b.node) {
			t.lose(b)
		}
	}
}
