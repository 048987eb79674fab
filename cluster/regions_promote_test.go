package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
	"clusternode/internal/sharedstate"
)

func TestPromotionKeepsTheNewestSharedState(t *testing.T) {
	reports := map[string]copyReport{"empty": {}}
	for name, version := range map[string]byte{"old": 3, "newer": 4, "current": 5, "ahead": 6} {
		reports[name] = copyReport{sharedVersion: uint64(version), sharedSum: sharedstate.Sum{version}}
	}
	ref := sharedRef{version: 5, sum: sharedstate.Sum{5}, requests: []uint64{9}}
	check := func(want sharedRef, wantHeld uint64, nodes ...string) {
		var copies []region.Copy
		for _, id := range nodes {
			copies = append(copies, region.Copy{Node: id})
		}
		got, held := survivingShared(ref, reports, copies)
		require.Equal(t, want, got, nodes)
		require.Equal(t, wantHeld, held, nodes)
	}
	check(ref, 5, "old", "current")
	check(sharedRef{version: 6, sum: sharedstate.Sum{4}}, 4, "newer", "old", "empty")
	check(sharedRef{version: 7, sum: sharedstate.Sum{6}}, 6, "current", "ahead")
	check(sharedRef{version: 6}, 0, "empty")
}
