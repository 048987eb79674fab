package proxy

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// A keyspace notification stays on the node of its key. A subscription that can match one is therefore mirrored on the
// primaries other than the home. There it gets no PUBLISH messages, and does not count as a subscriber.

// topic is a channel or a pattern.
type topic struct {
	name    string
	pattern bool
}

func topicOf(c call, name []byte) topic { return topic{string(name), c.spec.Name[0] == 'p'} }

// mirror says where the notifications for a topic come from.
type mirror struct {
	oneSlot  bool // they are all in slot
	slot     slots.Slot
	explicit bool     // the topic is meant for notifications, unlike "*"
	nodes    []string // on which it is mirrored
	left     string   // the last node on which it has ended because of a move
}

// mirrorFor returns nil if a topic cannot match a notification.
func mirrorFor(t topic, pinning slots.Pinning) *mirror {
	literal, exact := t.name, true
	if at := strings.IndexAny(t.name, `*?[\`); t.pattern && at >= 0 {
		literal, exact = t.name[:at], false
	}
	for _, prefix := range []string{"__keyspace@", "__keyevent@"} {
		rest, ok := strings.CutPrefix(literal, prefix)
		if !ok && (exact || !strings.HasPrefix(prefix, literal)) {
			continue
		}
		m := &mirror{explicit: core.NamesKeyspaceEvents(t.name)}
		number, key, complete := strings.Cut(rest, "__:")
		db, err := strconv.Atoi(number)
		if oneKey := exact && prefix == "__keyspace@"; complete && err == nil && (oneKey || pinning.Pins(db)) {
			m.oneSlot, m.slot = true, pinning.Of(db, []byte(key))
		}
		return m
	}
	return nil
}

// sources returns the nodes that can have notifications for the topic.
func (m *mirror) sources(r *routes) []string {
	if !m.oneSlot {
		return r.survey().primaries
	}
	if owner := r.owner(m.slot); owner != "" {
		return []string{owner}
	}
	return nil
}

// notifies reports whether keyspace notifications are on. If not, a pattern such as "*" need not depend on all shards.
func (t *subscriptions) notifies() bool { return t.router.env.NotifyClasses(t.router.db) != 0 }

// watchNotifications has the subscribers check for gaps when a sharded tenant turns its notifications on.
func (p *Proxy) watchNotifications() {
	var before map[slots.Tenant]bool
	p.o.Env.Tenants.Watch(func() {
		now, turnedOn := map[slots.Tenant]bool{}, false
		for _, t := range p.o.Env.Tenants.All() {
			if d := t.Definition(); d.Notify != 0 && !d.Number.Pinned() {
				now[d.Number] = true
				turnedOn = turnedOn || !before[d.Number]
			}
		}
		before = now
		p.replacing.Lock()
		defer p.replacing.Unlock()
		if r := p.routes.Load(); r != nil && turnedOn {
			p.replaceRoutes(r.view)
		}
	})
}

// mirrorFor is the function of that name for the client's databases. The home of a pinned tenant has all of its keys.
func (t *subscriptions) mirrorFor(which topic) *mirror {
	switch {
	case t.router.inPinnedTenant():
		return nil
	case t.router.tenant() != 0:
		return mirrorFor(which, 0)
	}
	return mirrorFor(which, t.router.env.Pinning)
}

// missEvents records that a mirror lacks one of its sources.
func (t *subscriptions) missEvents(m *mirror, why error) {
	t.gap = true
	if m.explicit {
		t.missed = why
	}
}

// connectSource returns the backend on which a topic can be mirrored.
func (t *subscriptions) connectSource(m *mirror, node string) (*backend, error) {
	if t.router.routes.view.Failed(node) {
		return nil, errNotAllShards
	}
	b, err := t.host.connect(node)
	if err != nil || !b.legacy {
		return b, err
	}
	// Release 0.3.0 has only ordinary subscriptions, which also get PUBLISH messages, and only in a pinned database.
	isHome := b == t.home || t.home == nil && node == t.router.routes.owner(t.router.defaultSlot())
	if !t.router.pinned(t.router.db) || m.oneSlot && m.slot != t.router.defaultSlot() || !m.explicit && !isHome {
		return nil, needsUpgrade(b, "these keyspace notifications")
	}
	return b, nil
}

// connectSources connects to the nodes on which a SUBSCRIBE or PSUBSCRIBE needs mirrors.
func (t *subscriptions) connectSources(c call) error {
	for _, name := range c.args[1:] {
		m := t.mirrorFor(topicOf(c, name))
		if m == nil || !m.explicit && !t.notifies() {
			continue
		}
		for _, node := range m.sources(t.router.routes) {
			if _, err := t.connectSource(m, node); err != nil {
				return err
			}
		}
	}
	return nil
}

// addMirrors follows a SUBSCRIBE or PSUBSCRIBE that the home has executed.
func (t *subscriptions) addMirrors(c call) error {
	added, names := map[topic]*mirror{}, map[*backend][][]byte{}
	for _, name := range c.args[1:] {
		which := topicOf(c, name)
		m := t.mirrorFor(which)
		if m == nil || t.home == nil || t.mirrors[which] != nil {
			continue
		}
		added[which] = m
		for _, node := range m.sources(t.router.routes) {
			if t.router.find(node) == t.home {
				continue
			}
			b, err := t.connectSource(m, node)
			if _, unusable := errors.AsType[*unusableError](err); unusable {
				t.missEvents(m, &brokenError{err.Error()})
				continue
			} else if err != nil {
				return err
			}
			m.nodes, names[b] = append(m.nodes, node), append(names[b], name)
		}
	}
	if t.mirrors == nil {
		t.mirrors = map[topic]*mirror{}
	}
	maps.Copy(t.mirrors, added)
	t.epoch, t.router.retryUntil = min(t.epoch, t.router.routes.epoch), time.Time{}
	return errors.Join(t.changeMirrors(c, names), t.missed)
}

// removeMirrors applies an UNSUBSCRIBE or PUNSUBSCRIBE to the mirrors.
func (t *subscriptions) removeMirrors(c call) error {
	names := map[*backend][][]byte{}
	remove := func(name []byte) {
		which := topicOf(c, name)
		if m := t.mirrors[which]; m != nil {
			delete(t.mirrors, which)
			for _, node := range m.nodes {
				if b := t.router.find(node); b != nil && b.subscriptions > 0 {
					names[b] = append(names[b], name)
				}
			}
		}
	}
	for _, name := range c.args[1:] {
		remove(name)
	}
	if len(c.args) == 1 {
		for which := range t.mirrors {
			remove([]byte(which.name))
		}
	}
	t.gap = t.gap && len(t.mirrors) > 0
	return t.changeMirrors(c, names)
}

// changeMirrors executes a command for some names on each backend.
func (t *subscriptions) changeMirrors(c call, names map[*backend][][]byte) error {
	for b, list := range names {
		raw, confirmed := encode(slices.Concat(c.args[:1], list)...), 0
		if !b.legacy {
			raw = asMirror(raw)
		}
		if err := t.mustChange(b, raw, func([]byte) { confirmed++ }); err != nil {
			return err
		}
		if confirmed != len(list) {
			return &brokenError{"node " + b.node + " has refused its subscription"}
		}
	}
	return nil
}

// asMirror makes subscription commands apply to mirrors.
func asMirror(raw []byte) []byte {
	return slices.Concat([]byte("@proxy mirror on\r\n"), raw, []byte("@proxy mirror off\r\n"))
}
