package proxy

import (
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"clusternode/internal/netx"
	"clusternode/pubsub"
	"clusternode/slots"
)

// When a slot gets a new owner, the session moves the client's subscriptions there. docs/internals/proxy.md explains why
// no message is lost.

// busyPatience is how long a move may wait for the client's command, which needs the same backends.
const busyPatience = 2 * time.Second

// move is some subscriptions that begin on one node, end on one, or both.
type move struct {
	moveRequest
	old     *backend  // nil if they end nowhere
	node    string    // "" if they begin nowhere
	home    bool      // they include the home's channels and patterns
	mirrors []*mirror // unless that is empty, they are these mirrors
}

// nextMove returns a move that the routes require, or nil. Mirrors begin before others end, and follow the home.
func (t *subscriptions) nextMove(r *routes) *move {
	if m := t.nextOwnerMove(r); m != nil {
		return m
	}
	if m := t.nextMirrorMove(r, true); m != nil {
		return m
	}
	return t.nextMirrorMove(r, false)
}

func (t *subscriptions) nextOwnerMove(r *routes) (m *move) {
	add := func(slot slots.Slot, b *backend) bool {
		owner := r.owner(slot)
		if owner == "" || t.router.find(owner) == b {
			return false
		}
		if m == nil {
			m = &move{old: b, node: owner}
			m.from = []string{t.router.nodeOf(b)}
		}
		if m.old != b || m.node != owner {
			return false
		}
		m.slots.Add(slot)
		return true
	}
	if t.home != nil && t.pinned && add(t.slot, t.home) {
		m.home = true
	}
	for name, ch := range t.shards {
		if add(ch.slot, ch.backend) {
			m.keys = append(m.keys, subscriptionKey{pubsub.Shard, name})
		}
	}
	return m
}

// misplaced returns a node on which a mirror must begin, or else one on which it must end. It returns "" if there is none.
func (t *subscriptions) misplaced(r *routes, mirrored *mirror, begins bool) string {
	sources := mirrored.sources(r)
	if begins {
		for _, node := range sources {
			if !slices.Contains(mirrored.nodes, node) && t.router.find(node) != t.home {
				return node
			}
		}
		return ""
	}
	for _, node := range mirrored.nodes {
		b := t.router.find(node)
		if len(sources) > 0 && !slices.Contains(sources, node) && b != nil && b.subscriptions > 0 {
			return node
		}
	}
	return ""
}

func (t *subscriptions) nextMirrorMove(r *routes, begins bool) *move {
	var m *move
	for which, mirrored := range t.mirrors {
		node := t.misplaced(r, mirrored, begins)
		switch {
		case node == "":
			continue
		case begins && !mirrored.explicit && !t.notifies():
			t.missEvents(mirrored, errOwnerChanged)
			continue
		case m == nil:
			m = &move{node: node}
		case node != m.node || mirrored.oneSlot != m.mirrors[0].oneSlot:
			continue
		}
		key := subscriptionKey{pubsub.EventChannel, which.name}
		if which.pattern {
			key.kind = pubsub.EventPattern
		}
		if mirrored.oneSlot {
			m.slots.Add(mirrored.slot)
		}
		m.keys = append(m.keys, key)
		m.mirrors = append(m.mirrors, mirrored)
		m.from = append(append(m.from, mirrored.nodes...), mirrored.left)
	}
	switch {
	case m == nil:
	case !begins:
		m.old = t.router.find(m.node)
		m.node, m.from = "", nil
	case t.home != nil:
		m.from = append(m.from, t.router.nodeOf(t.home))
		slices.Sort(m.from)
		m.from = slices.Compact(m.from)
	}
	return m
}

// overdue reports whether the client's command has delayed a move for too long.
func (t *subscriptions) overdue() bool {
	return !t.moving && !t.displaced.IsZero() && time.Since(t.displaced) > busyPatience
}

