//go:build oracle

package chaos

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestAutopilotDamagedFiles damages each kind of file under load, on a primary and on a replica. The Raft file is a
// voter's.
func TestAutopilotDamagedFiles(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	f := NewFleet(t, server(t))
	f.Start(0, 1, 2, 3, 4, 5)
	f.AwaitServing()
	w := f.Write()
	settle := func() {
		f.AwaitReady()
		f.AwaitIdle(3)
		w.AwaitWrites()
	}
	settle()
	sets := func(pod int) int {
		found, err := filepath.Glob(filepath.Join(f.volume(pod), "damaged-*"))
		require.NoError(t, err)
		return len(found)
	}
	for _, pattern := range DamageTargets {
		for _, role := range []string{"role:master", "role:slave"} {
			victim := -1
			for pod := range f.pods {
				votes := strings.Contains(infoField(f.Ask(pod, "INFO", "cluster"), "cluster_voter"), "1")
				fits := strings.Contains(f.Ask(pod, "INFO", "replication"), role) &&
					(votes || pattern != "nodes.conf.raft")
				if fits && (victim < 0 || sets(pod) < sets(victim)) {
					victim = pod
				}
			}
			if victim < 0 { // all voters have the other role
				continue
			}
			id, before := f.Ask(victim, "CLUSTER", "MYID"), sets(victim)
			if strings.HasSuffix(pattern, ".incr.aof") {
				f.Stop(victim) // the last writes before a crash have no checksum
			} else {
				f.Kill(victim)
			}
			f.DamageVolume(victim, pattern)
			f.Start(victim)
			settle()
			if sets(victim) == before {
				require.Equal(t, "nodes.conf", pattern, "only an address has no checksum")
				continue
			}
			require.Equal(t, strings.HasPrefix(pattern, "nodes.conf"), f.Ask(victim, "CLUSTER", "MYID") != id,
				"a new ID after %s", pattern)
		}
	}
	t.Logf("none of %d acknowledged writes was lost", w.Check())
}
