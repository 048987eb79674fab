//go:build oracle

package scenarios

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestResynchronizationWithoutADisk gives a synchronous replica an enforced memory limit, and no room for files.
func TestResynchronizationWithoutADisk(t *testing.T) {
	testrun.Tier3(t)
	const limit, valueSize = 512 << 20, 4000
	binary, err := testserver.Ours()
	require.NoError(t, err)
	for percent, fitsTwice := range map[int]bool{33: true, 57: false} {
		t.Run(fmt.Sprint(percent, " percent"), func(t *testing.T) {
			inside := limitedTo(t, limit)
			if inside == nil {
				t.Skip("the test cannot make a memory cgroup")
			}
			args := []string{"--cluster-enabled", "yes", "--cluster-durability", "sync",
				"--cluster-node-timeout", "60000",
				"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0", "--retain-replaced-files", "no"}
			primary := testserver.Start(t, binary, testserver.Options{Args: args})
			replica := testserver.Start(t, binary, testserver.Options{Args: args, Inside: inside})
			s, keys := &fullShard{t: t, primary: primary, replica: replica}, fmt.Sprint(limit*percent/100/valueSize)
			require.NoError(t, testserver.Form(testserver.Shards(1), primary, replica))
			s.do(primary, "DEBUG", "POPULATE", keys, "key", fmt.Sprint(valueSize))
			require.NoError(t, testserver.Replicate(replica, primary))
			s.awaitInSync()

			limitFiles := func(size uint64) {
				rlimit := &unix.Rlimit{Cur: size, Max: unix.RLIM_INFINITY}
				require.NoError(t, unix.Prlimit(replica.PID(), unix.RLIMIT_FSIZE, rlimit, nil))
			}
			limitFiles(256 << 10)
			s.do(primary, "DEBUG", "CHANGE-REPL-ID")
			s.do(replica, "CLIENT", "KILL", "TYPE", "master")
			if !fitsTwice {
				s.await(replica, "the report", func() bool { return s.info(replica, "replica_sync_no_room") == "1" })
				require.Equal(t, keys, s.do(replica, "DBSIZE"))
				limitFiles(unix.RLIM_INFINITY)
			}
			s.await(replica, "the new data", func() bool {
				sameID := s.info(replica, "master_replid") == s.info(primary, "master_replid")
				return sameID && s.info(replica, "master_link_status") == "up"
			})
			require.Equal(t, keys, s.do(replica, "DBSIZE"))
			require.Empty(t, s.info(replica, "replica_sync_no_room"))
			t.Logf("peak resident size: %d%%", 100*takePeak(t, replica)/limit)
		})
	}
}
