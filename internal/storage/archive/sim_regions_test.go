package archive

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/testing/testrun"
)

// splitRegions promotes the replicas, which stand for a standby region, and returns the old region. Its primaries go on
// with new replicas and higher epochs, and upload to the same store.
func (s *sim) splitRegions(promotion uint64) (old *sim) {
	old = &sim{
		t: s.t, random: s.random, store: s.store, settings: s.settings, synchronous: s.synchronous, readsAOF: true,
		epoch: s.epoch + 100, promotion: s.promotion, rival: s,
	}
	newReplica := func(region *sim, shard *simShard, name string) {
		shard.replica = &simNode{sim: region, shard: shard, name: name, spoolDir: s.t.TempDir(), aof: simAOF{id: s.newReplID()}}
		shard.replica.start(true)
	}
	s.rival, s.promotion = old, promotion
	for _, shard := range s.shards {
		twin := &simShard{id: shard.id, epoch: shard.epoch, primary: shard.primary}
		twin.primary.sim, twin.primary.shard = old, twin
		old.shards = append(old.shards, twin)
		for i, owner := range s.owners {
			if owner == shard {
				old.owners[i] = twin
			}
		}
	}
	for i, shard := range s.shards {
		s.promote(shard)
		newReplica(s, shard, fmt.Sprint("new", i))
		newReplica(old, old.shards[i], fmt.Sprint("old", i))
	}
	return old
}

// TestSimulationOfAPromotion has faults in both regions, while each applies the retention. The checks of TestSimulation
// hold for the promoted one.
func TestSimulationOfAPromotion(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(testrun.Count(4, 100)) {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newRegionSim(t, seed)
				began := time.Now()
				old := s.splitRegions(1)
				s.pass(20)
				for range 5 {
					old.failOverManually(old.shards[s.random.IntN(2)])
					s.pass(10)
					for _, region := range []*sim{old, s} {
						region.fault(region.shards[s.random.IntN(2)])
						s.pass(5 + s.random.IntN(20))
					}
				}
				s.store.setOutage(false)
				s.checkSince(began)
				s.outliveByOldRegion()
			})
		})
	}
}

func newRegionSim(t *testing.T, seed uint64) *sim {
	s := newSim(t, seed)
	s.lossy, s.readsAOF = false, true
	for _, shard := range s.shards {
		shard.primary.start(false)
		shard.replica.start(true)
	}
	s.pass(50)
	return s
}

// outliveByOldRegion stops the promoted region for longer than the retention. Its last point stays the latest one.
func (s *sim) outliveByOldRegion() {
	var last simData
	for i, shard := range s.owners {
		shard.idle, last[i] = true, shard.primary.data[i]
	}
	for range 30 {
		time.Sleep(tick)
		s.tickNodes()
	}
	s.eachNode(func(n *simNode) { n.stop(true) })
	s.pass(int(s.settings.Retention/tick) + 50)
	c, err := catalog.Load(s.t.Context(), s.store, catalog.Options{})
	require.NoError(s.t, err)
	lineage, err := c.Choose("")
	require.NoError(s.t, err)
	for i := range s.owners {
		plan, err := lineage.Plan(s.t.Context(), catalog.Request{Slots: quarter(i)})
		require.NoError(s.t, err)
		require.Equal(s.t, last[i], s.restore(plan)[i])
		_, err = lineage.Plan(s.t.Context(), catalog.Request{Slots: quarter(i), At: time.Now().Add(-10 * time.Second)})
		require.ErrorAs(s.t, err, new(*catalog.GapError))
	}
}

func TestSimulationNoticesAMissingPromotion(t *testing.T) {
	testrun.Tier2(t)
	for promotion, oldRegionWins := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := newRegionSim(t, 0)
			old := s.splitRegions(uint64(promotion))
			s.pass(20)
			old.failOverManually(old.shards[0])
			s.pass(50)
			c, err := catalog.Load(t.Context(), s.store, catalog.Options{})
			require.NoError(t, err)
			plan, err := c.Lineages[0].Plan(t.Context(), catalog.Request{Slots: quarter(0)})
			require.NoError(t, err)
			restored := s.restore(plan)[0]
			isRestored := func(v servedValue) bool { return v.value == restored }
			require.Equal(t, oldRegionWins, slices.ContainsFunc(old.served[0], isRestored))
			require.Equal(t, !oldRegionWins, slices.ContainsFunc(s.served[0], isRestored))
		})
	}
}
