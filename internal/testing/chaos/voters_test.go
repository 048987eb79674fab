//go:build oracle

package chaos

import (
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// shapes are the clusters with fixed voters, each with the scenes of a short run.
var shapes = map[string]struct {
	plan  Plan
	short []string
}{
	"shard":   {Plan{Primaries: 1, Replicas: 2}, []string{Scenes[0].Name, leaderCrashes}},
	"witness": {Plan{Primaries: 1, Replicas: 1, Witnesses: 1}, []string{Scenes[0].Name, witnessCutOff}},
	"zones":   {Plan{Primaries: 3, Replicas: 2, Zones: true}, []string{zoneCrashes, crashDuringCount}},
}

// TestVoters breaks synchronous clusters with fixed voters: all shapes, or that of $SHAPE. With $CHAOSTIME, it plays all scenes in the
// order of $SEED for that long.
func TestVoters(t *testing.T) {
	names := slices.Sorted(maps.Keys(shapes))
	if name := os.Getenv("SHAPE"); name != "" {
		require.Contains(t, names, name, "SHAPE")
		names = []string{name}
	}
	seed, length := fromEnv(t, "SEED", 72), chaosTime(t, 0)
	t.Logf("SEED=%d", seed)
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			if name != "shard" {
				testrun.Tier3(t)
			}
			if length == 0 {
				t.Parallel()
			}
			p := shapes[name].plan
			p.Server, p.Timeout, p.Args = server(t), time.Second, []string{"--appendonly", "yes"}
			p.Voters, p.Apart, p.Eviction, p.Synchronous, p.Plain = 3, true, true, true, true
			c := Start(t, p)
			own := c.VoterScenes(seed)
			if length > 0 {
				c.playScript(NewScript(seed, slices.Concat(own, own)...), length) // twice as often as the others
				return
			}
			all := slices.Concat(Scenes, own)
			for _, scene := range shapes[name].short {
				r := c.playUnderLoad(all[slices.IndexFunc(all, func(s Scene) bool { return s.Name == scene })], 0)
				require.Positive(t, r.Plain+r.Confirmed, "acknowledged writes")
			}
		})
	}
}
