package migration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlace(t *testing.T) {
	for name, c := range map[string]struct {
		hosts     string
		replicas  int
		primaries []int
		of        [][]int
		together  []int
	}{
		"one host":                      {"a a a a a a", 1, []int{0, 1, 2}, [][]int{{3}, {4}, {5}}, []int{3, 4, 5}},
		"a host each":                   {"a b c d e f", 1, []int{0, 1, 2}, [][]int{{3}, {4}, {5}}, nil},
		"three hosts with two each":     {"a a b b c c", 1, []int{0, 2, 4}, [][]int{{5}, {1}, {3}}, nil},
		"no replicas":                   {"a b c", 0, []int{0, 1, 2}, [][]int{nil, nil, nil}, nil},
		"one more becomes a replica":    {"a b c d e f g", 1, []int{0, 1, 2}, [][]int{{3, 6}, {4}, {5}}, nil},
		"three hosts, two replicas":     {"a a a b b b c c c", 2, []int{0, 3, 6}, nil, nil},
		"hosts of different sizes":      {"a a a a b b c c", 1, nil, nil, nil},
		"primaries would fill one host": {"a b a b a b a b", 1, nil, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			hosts := strings.Fields(c.hosts)
			p, err := Place(hosts, c.replicas)
			require.NoError(t, err)
			if c.primaries != nil {
				require.Equal(t, c.primaries, p.Primaries)
			}
			if c.of != nil {
				require.Equal(t, c.of, p.Replicas)
			}
			require.Equal(t, c.together, p.Together(hosts))
			all := slices.Concat(append(p.Replicas, p.Primaries)...)
			slices.Sort(all)
			for i := range hosts {
				require.Equal(t, i, all[i])
			}
		})
	}
}

func TestPlaceNeedsThreePrimaries(t *testing.T) {
	_, err := Place(make([]string, 5), 1)
	require.ErrorContains(t, err, "use 6 nodes")
	_, err = Place(nil, 0)
	require.Error(t, err)
}
