package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestBackupOfStandaloneToURL(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "MSET a 1 b 2; SELECT 3; SET c 3 EX 9000")
	url := "file://" + filepath.Join(t.TempDir(), "new")
	require.Contains(t, run(t, "backup", source.addr(), "--to", url).out, "Backed up 3 keys")
	require.Contains(t, run(t, "backup", source.addr(), "--to", url).err, "backup.json already exists")
	succeed(t, "restore", target.addr(), "--from", url, "--yes")
	requireSameData(t, source, target)
}

func TestBackupRefusesBadDestinations(t *testing.T) {
	m := newMockCluster(t)
	for _, to := range []string{"ftp://host/x", "file://relative", "s3://key:hunter2@bucket/x", t.TempDir(), "file://" + t.TempDir()} {
		got := run(t, "backup", m.addrs[0], "--to", to, "--s3-endpoint", "http://"+m.addrs[3])
		require.Equal(t, exitUsage, got.status, got)
		require.NotContains(t, got.err, "hunter2")
	}
}

func TestFailedBackupLeavesNothing(t *testing.T) {
	m := newMockCluster(t)
	for _, scheme := range []string{"", "file://"} {
		snapshots, dir := 0, t.TempDir()
		m.intercept(func(command string) string {
			if command == "PSYNC" {
				if snapshots++; snapshots > 1 {
					return "-NOMASTERLINK not yet\r\n"
				}
			}
			return ""
		})
		require.Contains(t, run(t, "backup", m.addrs[0], "--to", scheme+dir).err, "the backup failed")
		left, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, left)
	}
}
