package snapshot

import (
	"clusternode/keyspace"
	"clusternode/rdb"
)

// A trial measures the memory that a load will take. It stores each key, with its TTL and a filler of its value's
// size, in staged data. It clears that whenever it has grown by trialBytes, so it needs little memory.
type trial struct {
	ks     *keyspace.Keyspace
	staged *keyspace.Staged
	bytes  int64 // of the keys that were cleared

	parts  []*keyspace.Part // that have keys
	stored int              // roughly their bytes
}

// trialBytes is the size at which a trial clears its keys before the next slot. It does not wait for the end of a slot
// that is several times larger.
const trialBytes = 1 << 20

// filler stands for a value. The allocator rounds a larger one by little.
var filler [16 << 10]byte

// add counts a key whose value takes size bytes.
func (t *trial) add(it *rdb.Item, size int64) error {
	const overhead = 16
	part := t.staged.Part(it.DB, t.ks.Pinning().Of(it.DB, it.Name))
	if t.stored >= trialBytes && part.Len() == 0 || t.stored >= 4*trialBytes {
		t.clear()
	}
	if part.Len() == 0 {
		t.parts = append(t.parts, part)
	}
	value := filler[:min(size, int64(len(filler)))]
	t.stored += overhead + len(it.Name) + len(value)
	t.bytes += size - int64(len(value))
	_, err := part.Put(t.ks.Hash(it.Name), it.Name, keyspace.TypeString, keyspace.EncRaw, value,
		it.ExpireAt, it.HasExpire, 0)
	return err
}

// clear frees the keys that are stored, and returns the memory of all keys so far.
func (t *trial) clear() int64 {
	t.bytes += t.staged.Used()
	for _, part := range t.parts {
		part.Clear()
	}
	t.ks.Collect()
	t.bytes -= t.staged.Used()
	t.parts, t.stored = t.parts[:0], 0
	return t.bytes
}
