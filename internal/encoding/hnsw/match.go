package hnsw

import "math"

// Node is the number of a vector in a graph.
type Node = uint32

// Match is a node with its distance. Its order as an integer is that of the distances.
type Match uint64

const (
	noMatch = Match(math.MaxUint64)
	signBit = 1 << 31
)

// NewMatch returns the match for a distance that is not NaN.
func NewMatch(distance float32, n Node) Match {
	b := math.Float32bits(distance)
	b ^= uint32(int32(b)>>31) | signBit // the bits of negative numbers are in reverse order
	return Match(b)<<32 | Match(n)
}

// Node returns the node.
func (m Match) Node() Node { return Node(m) }

// Distance returns the distance.
func (m Match) Distance() float32 {
	b := uint32(m >> 32)
	return math.Float32frombits(b ^ (uint32(int32(^b)>>31) | signBit))
}

func (m Match) ties(other Match) bool { return m>>32 == other>>32 }

// heap has its largest match first.
type heap []Match

func (h *heap) push(m Match) {
	s := append(*h, m)
	i := len(s) - 1
	for ; i > 0 && s[(i-1)/2] < m; i = (i - 1) / 2 {
		s[i] = s[(i-1)/2]
	}
	s[i], *h = m, s
}

func (h heap) replaceFirst(m Match) {
	i := 0
	for child := 1; child < len(h); child = 2*i + 1 {
		if child+1 < len(h) {
			var right int
			if h[child+1] > h[child] {
				right = 1
			}
			child += right
		}
		if h[child] <= m {
			break
		}
		h[i], i = h[child], child
	}
	h[i] = m
}

func (h *heap) pop() Match {
	s, n := *h, len(*h)-1
	first := s[0]
	if *h = s[:n]; n > 0 {
		s[:n].replaceFirst(s[n])
	}
	return first
}
