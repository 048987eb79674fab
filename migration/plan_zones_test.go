package migration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlaceInZones(t *testing.T) {
	for _, c := range []struct {
		hosts, zones       string
		replicas           int
		sameHost, sameZone int // replicas that share one within their shard
		zonesWithAPrimary  int
	}{
		{"1 2 3 4 5 6", "a b c a b c", 1, 0, 0, 3},
		{"1 2 3 4 5 6", "a a a b b b", 1, 0, 0, 2},
		{"1 1 1 1 1 1", "a a b b c c", 1, 3, 0, 3},
		{"1 2 3 4 5 6 7 8 9", "a a a b b b c c c", 2, 0, 0, 3},
		{"1 2 3 1 2 3", "a a a a a a", 1, 0, 3, 1},
		{"1 2 3 4 5 6", "a a a a b c", 1, 0, 1, 3},
	} {
		hosts, zones := strings.Fields(c.hosts), strings.Fields(c.zones)
		p, err := PlaceInZones(hosts, zones, c.replicas)
		require.NoError(t, err)
		require.Len(t, p.Together(hosts), c.sameHost, c)
		require.Len(t, p.Together(zones), c.sameZone, c)
		used, placed := map[string]bool{}, map[int]bool{}
		for i, primary := range p.Primaries {
			used[zones[primary]], placed[primary] = true, true
			for _, r := range p.Replicas[i] {
				placed[r] = true
			}
		}
		require.Len(t, used, c.zonesWithAPrimary, c)
		require.Len(t, placed, len(hosts), c)
	}
}
