package commandtest

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func Words(s string) []string { return strings.Fields(s) }

// Members are the sorted elements of a reply.
func (n *Node) Members(command ...string) []string {
	out := []string{}
	for _, e := range n.Do(command...).Elems {
		out = append(out, e.Str)
	}
	slices.Sort(out)
	return out
}

// RequireUniform compares counts of things that are equally likely: the chi
// square of them, divided by scale, stays within five standard deviations of
// its mean.
func RequireUniform(t *testing.T, counts map[string]int, kinds int, scale float64, what string) {
	t.Helper()
	total := 0
	for _, c := range counts {
		total += c
	}
	want, chi := float64(total)/float64(kinds), 0.0
	for _, c := range counts {
		chi += (float64(c) - want) * (float64(c) - want) / want
	}
	chi = (chi + float64(kinds-len(counts))*want) / scale
	freedom := float64(kinds - 1)
	require.InDelta(t, freedom, chi, 5*math.Sqrt(2*freedom), what)
}
