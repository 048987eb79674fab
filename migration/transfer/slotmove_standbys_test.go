package transfer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
)

func TestProgressOfStandbys(t *testing.T) {
	standby := func(id, name, primary string, synced bool) region.Member {
		return region.Member{ID: id, Region: name, Primary: primary, Standby: name != "east", Synced: synced}
	}
	regions := &region.Status{
		Document: region.Document{Active: "east", Detached: []string{"north"}},
		Self:     region.Member{ID: "self", Region: "east"},
		Members: []region.Member{
			standby("a", "west", "self", true), standby("b", "west", "self", true), standby("detached", "north", "self", true),
			standby("foreign", "south", "other", true), standby("loading", "west", "self", false),
			standby("local", "east", "self", true),
			{ID: "obsolete", Region: "south", Primary: "self", Standby: true, Obsolete: true},
		},
	}
	for name, c := range map[string]struct {
		acked map[string]int64
		want  standbyProgress
	}{
		"all have it":     {map[string]int64{"a": 100, "b": 101, "detached": 0, "loading": 0}, standbyProgress{coming: true}},
		"one is behind":   {map[string]int64{"a": 99, "b": 100}, standbyProgress{coming: true}},
		"one is silent":   {map[string]int64{"b": 100}, standbyProgress{coming: true}},
		"both are behind": {map[string]int64{"a": 99, "b": 0}, standbyProgress{slowest: "west", reached: 99, missing: "west", coming: true}},
		"both are silent": {nil, standbyProgress{missing: "west"}},
	} {
		require.Equal(t, c.want, progressOf(regions, "source", c.acked, 100), name)
	}
	require.ErrorContains(t, errStandbysSlow(guardingRegions(regions, "self")...), "HOST:PORT detach west'")

	// A region in which only the source has a standby is awaited too, and none of the target's is on its way.
	acked := map[string]int64{"a": 100, "foreign": 100}
	require.Equal(t, standbyProgress{missing: "south"}, progressOf(regions, "other", acked, 100))

	// The cluster bus may notice a failure before replication does.
	regions.Members[0].Synced, regions.Members[1].Synced = false, false
	acked = map[string]int64{"a": 99, "b": 99}
	require.Equal(t, standbyProgress{missing: "west"}, progressOf(regions, "source", acked, 100))
}

func TestAStandbyMustGainOnTheStream(t *testing.T) {
	for last, want := range map[int64]bool{9 * markBytes: true, 10*markBytes - 1: false, 11 * markBytes: false} {
		var lag standbyLag
		lag.note(10 * markBytes)
		lag.note(5 * markBytes)
		lag.note(last)
		require.Equal(t, want, lag.shrank(), last)
	}
}
