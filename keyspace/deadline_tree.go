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

// rangeTree divides the hash prefixes of a partition into 1<<depth equal ranges, and holds a lower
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

func (t rangeTree) rangeOf(hash uint64) int { return int(hash >> (64 - t.depth)) }

// prefixes returns the first prefix of range i, and the first one after it.
func (t rangeTree) prefixes(i int) (first, end uint64) {
	shift := prefixBits - t.depth
	return uint64(i) << shift, uint64(i+1) << shift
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
