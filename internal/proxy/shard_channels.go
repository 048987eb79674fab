package proxy

import (
	"maps"
	"slices"

	"clusternode/slots"
)

// shardChannel is a subscription on the owner of its slot. Each node counts only its own, so the proxy writes the
// confirmations.
type shardChannel struct {
	slot    slots.Slot
	backend *backend
}

func (s *session) confirmShard(event string, name []byte) {
	s.out.Push(3)
	if s.out.BulkString(event); name == nil {
		s.out.Null()
	} else {
		s.out.Bulk(name)
	}
	s.out.Int(int64(len(s.subs.shards)))
}

// subscribeShards is SSUBSCRIBE. It ends with an error reply at the first channel that no node accepts.
func (s *session) subscribeShards(c call) error {
	t := &s.subs
	if t.shards == nil {
		t.shards = map[string]shardChannel{}
	}
	has := func(name []byte) bool { return t.shards[string(name)].backend != nil }
	slotOf := func(name []byte) slots.Slot { return s.p.o.Env.Pinning.Of(s.state.db, name) }
	for names, n := c.args[1:], 0; len(names) > 0; names = names[n:] {
		if n = 1; has(names[0]) {
			s.confirmShard(c.spec.Name, names[0])
			continue
		}
		slot := slotOf(names[0])
		for n < len(names) && slotOf(names[n]) == slot && !has(names[n]) {
			n++
		}
		_, err := s.runWith(&request{slot: slot}, func(b *backend, _ bool) (string, bool, error) {
			if b.legacy && !s.pinned(s.state.db) {
				return needsUpgrade(b, "shard channels in a sharded database").Error(), true, nil
			}
			m, err := s.change(b, encode(slices.Concat(c.args[:1], names[:n])...), func(name []byte) {
				if !has(name) {
					t.shards[string(name)] = shardChannel{slot, b}
					b.shardChannels++
				}
				s.confirmShard(c.spec.Name, name)
			})
			t.epoch = min(t.epoch, s.routes.epoch)
			return m.refusal, m.refused, err
		})
		if err != nil || !has(names[0]) {
			return err
		}
	}
	return nil
}

// unsubscribeShards is SUNSUBSCRIBE.
func (s *session) unsubscribeShards(c call) error {
	t := &s.subs
	names := t.shardsNamed(c)
	if len(names) == 0 {
		s.confirmShard(c.spec.Name, nil)
	}
	for n := 0; len(names) > 0; names = names[n:] {
		ch, ok := t.shards[string(names[0])]
		if n = 1; !ok {
			s.confirmShard(c.spec.Name, names[0])
			continue
		}
		for n < len(names) && t.shards[string(names[n])] == ch {
			n++
		}
		err := s.mustChange(ch.backend, encode(slices.Concat(c.args[:1], names[:n])...), func(name []byte) {
			t.removeShard(name)
			s.confirmShard(c.spec.Name, name)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// shardsNamed returns the channels that a SUNSUBSCRIBE applies to.
func (t *subscriptions) shardsNamed(c call) (names [][]byte) {
	if len(c.args) > 1 {
		return c.args[1:]
	}
	for _, name := range slices.Sorted(maps.Keys(t.shards)) {
		names = append(names, []byte(name))
	}
	return names
}

func (t *subscriptions) removeShard(name []byte) {
	if ch, ok := t.shards[string(name)]; ok {
		delete(t.shards, string(name))
		ch.backend.shardChannels--
	}
}

// allIn reports whether the home and all shard channels belong to the slot of a pinned database.
func (t *subscriptions) allIn(slot slots.Slot) bool {
	for _, ch := range t.shards {
		if ch.slot != slot {
			return false
		}
	}
	return t.home == nil || t.pinned && t.slot == slot
}
