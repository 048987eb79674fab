package scale

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
)

func TestUnreachableStandbyHasNotRetired(t *testing.T) {
	id := func(letter string) string { return strings.Repeat(letter, 40) }
	n := &topology.Node{Names: topology.Names(topology.ShortID(id("a")) + " w4")}
	n.Peers = []topology.Line{
		{ID: id("a"), Flags: []string{"slave", "fail"}},
		{ID: id("b"), Flags: []string{"slave", "fail?"}, Linked: true},
		{ID: id("c"), Flags: []string{"master", "fail"}},
		{ID: id("d"), Flags: []string{"master"}, Linked: true},
	}
	n.Autopilot.Retiring = []string{"w4", id("b"), id("c"), id("d"), "forgotten"}
	retired, standbys := (&Cluster{node: n}).SplitRetiring()
	require.Equal(t, []string{id("c"), id("d"), "forgotten"}, retired)
	require.Equal(t, []string{"w4", id("b")}, standbys)
}
