package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestInterruptedSyncHasTheLastWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	feeds := map[string]string{"stream": "", "tracking": "-psync", "passes": "-psync -client|tracking"}
	for name, rules := range feeds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
			from, to := source.servers[0], target.servers[0]
			source.on(from, "SET a 1; SET gone 1; SETRANGE large 9000000 x; XADD s 1 f v; XGROUP CREATE s g 0")
			source.on(from, "XREADGROUP GROUP g c STREAMS s >")
			r := startSync(t, target, source, append(source.restrict(rules), "--yes", "--rate", "0")...)
			r.await("synced", "")
			if rules != "" {
				r.await("notice", "has found no difference")
			}
			target.on(to, "CLIENT PAUSE 600000 WRITE")
			source.on(from, "INCR a; DEL gone; APPEND large y; XACK s g 1")
			r.interrupt()
			r.await("notice", "Copying the last writes")
			target.on(to, "CLIENT UNPAUSE")
			r.await("stopped", "every write from before the interrupt")
			require.Zero(t, r.wait())
			requireSameData(t, source, target)
		})
	}
}

func TestInterruptedSyncFailsWithoutTheLastWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "SET a 1")
	r := startSync(t, target, source, append(source.restrict("-psync"), "--yes")...)
	r.await("notice", "has found no difference")
	source.restrict("-psync -scan")
	r.interrupt()
	r.await("error", "may lack the last writes")
	require.Equal(t, exitProblems, r.wait())
}
