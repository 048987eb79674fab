package bugreport

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
)

func TestRegionNamesAreLeftOut(t *testing.T) {
	n := &Node{Config: filterConfig(map[string]string{"cluster-region": "secret", "cluster-active-region": "secret"})}
	n.addInfo("cluster_region:secret\r\ncluster_region_active:secret\r\ncluster_region_nodes:0123abcd secret\r\ncluster_region_standby:1\r\n")
	event := filterEvent(overview.Event{Kind: overview.EventElection, Text: "Region secret was promoted.", Cause: "The promotion of region secret."})
	text, err := json.Marshal(Report{Nodes: []*Node{n}, Events: []Event{event}})
	require.NoError(t, err)
	require.NotContains(t, string(text), "secret")
	require.Equal(t, Fields{"cluster_region_standby": "1"}, n.Info)

	var regions numbering
	require.Equal(t, []int{0, 1, 2, 1}, []int{regions.of(""), regions.of(n.regionName), regions.of("other"), regions.of(n.activeRegionName)})
}
