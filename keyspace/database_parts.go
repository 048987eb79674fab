package keyspace

import (
	"iter"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"clusternode/arena"
	"clusternode/object"
	"clusternode/slots"
)

// A database that is created as database 0 is dense: it has all its shards, and an array of all its
// partitions. The others are sparse: a shard or a group of partitions is created when it is first
// used, and stays at its address until the database is flushed or pruned (database_prune.go).

// groupParts is the number of partitions that a sparse database creates at once.
const groupParts = 4

const shardGroups = slots.Count / shards / groupParts

// partGroup holds consecutive partitions of one shard.
type partGroup [groupParts]Part

// shard is what slots that are equal modulo the number of shards share.
type shard struct {
	keys    atomic.Int64
	expires atomic.Int64
	// changed marks the slots in which a command that has not ended may have created or removed a key; see settle.go.
	changed [slots.Count / shards / 64]atomic.Uint64
	*shardValues

	groups [shardGroups]atomic.Pointer[partGroup] // unused if the database is dense
}

// shardValues has the memory of a shard's values, and counts the special ones. It is allocated separately, because
// a shard fills its size class of the Go heap, and each tenant has up to 64 shards for each database.
type shardValues struct {
	space object.Space
	trees atomic.Int64 // keys whose values have trees
	coded codedCounts
}

// What the parts of a database cost on the Go heap, in bytes. The tables of an arena are estimated.
const (
	databaseBytes = unsafe.Sizeof(database{}) + unsafe.Sizeof([markKinds]slotMarks{})

	denseBytes  = int64(databaseBytes + shards*4096)
	sparseBytes = int64(databaseBytes + unsafe.Sizeof(slotWords{}))
	shardBytes  = int64(unsafe.Sizeof(shard{}) + unsafe.Sizeof(arena.Arena{}) + unsafe.Sizeof(shardValues{}) + 384)
	groupBytes  = int64(unsafe.Sizeof(partGroup{}))
)

// FoldingFor returns the folding for a standalone node on which so many threads run commands. With fewer slots, a
// database has fewer partitions and fuller buckets, which saves memory and cache misses. But threads must rarely want
// the same lock, so there are slotsPerRival for each thread beyond the first.
func FoldingFor(threads int) slots.Pinning {
	const leastSlots, slotsPerRival = 1024, 2048
	n := leastSlots
	for n < min((threads-1)*slotsPerRival, slots.Count) {
		n *= 2
	}
	return slots.Folded(n)
}

// newDatabaseLocked creates a database. ks.mu is held.
func (ks *Keyspace) newDatabaseLocked(index int) *database {
	d := &database{ks: ks, index: index, marks: new([markKinds]slotMarks)}
	if index != 0 {
		d.fixed.Add(sparseBytes)
		return d
	}
	d.dense = make([]Part, ks.pinning.Slots())
	d.fixed.Add(denseBytes + int64(len(d.dense))*int64(unsafe.Sizeof(Part{})))
	for i := range shards {
		d.addShardLocked(i).space.Arena.PreferOwnPages()
	}
	for i := range d.dense {
		d.dense[i].init(d, slots.Slot(i))
	}
	return d
}

func (d *database) addShardLocked(i int) *shard {
	a := arena.NewShared(d.ks.pool)
	sh := &shard{shardValues: new(shardValues)}
	sh.space.Init(a, hashSeed)
	sh.space.CountKept(&d.ks.house.pending)
	sh.space.AlsoCountKept(&d.pending)
	if t := slots.TenantOf(d.index); t != 0 {
		a.ChargeTo(&d.ks.dbs.addTenantLocked(t).used)
	}
	d.shards[i].Store(sh)
	d.created.Or(1 << i)
	return sh
}

// part returns the partition of a slot, and creates it if necessary.
func (d *database) part(s slots.Slot) *Part {
	if int(s) < len(d.dense) {
		return &d.dense[s]
	}
	return d.sparsePart(s)
}

func (d *database) sparsePart(s slots.Slot) *Part {
	if p := d.existing(s); p != nil {
		return p
	}
	d.ks.mu.Lock()
	defer d.ks.mu.Unlock()
	if p := d.existing(s); p != nil {
		return p
	}
	sh := d.shard(s)
	if sh == nil {
		sh = d.addShardLocked(int(s % shards))
		d.fixed.Add(shardBytes)
	}
	g, first := new(partGroup), s-s/shards%groupParts*shards
	for i := range g {
		g[i].init(d, first+slots.Slot(i)*shards)
	}
	sh.groups[s/shards/groupParts].Store(g)
	d.fixed.Add(groupBytes)
	if slots.TenantOf(d.index) != 0 {
		users := d.ks.dbs.tenants.Load().group(s)
		if i, found := slices.BinarySearch(users.load(), int32(d.index)); !found {
			users.insert(i, int32(d.index))
		}
	}
	return &g[s/shards%groupParts]
}

// existing returns the partition of a slot, or nil if it has not been created.
func (d *database) existing(s slots.Slot) *Part {
	if int(s) < len(d.dense) {
		return &d.dense[s]
	}
	if sh := d.shard(s); sh != nil {
		if g := sh.groups[s/shards/groupParts].Load(); g != nil {
			return &g[s/shards%groupParts]
		}
	}
	return nil
}

// keysIn is the number of keys of a slot. It needs no lock.
func (d *database) keysIn(s slots.Slot) int {
	if p := d.existing(s); p != nil {
		return p.Len()
	}
	return 0
}

// shard returns the shard of a slot, which exists if the slot's partition does. Neighbours are in
// different shards, as a node of a cluster has ranges of slots.
func (d *database) shard(s slots.Slot) *shard { return d.shards[s%shards].Load() }

// allShards yields the shards that have been created, with their numbers.
func (d *database) allShards() iter.Seq2[int, *shard] {
	return func(yield func(int, *shard) bool) {
		for m := d.created.Load(); m != 0; m &= m - 1 {
			if i := bits.TrailingZeros64(m); !yield(i, d.shards[i].Load()) {
				return
			}
		}
	}
}
