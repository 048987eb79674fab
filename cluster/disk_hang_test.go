package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestPrimaryWithADiskError(t *testing.T) {
	testrun.Tier2(t)
	for name, c := range map[string]struct {
		failing []int
		serves  int
	}{
		"alone":               {[]int{0}, -1},
		"and one replica":     {[]int{0, 3}, 4},
		"and the other":       {[]int{0, 4}, 3},
		"and both replicas":   {[]int{0, 3, 4}, 0},
		"and a voter as well": {[]int{0, 1}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSyncSim(t, 1, 0, []int{0, 3, 4}, []int{1, 5}, []int{2})
			old := s.nodes[0]
			for _, i := range c.failing {
				s.nodes[i].server.diskError = true
			}
			for passed := time.Duration(0); passed < 12*time.Second; passed += 100 * time.Millisecond {
				if c.serves == 0 || passed < 5*time.Second {
					require.True(t, s.primaryOf(0) == old, "it does not serve after %v", passed)
				}
				s.run(100 * time.Millisecond)
			}
			require.NotNil(t, s.primaryOf(0))
			require.Equal(t, c.serves != 0, old.view.IsReplica())
			if c.serves >= 0 {
				require.Equal(t, c.serves, s.primaryOf(0).i)
			}
		})
	}
}

func TestPrimaryWithADiskErrorStaysIfItsSuccessorWouldLackReplicas(t *testing.T) {
	s := newSyncSim(t, 1, 1, threeShards(1)...)
	s.nodes[0].server.diskError = true
	s.run(12 * time.Second)
	require.True(t, s.primaryOf(0) == s.nodes[0])
}

func TestAsynchronousPrimaryWithADiskErrorStays(t *testing.T) {
	h := newManualFailoverShard(t)
	h.primary.m.data.DiskError = true
	for range 120 {
		h.run(100 * time.Millisecond)
		require.True(t, h.primaryOf(0) == h.primary)
	}
	require.True(t, h.primary.m.data.DiskError)
}
