package proxy

import (
	"bytes"
	"slices"
	"time"

	"clusternode/slots"
)

// subscriptionsHost is what subscriptions need from their session.
type subscriptionsHost interface {
	connect(node string) (*backend, error)
	send(b *backend, raw []byte) error
	control(b *backend, command []byte) (mark, error)
	runWith(r *request, try attempt) (*backend, error)
	retry(step func(again bool) error) (done bool, err error)
	resume(b *backend) error
	sleep(d time.Duration) error
	useRoutes()
}

// subscriptions places a client's subscriptions on its backends, and detects when it may have missed a message.
type subscriptions struct {
	host   subscriptionsHost
	router *router
	output *output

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

	// See move.go.
	displaced time.Time // since when a move is due; zero if none is
	moving    bool
	overlap   *overlap

	// While a command changes them.
	confirm    func(name []byte) // takes the confirmations; nil: the client does
	delaysNext bool              // the next confirmation sets output.delays
}

func (t *subscriptions) any() bool { return t.home != nil || len(t.shards) > 0 }

var errOwnerChanged = &brokenError{"it may have missed messages, because a slot has a new owner"}

// execute runs a command of the kind subscription, or the PING of a RESP2 subscriber.
func (t *subscriptions) execute(c call) error {
	if !t.any() {
		*t = subscriptions{host: t.host, router: t.router, output: t.output, epoch: t.router.routes.epoch}
	}
	if t.epoch != t.router.routes.epoch || !t.displaced.IsZero() {
		if err := t.followOwners(); err != nil {
			return err
		}
	}
	switch c.spec.Name {
	case "ssubscribe":
		return t.subscribeShards(c)
	case "sunsubscribe":
		return t.unsubscribeShards(c)
	case "unsubscribe", "punsubscribe":
		if err := t.removeMirrors(c); err != nil {
			return err
		}
		return t.atHome(c)
	case "ping":
		if t.home == nil {
			for _, ch := range t.shards {
				return t.mustChange(ch.backend, c.raw, nil)
			}
		}
		return t.atHome(c)
	}
	if ready, err := t.host.retry(func(bool) error { return t.connectSources(c) }); !ready {
		return err
	}
	t.delaysNext = true
	err := t.atHome(c)
	t.delaysNext = false
	if err == nil && t.output.delays {
		err = t.addMirrors(c)
	}
	return t.output.endDelay(err)
}

// atHome executes a command on the home, or on the backend that becomes it.
func (t *subscriptions) atHome(c call) error {
	if t.home != nil {
		return t.poll(func() (bool, error) { return t.tryAtHome(c) })
	}
	// A client that only receives invalidations need not depend on an owner. But it may add channels, and no other node
	// gets the messages of a pinned tenant.
	onlyInvalidations := len(c.args) == 2 && string(c.args[1]) == invalidationChannel
	t.pinned = t.router.pinned(t.router.db) && !onlyInvalidations || t.router.inPinnedTenant()
	t.slot = t.router.defaultSlot()
	r := request{target: toLocal}
	if t.pinned {
		r = request{slot: t.slot}
	}
	_, err := t.host.runWith(&r, func(b *backend, _ bool) (string, bool, error) {
		m, err := t.change(b, c.raw, nil)
		t.settleHome(b)
		t.epoch = min(t.epoch, t.router.routes.epoch)
		return m.refusal, m.refused, err
	})
	return err
}

// tryAtHome reports false if the home refuses a command. It may know of a new owner before this node does.
func (t *subscriptions) tryAtHome(c call) (done bool, err error) {
	m, err := t.change(t.home, c.raw, nil)
	if err != nil || !m.refused {
		t.settleHome(t.home)
		return true, err
	}
	if err := t.host.resume(t.home); err != nil {
		return false, err
	}
	return false, t.followOwners()
}

// settleHome makes b the home if it has channels or patterns.
func (t *subscriptions) settleHome(b *backend) {
	t.home = nil
	if b.subscriptions > b.shardChannels {
		t.home = b
	}
}

// change sends a backend a command whose replies cannot be counted, and reads up to a mark.
func (t *subscriptions) change(b *backend, raw []byte, confirm func(name []byte)) (mark, error) {
	if err := t.host.send(b, raw); err != nil {
		return mark{}, err
	}
	t.confirm = confirm
	m, err := t.host.control(b, controlMark)
	t.confirm = nil
	if err == nil {
		b.subscriptions = m.subscriptions
	}
	return m, err
}

// mustChange is change for a command that no other backend can execute.
func (t *subscriptions) mustChange(b *backend, raw []byte, confirm func(name []byte)) error {
	m, err := t.change(b, raw, confirm)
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
		t.delaysNext, t.output.delays = false, true
		return false
	}
	_, name := cutHeader(elements[1])
	t.confirm(bytes.TrimSuffix(name, []byte("\r\n")))
	return true
}

// followExec finds out what a transaction in the pinned database of slot has left subscribed on b.
func (t *subscriptions) followExec(b *backend, slot slots.Slot, executed []followUp) error {
	if !t.any() {
		t.epoch, t.missed = t.router.routes.epoch, nil
	}
	// SUBSCRIBE has a reply for each channel, so the rest of the replies may follow the array of EXEC.
	m, err := t.host.control(b, controlMark)
	for _, f := range executed {
		if f.spec.Name == "sunsubscribe" {
			for _, name := range t.shardsNamed(f.call) {
				t.removeShard(name)
			}
		}
	}
	b.subscriptions, t.pinned, t.slot = m.subscriptions, true, slot
	t.settleHome(b)
	return err
}

// lose records that a backend delivers no more messages.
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

// check returns an error if the client may have missed a message.
func (t *subscriptions) check(r *routes) error {
	if t.epoch != r.epoch {
		t.epoch = r.epoch
		t.checkOwners(r)
	}
	if t.gap && t.missed == nil && t.notifies() {
		return &brokenError{"it may have missed keyspace notifications"}
	}
	return t.missed
}

func (t *subscriptions) checkOwners(r *routes) {
	if t.displaced.IsZero() && t.nextMove(r) != nil {
		t.displaced = time.Now()
	}
	for _, b := range t.router.remotes {
		if b.subscriptions > 0 && r.view.Failed(b.node) {
			t.lose(b)
		}
	}
}
