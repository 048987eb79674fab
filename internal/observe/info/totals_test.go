package info

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
)

func workerWithErrors(prefix string, codes int) *WorkerStats {
	w := &WorkerStats{Errors: make(map[string]int64)}
	for i := range codes {
		w.CountError(prefix + strconv.Itoa(i))
	}
	return w
}

// As in Redis, too many different error codes disable errorstats until CONFIG RESETSTAT.
func TestErrorStatsAreBounded(t *testing.T) {
	disabled := map[string]int64{"ERRORSTATS_DISABLED": 1}
	var sum Totals
	sum.AddWorker(workerWithErrors("A", maxErrorCodes), new(core.Stats))
	require.Len(t, sum.errorCounts(), maxErrorCodes)
	sum.AddWorker(workerWithErrors("B", 1), new(core.Stats))
	require.Equal(t, disabled, sum.errorCounts(), "the workers exceed the limit together")

	sum.Reset(0)
	require.Empty(t, sum.errorCounts())

	w := workerWithErrors("A", 2*maxErrorCodes)
	require.Len(t, w.Errors, maxErrorCodes)
	require.EqualValues(t, 2*maxErrorCodes, w.ErrorsTotal)
	sum.AddWorker(w, new(core.Stats))
	require.Equal(t, disabled, sum.errorCounts(), "one worker exceeds the limit")
}

func TestResetClearsReusedMemory(t *testing.T) {
	var sum Totals
	sum.Reset(3)
	sum.AddCommands(1, []CommandStats{{Calls: 2}, {Rejected: 1}})
	require.Equal(t, []CommandStats{{}, {Calls: 2}, {Rejected: 1}}, sum.PerCommand)
	sum.Reset(0)
	sum.Reset(3)
	require.Equal(t, make([]CommandStats, 3), sum.PerCommand)
}
