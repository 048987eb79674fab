package assess

import (
	"container/heap"
	"math/rand/v2"
)

// sampledKey is a key that a scan has found.
type sampledKey struct {
	compressible bool // it is a list that the source may have compressed, so it can be any times larger here
	sampled      bool // it counts for the estimate of value-compression

	part *part
	name string
	typ  string
	size float64 // on the source; see scanner.sizes

	priority float64
	bytes    float64 // in clusternode; 0 unless it has been measured
	extent   extent  // zero if it is unknown
	exact    float64 // the size on the source from all elements, or 0
	doubt    float64 // the part of bytes that rests on a sample which may be biased
	large    amount  // the elements above largeValue
}

// sample is a priority sample (Duffield, Lund and Thorup, 2007). A key's priority is its size divided by a uniform random
// number, and the keys with the highest priorities are kept.
type sample struct {
	capacity int
	keys     byPriority
	// threshold is the highest priority of a key that was not kept. A key of at least that size is certain to be in the sample.
	threshold float64
}

func (s *sample) offer(key sampledKey) {
	key.priority = key.size / (1 - rand.Float64())
	if len(s.keys) == s.capacity && (s.capacity == 0 || key.priority <= s.keys[0].priority) {
		s.threshold = max(s.threshold, key.priority)
		return
	}
	if len(s.keys) == s.capacity {
		s.threshold = max(s.threshold, heap.Pop(&s.keys).(*sampledKey).priority)
	}
	kept := key
	heap.Push(&s.keys, &kept)
}

// standsFor returns the number of scanned keys that a sampled one represents.
func (s *sample) standsFor(key *sampledKey) float64 { return max(1, s.threshold/key.size) }

// byPriority is a heap with the lowest priority first.
type byPriority []*sampledKey

func (h byPriority) Len() int           { return len(h) }
func (h byPriority) Less(i, j int) bool { return h[i].priority < h[j].priority }
func (h byPriority) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *byPriority) Push(key any)      { *h = append(*h, key.(*sampledKey)) }

func (h *byPriority) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
