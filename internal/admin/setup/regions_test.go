package setup

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func placed(region string, nodes []Node) []Node {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Region = region
	}
	return nodes
}

func TestRegions(t *testing.T) {
	testrun.Tier2(t)
	nodes := slices.Concat(placed("east", parseAll(t, "e1 e2 e3 e4 e5 e6")), placed("west", parseAll(t, "w1 w2 w3")))
	for maxmemory, backlog := range map[string]string{"": "6%", "4gb": "409mb", "20%": "2%", "0": "6%"} {
		o := Options{Dir: t.TempDir(), Nodes: nodes}
		if maxmemory != "" {
			o.Directives = []string{"maxmemory " + maxmemory}
		}
		r, err := Write(t.Context(), o)
		require.NoError(t, err)
		require.Equal(t, "3", r.Directive("cluster-shards"))
		require.Equal(t, backlog, r.Directive("repl-backlog-size"))
		require.Contains(t, r.Warnings, "Region west can take over, but needs 6 nodes to fail over by itself afterwards. It has 3.")
		for _, n := range nodes {
			c := load(t, r.Conf(n))
			require.Equal(t, n.Region, c.String("cluster-region"))
			require.Equal(t, "east", c.String("cluster-active-region"))
		}
	}
}

func TestRegionTooSmallForWrites(t *testing.T) {
	nodes := slices.Concat(placed("east", parseAll(t, "e1 e2 e3 e4 e5 e6")), placed("west", parseAll(t, "w1 w2 w3")))
	for want, directives := range map[string][]string{
		"needs 6 nodes to take over and accept writes, because cluster-min-in-sync-replicas is 1": {"cluster-durability sync", "cluster-min-in-sync-replicas 1"},
		"needs 6 nodes to take over and accept writes, because min-replicas-to-write is 1":        {"min-replicas-to-write 1"},
		"because min-replicas-to-write is 1":                                                      {"min-slaves-to-write 1"},
	} {
		r, err := Write(t.Context(), Options{Dir: t.TempDir(), Nodes: nodes, Directives: directives})
		require.NoError(t, err)
		warnings := strings.Join(r.Warnings, "\n")
		require.Contains(t, warnings, want)
		require.NotContains(t, warnings, "can take over")
	}
}

func TestImpossibleRegions(t *testing.T) {
	east := placed("east", parseAll(t, "e1 e2 e3 e4"))
	for want, o := range map[string]Options{
		"a node for each of the 2 shards":     {Nodes: slices.Concat(east, placed("west", parseAll(t, "w1")))},
		"3 nodes in the active region west":   {Nodes: slices.Concat(placed("west", parseAll(t, "w1 w2")), east)},
		"6 nodes in the active region east":   {Nodes: slices.Concat(east, placed("west", parseAll(t, "w1 w2 w3"))), Shards: new(3)},
		"w1:6379 has no region":               {Nodes: slices.Concat(parseAll(t, "w1"), east)},
		"invalid directive cluster-region":    {Nodes: placed("far east", east)},
		"cluster-active-region: use --region": {Nodes: east, Directives: []string{"cluster-active-region west"}},
	} {
		o.Dir = filepath.Join(t.TempDir(), "out")
		_, err := Write(t.Context(), o)
		require.ErrorContains(t, err, want)
		require.NoDirExists(t, o.Dir)
	}
}

func TestAddStandbyRegion(t *testing.T) {
	dir, nodes := t.TempDir(), silentNodes(t, 7)
	write := func(nodes ...[]Node) (*Result, error) {
		return Write(t.Context(), Options{Dir: dir, Nodes: slices.Concat(nodes...)})
	}
	_, err := write(nodes[:3])
	require.NoError(t, err)
	before, east, west := snapshot(t, dir), placed("east", nodes[:3]), placed("west", nodes[3:6])
	_, err = write(west)
	require.ErrorContains(t, err, "the first --region must name all its nodes")
	_, err = write(east)
	require.Equal(t, errNoNewNode, err)
	require.Equal(t, before, snapshot(t, dir))

	r, err := write(east, west)
	require.NoError(t, err)
	require.Equal(t, "east", r.FirstRegion)
	require.Equal(t, []string{"west"}, r.NewRegions)
	require.Equal(t, "east", load(t, r.Conf(west[0])).String("cluster-active-region"))

	r, err = write(east, west)
	require.NoError(t, err)
	require.Empty(t, r.Written)
	_, err = write(placed("north", west))
	require.ErrorContains(t, err, "exists in region west")
	_, err = write(nodes[6:])
	require.ErrorContains(t, err, "each new node needs one")
	r, err = write(placed("west", nodes[6:]))
	require.NoError(t, err)
	require.Empty(t, r.FirstRegion)
	require.Empty(t, r.NewRegions)
	require.Equal(t, "east", load(t, r.Conf(nodes[6])).String("cluster-active-region"))
}
