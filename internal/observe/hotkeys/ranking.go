package hotkeys

import (
	"cmp"
	"container/heap"
	"fmt"
	"slices"
)

const (
	// capacity is the number of keys that a ranking follows. It always includes every key with
	// more than 1/capacity of the total weight.
	capacity = 1024
	// maxName is the number of bytes of a key that are kept.
	maxName = 1024
)

// ranking finds the heaviest keys with the Space-Saving algorithm: a new key replaces the lightest
// one and inherits its weight.
type ranking struct {
	byHash   map[uint64]*counter
	counters counterHeap
}

type counter struct {
	name              []byte
	hash              uint64
	weight, inherited int64
	index             int // in the heap
}

// ranked is a key and the weight that it certainly had.
type ranked struct {
	key    string
	weight int64
}

func newRanking() *ranking { return &ranking{byHash: map[uint64]*counter{}} }

func (r *ranking) add(hash uint64, key []byte, weight int64) {
	c := r.byHash[hash]
	if c == nil {
		if len(r.counters) < capacity {
			c = new(counter)
			heap.Push(&r.counters, c)
		} else {
			c = r.counters[0]
			delete(r.byHash, c.hash)
		}
		c.hash, c.inherited, c.name = hash, c.weight, append(c.name[:0], key[:min(len(key), maxName)]...)
		if more := len(key) - maxName; more > 0 {
			c.name = fmt.Appendf(c.name, "... (%d more bytes)", more)
		}
		r.byHash[hash] = c
	}
	c.weight += weight
	heap.Fix(&r.counters, c.index)
}

// top returns the k heaviest keys, the heaviest first.
func (r *ranking) top(k int) []ranked {
	own := func(c *counter) int64 { return c.weight - c.inherited }
	sorted := slices.SortedFunc(slices.Values(r.counters), func(a, b *counter) int { return cmp.Compare(own(b), own(a)) })
	var out []ranked
	for _, c := range sorted[:min(k, len(sorted))] {
		out = append(out, ranked{string(c.name), own(c)})
	}
	return out
}

// counterHeap implements heap.Interface, with the lightest counter first.
type counterHeap []*counter

func (h counterHeap) Len() int           { return len(h) }
func (h counterHeap) Less(i, j int) bool { return h[i].weight < h[j].weight }

func (h counterHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *counterHeap) Push(x any) {
	c := x.(*counter)
	c.index = len(*h)
	*h = append(*h, c)
}

func (h *counterHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
