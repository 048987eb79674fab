package keyspace

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/sys/prefetch"
)

// Expiration reads all volatile entries of a range to find one that has expired, and a range costs 8.5
// bytes. So ranges are divided when they exceed rangeBytes of data, within these numbers of keys.
const (
	rangeBytes   = 1400
	minRangeKeys = 12
	maxRangeKeys = 48
)

// partBounds holds the lower bounds of one kind of deadlines in a partition. The slot lock guards it.
type partBounds struct {
	due   int64     // of the whole partition; a change also needs deadlineIndex.mu
	ref   arena.Ref // the nodes of the rangeTree; 0 if the partition is a single range
	depth uint8
	// The bounds of all ranges are less than 1<<spreadBits after due. Most new deadlines are later than
	// that, and need no access to the tree.
	spreadBits uint8
}

// spreadDepth is the depth of the largest tree that is searched for its highest bound.
const spreadDepth = 7

// updateSpread must be called after a bound has changed.
func (b *partBounds) updateSpread(a *arena.Arena) {
	b.spreadBits = 64
	if b.depth <= spreadDepth {
		b.spreadBits = uint8(bits.Len64(uint64(slices.Max(b.tree(a).nodes) - b.due)))
	}
}

// covers reports whether a deadline is certainly not before the bound of any range.
func (b *partBounds) covers(deadline int64) bool {
	return deadline >= b.due && uint64(deadline-b.due) >= 1<<b.spreadBits-1
}

// prefetchBounds prepares for noteDeadline with the TTL of a new key.
func (p *Part) prefetchBounds() {
	if b := p.bounds(ttlDeadlines); b != nil {
		prefetch.Line(unsafe.Pointer(b))
	}
}

// bounds returns nil if the partition has never had a deadline of that kind.
func (p *Part) bounds(kind deadlineKind) *partBounds {
	if index := p.db.expiry.indexes[kind].Load(); index != nil {
		return index.find(p.slot)
	}
	return nil
}

// tree returns the bounds of the ranges. The tree of a single range is read-only.
func (b *partBounds) tree(a *arena.Arena) rangeTree {
	if b.ref == 0 {
		return rangeTree{unsafe.Slice(&b.due, 1), 0}
	}
	return rangeTree{unsafe.Slice((*int64)(a.At(b.ref)), treeNodes(b.depth)), b.depth}
}

// noteDeadline must be called when a key gets a deadline, or an earlier one. A deadline that is
// postponed or removed needs no call.
func (p *Part) noteDeadline(kind deadlineKind, hash uint64, deadline int64) {
	b := p.bounds(kind)
	if b == nil {
		b = p.db.deadlines(kind).add(p.slot)
	}
	if b.covers(deadline) {
		return
	}
	if b.due == never {
		p.fitTree(b)
	}
	if b.ref != 0 {
		t := b.tree(p.arena)
		i := t.rangeOf(hash)
		if deadline >= t.nodes[i] {
			return
		}
		t.lower(i, deadline)
	}
	if deadline < b.due {
		p.db.deadlines(kind).set(p.slot, deadline)
	}
	b.updateSpread(p.arena)
}

// fitBounds adapts the number of ranges after the table was resized.
func (p *Part) fitBounds() {
	for kind := range deadlineKinds {
		if b := p.bounds(kind); b != nil && b.due == never {
			b.freeTree(p.arena)
		} else if b != nil {
			p.fitTree(b)
		}
	}
}

// fitTree resizes a tree that is too small or much too large. If there is no memory, the old bounds
// remain valid.
func (p *Part) fitTree(b *partBounds) {
	if p.Len() < minRangeKeys && !p.multi {
		b.freeTree(p.arena)
		return
	}
	depth := uint8(bits.Len(uint(p.Len() / p.rangeKeys())))
	if p.multi {
		// Deletion in hash order leaves the remaining keys in few ranges, which must stay small.
		depth = max(depth, p.seg.depth+rangeTagBits)
	}
	if depth > b.depth || depth+1 < b.depth {
		depth = max(depth, 1)
		ref, _, err := p.arena.Alloc(treeBytes(depth), arena.Table)
		if err != nil {
			return
		}
		resized := partBounds{ref: ref, depth: depth}
		resized.tree(p.arena).fill(b.tree(p.arena))
		b.freeTree(p.arena)
		b.ref, b.depth = ref, depth
	}
}

// tightenBounds makes the bounds of the TTLs exact for the prefixes from first to before end. It is called
// for a segment that is split, whose entries have to be read anyway. Otherwise thousands of ranges of a
// growing partition would inherit the deadline of each early key.
func (p *Part) tightenBounds(first, end uint64) {
	b := p.bounds(ttlDeadlines)
	if b == nil || b.depth < p.seg.depth+rangeTagBits {
		return
	}
	t, due := b.tree(p.arena), b.due
	v := visit{p: p, kind: ttlDeadlines, now: math.MinInt64} // nothing has expired at that time
	for tag := uint64(0); tag <= math.MaxUint8; tag += 1 << (8 - rangeTagBits) {
		for i := t.rangeOf(first<<belowBits | tag); i <= t.rangeOf((end-1)<<belowBits|tag); i++ {
			due = t.set(i, v.expireRange(t.hashes(i)))
		}
	}
	p.db.deadlines(ttlDeadlines).set(p.slot, due)
	b.updateSpread(p.arena)
}

// rangeKeys returns the highest average number of keys in a range, for the size of the shard's keys.
func (p *Part) rangeKeys() int {
	used := p.arena.Stats()
	keys := rangeBytes * p.db.shard(p.slot).keys.Load() / max(used.Entries+used.Tables, 1)
	return min(max(int(keys), minRangeKeys), maxRangeKeys)
}

func treeBytes(depth uint8) int { return 8 * treeNodes(depth) }

func (b *partBounds) freeTree(a *arena.Arena) {
	if b.ref != 0 {
		a.Free(b.ref, arena.Table)
		b.ref, b.depth = 0, 0
	}
}

// clearBounds forgets all deadlines of the partition.
func (p *Part) clearBounds() {
	for kind := range deadlineKinds {
		if b := p.bounds(kind); b != nil {
			b.freeTree(p.arena)
			p.db.deadlines(kind).set(p.slot, never)
		}
	}
}

// moveBounds moves the partition's trees out of pages that are being evacuated.
func (p *Part) moveBounds() {
	for kind := range deadlineKinds {
		if b := p.bounds(kind); b != nil && b.ref != 0 && p.arena.Leaving(b.ref) {
			if ref, _, ok := p.arena.Move(b.ref); ok {
				b.ref = ref
			}
		}
	}
}

// boundsBytes returns the size of the partition's trees.
func (p *Part) boundsBytes() (n int) {
	for kind := range deadlineKinds {
		if b := p.bounds(kind); b != nil && b.ref != 0 {
			n += arena.BlockSize(treeBytes(b.depth))
		}
	}
	return n
}
