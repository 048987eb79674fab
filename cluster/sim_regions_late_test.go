package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// The old region may get the new primaries' records and data before the document. It must not take its shards back.
func TestSimulationOldRegionLearnsOfPromotionLate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tookBack := func(m *Machine) bool { return m.cfg.Region == east && m.self.owner() && m.self.rec.region.Claims > 0 }
	for seed := range uint64(2) {
		s := newRegionSim(t, seed, false)
		s.lastWrites()
		old := s.inRegion(east)
		s.isolate(old...)
		require.True(t, s.promoteRegion(west, nil))
		s.mend()
		s.drops = func(_, to *simNode, k kind) bool { return k == kindDocument && slices.Contains(old, to) }
		s.after(5*time.Second, func() { s.drops = nil })
		for range 800 {
			s.run(10 * time.Millisecond)
			if s.anyRunning(tookBack) {
				s.fatalf("the old region has taken a shard back")
			}
		}
		s.awaitActive(west)
	}
}