// followOwners makes all moves that the latest view requires. Nothing may be in flight.
func (t *subscriptions) followOwners() error {
	replies, captured := t.output.w, t.output.captured
	t.output.w = &t.output.muted // the client has not sent these commands, so it must not get their errors
	t.moving = true
	defer func() {
		t.output.w, t.output.captured = replies, captured
		t.moving = false
		t.displaced = time.Time{}
		t.overlap = nil
	}()
	for more := true; more; {
		err := t.poll(func() (bool, error) {
			t.host.useRoutes()
			if err := t.check(t.router.routes); err != nil {
				return false, err
			}
			m := t.nextMove(t.router.routes)
			if m == nil {
				more = false
				return true, nil
			}
			return t.tryMove(m)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// poll repeats a step of a move until it is done, or the new owner can no longer have the messages.
func (t *subscriptions) poll(try func() (done bool, err error)) error {
	for began, attempts := time.Now(), 0; time.Since(began) < replayWindow; attempts++ {
		done, err := try()
		if done || err != nil {
			return err
		}
		if err := t.host.sleep(netx.Backoff(attempts, minPause, maxPause)); err != nil {
			return err
		}
	}
	return errOwnerChanged
}

// step runs one step on a backend.
func (t *subscriptions) step(b *backend, name string, r *moveRequest, confirm func([]byte)) (moveResult, error) {
	m, err := t.change(b, r.encode(name), confirm)
	if err == nil && moveResult(m.number) == moveFailed {
		err = &brokenError{errOwnerChanged.why + ", and the step " + name + " has failed on node " + t.router.nodeOf(b)}
	}
	return moveResult(m.number), err
}

// finishStep repeats a step until the node has done it.
func (t *subscriptions) finishStep(b *backend, name string, r *moveRequest) error {
	return t.poll(func() (bool, error) {
		result, err := t.step(b, name, r, nil)
		return result != moveLater, err
	})
}

// tryMove reports false, and changes nothing, if the new owner is not ready.
func (t *subscriptions) tryMove(m *move) (done bool, err error) {
	if m.node == "" {
		return t.tryEndMirrors(m)
	}
	to, err := t.host.connect(m.node)
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		t.router.retryUntil = time.Time{} // that limit is for the client's commands
		if unusable.final {
			return false, errOwnerChanged
		}
		return false, nil
	}
	if err == nil && m.home {
		err = t.listHome(m)
	}
	if err != nil {
		return false, err
	}
	result, err := t.step(to, "expect", &m.moveRequest, nil)
	if err != nil || result == moveLater {
		return false, err
	}
	promoted := result == movePromoted
	if m.home {
		t.checkMirrorsOfHome(m, promoted)
	}
	t.beginOverlap(m, to, promoted)
	err = t.poll(func() (bool, error) { return t.trySubscribe(m, to) })
	if err == nil && m.old != nil {
		err = t.leave(m, to)
	}
	if err != nil {
		return false, err
	}
	for _, mirrored := range m.mirrors {
		mirrored.nodes = append(mirrored.nodes, m.node)
	}
	return true, t.finishStep(to, "replay", &m.moveRequest)
}

func (t *subscriptions) tryEndMirrors(m *move) (done bool, err error) {
	result, err := t.step(m.old, "release", &m.moveRequest, nil)
	if err != nil || result == moveLater {
		return false, err
	}
	for _, mirrored := range m.mirrors {
		mirrored.left = t.router.nodeOf(m.old)
		mirrored.nodes = slices.DeleteFunc(mirrored.nodes, func(node string) bool { return node == mirrored.left })
	}
	return true, nil
}

// listHome adds the channels and patterns to a move. Only the home knows them.
func (t *subscriptions) listHome(m *move) error {
	for _, kind := range []pubsub.Kind{pubsub.Channel, pubsub.Pattern} {
		add := func(name []byte) { m.keys = append(m.keys, subscriptionKey{kind, string(name)}) }
		if _, err := t.step(m.old, "list", &moveRequest{keys: []subscriptionKey{{kind: kind}}}, add); err != nil {
			return err
		}
	}
	return nil
}

// checkMirrorsOfHome finds the topics that would have to change between a mirror and the home on one node. Such a
// change is not atomic, so it may lose notifications.
func (t *subscriptions) checkMirrorsOfHome(m *move, promoted bool) {
	for _, mirrored := range t.mirrors {
		staysOnOld := slices.Contains(mirrored.sources(t.router.routes), m.from[0])
		inOtherGain := !promoted && !mirrored.oneSlot
		if staysOnOld || inOtherGain || slices.Contains(mirrored.nodes, m.node) {
			t.missEvents(mirrored, errOwnerChanged)
		} else if mirrored.oneSlot && t.router.routes.owner(mirrored.slot) == m.node {
			m.slots.Add(mirrored.slot)
		}
	}
}

func (t *subscriptions) beginOverlap(m *move, to *backend, promoted bool) {
	keys := map[subscriptionKey]bool{}
	for _, key := range m.keys {
		if overBus(t.router.tenant(), key.kind, promoted) {
			keys[key] = true
		}
	}
	if len(keys) > 0 {
		t.overlap = &overlap{from: m.old, to: to, keys: keys, ahead: map[[sha256.Size]byte]int{}}
	}
}

// trySubscribe subscribes with ordinary commands, to which the client's permissions apply. It can be repeated.
func (t *subscriptions) trySubscribe(m *move, to *backend) (done bool, err error) {
	var raw []byte
	for _, key := range m.keys {
		name := "SUBSCRIBE"
		if key.kind == pubsub.Shard {
			name = "SSUBSCRIBE"
		} else if key.kind.IsPattern() {
			name = "PSUBSCRIBE"
		}
		raw = append(raw, encode([]byte(name), []byte(key.name))...)
	}
	if len(m.mirrors) > 0 {
		raw = asMirror(raw)
	}
	confirmed := 0
	result, err := t.change(to, raw, func([]byte) { confirmed++ })
	switch {
	case err != nil:
		return false, err
	case result.refused && !isRedirect(result.refusal):
		return false, t.host.resume(to)
	case confirmed != len(m.keys):
		return false, errOwnerChanged
	}
	return true, t.missed
}

// leave ends a move's subscriptions on the old backend, once the client has every message that the new one lacks.
func (t *subscriptions) leave(m *move, to *backend) error {
	o := t.overlap
	if o != nil {
		for phase, b := range []*backend{joining: m.old, shared: to, switched: m.old} {
			o.phase = overlapPhase(phase)
			if err := t.finishStep(b, "fence", new(moveRequest)); err != nil {
				return err
			}
		}
	}
	if err := t.finishStep(m.old, "release", &m.moveRequest); err != nil {
		return err
	}
	if m.home {
		t.home = to
	}
	for _, key := range m.keys {
		if key.kind == pubsub.Shard {
			t.shards[key.name] = shardChannel{t.shards[key.name].slot, to}
			m.old.shardChannels--
			to.shardChannels++
		}
	}
	if o == nil {
		return nil
	}
	if err := t.finishStep(to, "fence", new(moveRequest)); err != nil {
		return err
	}
	t.output.out.Buf = o.appendRest(t.output.out.Buf)
	t.overlap = nil
	return nil
}
