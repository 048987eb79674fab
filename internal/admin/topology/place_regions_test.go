package topology

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/migration"
)

func TestStandbysSpreadOverShardsAndZones(t *testing.T) {
	v := &View{Zones: map[*Node]string{}}
	for i, zone := range "xxaabbc" {
		n := member(t, fmt.Sprint("host", i), "")
		n.Region, v.Zones[n] = "west", string(zone)
		v.Nodes = append(v.Nodes, n)
	}
	v.Nodes[0].Region, v.Nodes[1].Region = "east", "east"
	l := Layout{Placement: migration.Placement{Primaries: []int{0, 1}}, ActiveRegion: "east"}
	require.NoError(t, v.placeStandbys(&l))
	require.ElementsMatch(t, []int{2, 3, 4, 5, 6}, append(l.Standbys[0], l.Standbys[1]...))
	for shard, want := range []int{3, 2} {
		zones := map[string]bool{}
		for _, i := range l.Standbys[shard] {
			zones[v.Zones[v.Nodes[i]]] = true
		}
		require.Len(t, zones, want)
	}

	v.Nodes[6].Region = "north"
	require.ErrorContains(t, v.placeStandbys(&l), "region north has 1 data node, but needs a standby for each of the 2 shards")
	_, err := v.firstActiveRegion()
	require.ErrorContains(t, err, "--cluster-active-region east")
}

func TestNewReplicaCountsTowardItsRegion(t *testing.T) {
	first, second := member(t, "a", "0-1"), member(t, "b", "2-3")
	first.Regions = Regions{State: "on", Active: "east"}
	replica := func(id, region string, of *Node) *Node {
		n := member(t, id, "")
		n.Flags, n.Primary, n.Region = []string{"slave"}, of.ID, region
		return n
	}
	v := agree(first, second, replica("c", "west", first), replica("d", "east", second), replica("e", "east", second))
	require.Same(t, second, v.NeedsReplica(&Node{Region: "west"}, v.Primaries()))
	require.Same(t, first, v.NeedsReplica(&Node{Region: "east"}, v.Primaries()))
}
