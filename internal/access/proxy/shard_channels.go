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

func (t *subscriptions) confirmShard(event string, name []byte) {
	t.output.out.Push(3)
	t.output.out.BulkString(event)
	if name == nil {
		t.output.out.Null()
	} else {
		t.output.out.Bulk(name)
	}
	t.output.out.Int(int64(len(t.shards)))
}

// subscribeShards is SSUBSCRIBE. It ends with an error reply at the first channel that no node accepts.
func (t *subscriptions) subscribeShards(c call) error {
	if t.shards == nil {
		t.shards = map[string]shardChannel{}
	}
	has := func(name []byte) bool { return t.shards[string(name)].backend != nil }
	slotOf := func(name []byte) slots.Slot { return t.router.env.Pinning.Of(t.router.db, name) }
	for names, n := c.args[1:], 0; len(names) > 0; names = names[n:] {
		n = 1
		if has(names[0]) {
			t.confirmShard(c.spec.Name, names[0])
			continue
		}
		slot := slotOf(names[0])
		for n < len(names) && slotOf(names[n]) == slot && !has(names[n]) {
			n++
		}
		_, err := t.host.runWith(&request{slot: slot}, func(b *backend, _ bool) (string, bool, error) {
			if b.legacy && !t.router.pinned(t.router.db) {
				return needsUpgrade(b, "shard channels in a sharded database").Error(), true, nil
			}
			m, err := t.change(b, encode(slices.Concat(c.args[:1], names[:n])...), func(name []byte) {
				if !has(name) {
					t.shards[string(name)] = shardChannel{slot, b}
					b.shardChannels++
				}
				t.confirmShard(c.spec.Name, name)
			})
			t.epoch = min(t.epoch, t.router.routes.epoch)
			return m.refusal, m.refused, err
		})
		if err != nil || !has(names[0]) {
			return err
		}
	}
	return nil
}

// unsubscribeShards is SUNSUBSCRIBE.
func (t *subscriptions) unsubscribeShards(c call) error {
	names := t.shardsNamed(c)
	if len(names) == 0 {
		t.confirmShard(c.spec.Name, nil)
	}
	for n := 0; len(names) > 0; names = names[n:] {
		ch, ok := t.shards[string(names[0])]
		n = 1
		if !ok {
			t.confirmShard(c.spec.Name, names[0])
			continue
		}
		for n < len(names) && t.shards[string(names[n])] == ch {
			n++
		}
		err := t.mustChange(ch.backend, encode(slices.Concat(c.args[:1], names[:n])...), func(name []byte) {
			t.removeShard(name)
			t.confirmShard(c.spec.Name, name)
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
