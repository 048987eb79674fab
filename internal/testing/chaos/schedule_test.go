//go:build oracle

package chaos

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

var knownSchedules = map[string]Schedule{
	"a replica misses a failover": {WithAOF, []ScheduleStep{
		{ShutDown, 2, false}, {Promote, 1, true}, {StartUp, 2, false}, {Crash, 1, true}, {StartUp, 1, false},
	}},
	"a replica starts before its primary": {WithAOF, []ScheduleStep{
		{ShutDown, 2, false}, {ShutDown, 1, false}, {ShutDown, 0, false}, {StartUp, 2, true}, {StartUp, 0, false}, {StartUp, 1, false},
	}},
}

func TestKnownSchedules(t *testing.T) {
	t.Parallel()
	for name, s := range knownSchedules {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			writes := s.Run(t, server(t))
			require.True(t, writes[0].Acknowledged)
			require.Empty(t, s.Violations(writes))
		})
	}
}

// TestSchedulesAgainstRedis plays $SCHEDULES schedules, from $SEED on, against clusternode and Redis 7.2.
func TestSchedulesAgainstRedis(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	redis, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	first, count := fromEnv(t, "SEED", 1), fromEnv(t, "SCHEDULES", uint64(testrun.Count(1, 20)))
	var lossy [2]atomic.Int64
	t.Cleanup(func() {
		t.Logf("of %d schedules, clusternode lost replicated writes in %d, and Redis in %d", count, lossy[0].Load(), lossy[1].Load())
	})
	lost := func(w ScheduledWrite) bool { return w.Replicated && !w.Kept }
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			t.Parallel()
			s := NewSchedule(seed)
			t.Log(s)
			var writes [2][]ScheduledWrite
			for i, bin := range []testserver.Binary{server(t), redis} {
				writes[i] = s.Run(t, bin)
				if slices.ContainsFunc(writes[i], lost) {
					lossy[i].Add(1)
				}
			}
			assert.Empty(t, s.Violations(writes[0]))
			for i, w := range writes[0] {
				keptByRedis := writes[1][i].Kept || !slices.ContainsFunc(writes[1], lost)
				assert.False(t, lost(w) && keptByRedis, "replicated write %d was lost; Redis: %+v", i, writes[1][i])
			}
		})
	}
}
