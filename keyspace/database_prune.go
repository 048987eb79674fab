package keyspace

import (
	"iter"
	"math/bits"
	"time"
	"unsafe"

	"clusternode/slots"
)

// Keys that come and go, and reads of missing keys, eventually create all partitions of a sparse database, however few
// keys it has. Pruning frees the empty ones. It needs the gate, because executors look up a partition before they lock
// its slot. They already expect that the gate invalidates it, as a flush does.

const (
	// A database is pruned if it has this many empty groups of partitions, and two for each slot with keys. Otherwise
	// the groups would soon be needed again, and the Go heap could not release the pages between the others.
	pruneGroups = 128
	// Nothing is pruned while all such groups together take less than pruneMin bytes, or than this part of the data.
	pruneMin   = 2 << 20
	pruneShare = 64

	// pruneRate limits the bytes that are freed per second, because clients may create the same partitions again.
	pruneRate = 4 << 20
	// The pause between two searches is at least prunePause, and prunePauseFactor times the duration of the last one.
	prunePause       = time.Second / 2
	prunePauseFactor = 1000
	// pruneAtOnce is the number of databases for one run of housekeeping. Each gets its own hold of the gate.
	pruneAtOnce = 8
)

// pruning is the state of housekeeping's pruning.
type pruning struct {
	enabled bool // Options.Prune; constant
	next    time.Time
	todo    []int // database numbers
}

// prune frees empty partitions, if that is worthwhile. The caller has not entered.
func (p *pruning) prune(ks *Keyspace, now time.Time) {
	if now.Before(p.next) || ks.snapshot.Load() != nil {
		return
	}
	if len(p.todo) == 0 {
		start := time.Now()
		p.todo = ks.worthPruning(max(pruneMin, ks.pool.Stats().Used/pruneShare))
		if len(p.todo) == 0 {
			p.next = now.Add(max(prunePause, min(prunePauseFactor*time.Since(start), 10*time.Second)))
			return
		}
	}
	n := min(len(p.todo), pruneAtOnce)
	freed := ks.pruneDatabases(p.todo[:n])
	p.todo = p.todo[n:]
	p.next = now.Add(max(prunePause, time.Duration(freed)*time.Second/pruneRate))
}

// worthPruning returns the databases that have many empty groups, unless those total less than minBytes.
func (ks *Keyspace) worthPruning(minBytes int64) (dbs []int) {
	if !ks.house.parts.enabled {
		return nil
	}
	var total int64
	for db, d := range ks.dbs.all() {
		if d.dense != nil || d.fixed.Load() < pruneGroups*groupBytes || slots.TenantOf(db).Pinned() {
			continue
		}
		var empty int64
		for range d.emptyGroups() {
			empty++
		}
		if empty >= max(pruneGroups, 2*d.nonEmpty.count()) {
			dbs = append(dbs, db)
			total += empty * groupBytes
		}
	}
	if total < minBytes {
		return nil
	}
	return dbs
}

// pruneDatabases returns the bytes that it freed. It stops if a long command is running, because all other commands would
// wait for that one too. The caller has not entered.
func (ks *Keyspace) pruneDatabases(dbs []int) (freed int64) {
	for _, db := range dbs {
		prune := func() {
			// Snapshots and guests keep their partitions while they are outside the keyspace.
			if d := ks.dbs.get(db); d != nil && d.captured == 0 && d.guests.Load() == 0 {
				freed += d.prune()
			}
		}
		if !ks.gate.tryUntil(prune, false, time.After(housekeepingPatience)) {
			break
		}
	}
	return freed
}

// emptyGroups yields the shard and the number of each group without keys and watchers. It needs no lock.
func (d *database) emptyGroups() iter.Seq2[*shard, int] {
	return func(yield func(*shard, int) bool) {
		for g := range shardGroups {
			empty := d.created.Load() // a word of a slotBits also has one bit for each shard
			for i := g * groupParts; i < (g+1)*groupParts; i++ {
				empty &^= d.nonEmpty.word(i) | d.watched.word(i)
			}
			for ; empty != 0; empty &= empty - 1 {
				if sh := d.shards[bits.TrailingZeros64(empty)].Load(); sh.groups[g].Load() != nil && !yield(sh, g) {
					return
				}
			}
		}
	}
}

// prune frees empty partitions and their deadline bounds, and returns their bytes. The caller holds the gate.
func (d *database) prune() (freed int64) {
	for sh, g := range d.emptyGroups() {
		if sh.groups[g].Load().retire() {
			sh.groups[g].Store(nil)
			freed += groupBytes
		}
	}
	for kind := range deadlineKinds {
		if index := d.expiry.indexes[kind].Load(); index != nil {
			freed += index.prune()
		}
	}
	d.fixed.Add(-freed)
	return freed
}

// retire makes the partitions unusable, unless one of them still owns something.
func (g *partGroup) retire() bool {
	for i := range g {
		if g[i].base != nil || g[i].watched != nil {
			return false
		}
	}
	for i := range g {
		g[i].db = nil // a write through a stale pointer must not be lost silently
	}
	return true
}

// prune frees the leaves whose slots have no keys, and returns their bytes. The caller holds the gate.
func (x *deadlineIndex) prune() (freed int64) {
	for first := slots.Slot(0); first < slots.Count; first += leafSlots {
		hasKeys := x.db.nonEmpty.word(int(first/64))>>(first%64)&(1<<leafSlots-1) != 0
		if hasKeys || x.find(first) == nil {
			continue
		}
		x.mu.Lock()
		for s := first; s < first+leafSlots; s++ {
			x.find(s).due = never
		}
		x.mu.Unlock()
		x.set(first, never) // nextDue does not read the leaf after this
		for s := first; s < first+leafSlots; s++ {
			if b := x.find(s); b.ref != 0 {
				b.freeTree(x.db.shard(s).space.Arena)
			}
		}
		x.root.children[first/branchSlots].Load().children[first/leafSlots%nodeChildren].Store(nil)
		freed += int64(unsafe.Sizeof(boundsLeaf{}))
	}
	return freed
}
