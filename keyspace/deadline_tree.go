package keyspace

import (
	"math"
	"slices"
)

// never is the deadline of data that does not expire.
const never = math.MaxInt64

const (
	fanoutBits = 4
	fanout     = 1 << fanoutBits
)

// rangeTree divides the hashes of a partition into 1<<depth equal ranges, and holds a lower
// bound of the deadlines in each. Those bounds come first in nodes. Each further level has the
// minimums of 16 nodes of the previous one, and the last level has at most 16 nodes.
type rangeTree struct {
	nodes []int64
	depth uint8
}

// treeNodes returns the number of nodes of a rangeTree.
func treeNodes(depth uint8) int {
	total := 0
	for width := 1 << depth; ; width /= fanout {
		total += width
		if width <= fanout {
			return total
		}
	}
}

// rangeTagBits is the number of bits of the tag that divide hashes before the prefix does. A bucket
// shows the tags of its entries but not their prefixes, so a visit reads few entries of other ranges.
const rangeTagBits = 3

// hashRange is the hashes with prefixes from first to before end, whose tag matches under the mask.
type hashRange struct {
	first, end uint64
	tag, mask  uint8
}

func (t rangeTree) rangeOf(hash uint64) int {
	tag := hash >> (8 - rangeTagBits) << (64 - rangeTagBits)
	return int((tag | hash>>rangeTagBits) >> (64 - t.depth))
}

// hashes is the inverse of rangeOf.
func (t rangeTree) hashes(i int) hashRange {
	tagDepth := min(t.depth, rangeTagBits)
	prefixDepth := t.depth - tagDepth
	first := prefixOf(uint64(i) << (64 - prefixDepth))
	return hashRange{
		first: first, end: first + prefixEnd>>prefixDepth,
		tag: uint8(i>>prefixDepth) << (8 - tagDepth), mask: 0xff << (8 - tagDepth),
	}
}

// otherTags returns a bit for each of eight tags that does not match.
func (r hashRange) otherTags(tags uint64) uint32 {
	differing := (tags ^ uint64(r.tag)*lowBits) & (uint64(r.mask) * lowBits)
	return uint32(gather((differing | differing<<1 | differing<<2) & highBits))
}

// lower makes sure that the bound of range i is not after deadline.
func (t rangeTree) lower(i int, deadline int64) {
	level := t.nodes
	for width := 1 << t.depth; len(level) > 0 && deadline < level[i]; width /= fanout {
		level[i] = deadline
		level = level[width:]
		i /= fanout
	}
}

// set replaces the bound of range i, and returns the lowest bound of all ranges.
func (t rangeTree) set(i int, bound int64) int64 {
	level := t.nodes
	for width := 1 << t.depth; width > fanout; width /= fanout {
		level[i] = bound
		i /= fanout
		bound = slices.Min(level[i*fanout:][:fanout])
		level = level[width:]
	}
	level[i] = bound
	return slices.Min(level)
}

// earliest returns the range with the lowest bound.
func (t rangeTree) earliest() int {
	first, candidates := 0, t.nodes
	if t.depth > fanoutBits {
		first = rangeTree{t.nodes[1<<t.depth:], t.depth - fanoutBits}.earliest() * fanout
		candidates = t.nodes[first:][:fanout]
	}
	return first + slices.Index(candidates, slices.Min(candidates))
}

// fill initializes t from a tree of another depth. The parts of a divided range inherit its bound.
func (t rangeTree) fill(from rangeTree) {
	for i := range 1 << t.depth {
		if t.depth >= from.depth {
			t.nodes[i] = from.nodes[i>>(t.depth-from.depth)]
		} else {
			merged := 1 << (from.depth - t.depth)
			t.nodes[i] = slices.Min(from.nodes[i*merged:][:merged])
		}
	}
	if t.depth > fanoutBits {
		rangeTree{t.nodes[1<<t.depth:], t.depth - fanoutBits}.fill(t)
	}
}
