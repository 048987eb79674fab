package hnsw

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMatchesAreOrderedByDistance(t *testing.T) {
	var previous Match
	for i, d := range []float64{math.Inf(-1), -2, -1e-40, 0, 1e-40, 2, math.Inf(1)} {
		m := NewMatch(float32(d), Node(9-i))
		require.Greater(t, m, previous)
		require.Equal(t, float32(d), m.Distance())
		require.Equal(t, Node(9-i), m.Node())
		previous = m
	}
}

// line links each node to the one below it. A node's number is its distance.
type line struct{}

func (line) Neighbors(n Node, _ int) []Node { return []Node{max(n, 1) - 1} }
func (line) Prefetch(Node)                  {}
func (line) Measure(nodes []Node, matches []Match) {
	for i, n := range nodes {
		matches[i] = NewMatch(float32(n), n)
	}
}

func TestFilteredSearchCanBeResumed(t *testing.T) {
	s := Searcher{Graph: line{}, Accept: func(n Node) bool { return n%10 == 3 }}
	s.Reserve(200)
	for range 2 {
		s.Begin(2)
		s.StartAt(NewMatch(199, 199))
		for s.Effort = 0; !s.Expand(0); {
			s.Effort = 7
		}
		require.Equal(t, []Match{NewMatch(3, 3), NewMatch(13, 13)}, s.Finish())
	}
}
