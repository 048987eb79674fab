package hnsw

import (
	"math/bits"
	"slices"
)

// MaxLevel is the highest layer of a graph.
const MaxLevel = 16

// Level derives a node's highest layer from a hash. One in m nodes of a layer is also in the next.
func Level(hash uint64, m int) (level int) {
	for ; level < MaxLevel; level++ {
		var carry uint64
		if carry, hash = bits.Mul64(hash, uint64(m)); carry != 0 {
			break
		}
	}
	return level
}

// Select appends neighbors to chosen until it has most. The candidates are sorted by their distance.
//
// It prefers neighbors in different directions, and so skips a candidate that is covered: nearer to
// a chosen node, through which a search reaches it. Skipped ones fill the list up to least.
func Select(chosen []Node, candidates []Match, least, most int, covered func(c Match, chosen []Node) bool) []Node {
	for _, c := range candidates {
		if len(chosen) >= most {
			break
		}
		if !covered(c, chosen) {
			chosen = append(chosen, c.Node())
		}
	}
	for _, c := range candidates {
		if len(chosen) >= least {
			break
		}
		if !slices.Contains(chosen, c.Node()) {
			chosen = append(chosen, c.Node())
		}
	}
	return chosen
}
