//go:build release

package compat

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestRollingUpgradeWithRegions upgrades the standby region first, switches to it and back while the regions run
// different releases, and then upgrades the active region. The data must be the same after every step.
func TestRollingUpgradeWithRegions(t *testing.T) {
	t.Parallel()
	nodes := formRegions(t, lastRelease.binary(t))
	east, west := nodes[:3], nodes[3]
	dial(t, east[0]).fill("{b}")
	want := content(t, east[0])
	check := func(active string) {
		primary := awaitActiveRegion(t, nodes, active)
		require.Equal(t, active == "west", primary == west)
		require.Equal(t, want, content(t, primary))
		do(t, primary, "INCR", "steps")
		want = content(t, primary)
		awaitRegions(t, nodes)
		for _, s := range nodes {
			require.NotContains(t, s.Log(), "Cluster bus: refused")
		}
	}
	upgrade := func(s *testserver.Server) {
		awaitAOF(t, s)
		require.NoError(t, s.Stop(deadline))
		require.NoError(t, s.RestartAs(current(t)))
		check("east")
	}

	upgrade(west)
	for _, region := range []string{"west", "east"} {
		changeRegions(t, west, "SWITCH", region)
		check(region)
	}
	for _, s := range east {
		upgrade(s)
	}
}
