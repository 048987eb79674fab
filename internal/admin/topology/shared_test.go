package topology

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
)

// polledAt gives a node the INFO of one that has applied a version. Version 0 has no fields.
func polledAt(n *Node, generation, version int) {
	info := fmt.Sprintf("# Health\r\nhealth_status:ok\r\nsetting_cluster_node_timeout:%d\r\n\r\n# Cluster\r\ncluster_voters_state:on\r\ncluster_voters_generation:%d\r\n", version, generation)
	if version > 0 {
		info += fmt.Sprintf("cluster_shared_state:current\r\ncluster_shared_version:%d\r\ncluster_shared_applied_version:%[1]d\r\ncluster_shared_settings:1\r\n", version)
	}
	n.Info = &info
	n.ReadInfo(info)
}

func TestSharedLag(t *testing.T) {
	a, b := member(t, "a", "0-9"), member(t, "b", "10-16383")
	a.Linked, b.Linked = true, true
	v, doubts := agree(a, b), &SlotDoubts{}
	look := func(versionA, versionB int) []Problem {
		polledAt(a, 1, versionA)
		polledAt(b, 1, versionB)
		problems, warnings := v.Diagnose(false, doubts)
		require.NotContains(t, kindsOf(warnings), health.SettingsDiffer)
		return problems
	}
	require.Equal(t, []health.Kind{health.SharedLagging}, kindsOf(look(3, 0)))
	require.True(t, Momentary(health.SharedLagging))
	require.Empty(t, look(4, 3), "b follows a series of changes")
	require.Empty(t, look(5, 4))
	require.Contains(t, look(5, 4)[0].Text, "b:1 has applied version 4 of the shared state, but the cluster has version 5")
	require.Empty(t, look(5, 5))

	polledAt(a, 2, 2)
	require.EqualValues(t, 2, v.Shared().Version, "FORCE has taken the version back")

	polledAt(a, 1, 6)
	b.Info = new("")
	b.ReadInfo("")
	require.Empty(t, v.sharedLag(6, make([]nodeHealth, 2)), "b refuses INFO")
}

func TestOnlyNodesAtOneSharedVersionAreCompared(t *testing.T) {
	steady, late, changing := member(t, "a", "0"), member(t, "b", "1"), member(t, "c", "2")
	polledAt(steady, 1, 5)
	polledAt(late, 1, 4)
	polledAt(changing, 1, 5)
	got := atOneSharedVersion(agree(steady, late, changing), func() map[*Node]int {
		polledAt(changing, 1, 6)
		return map[*Node]int{steady: 1, late: 2, changing: 3}
	})
	require.Equal(t, map[*Node]int{steady: 1}, got)
}
