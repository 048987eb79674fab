package gossip

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

func TestLockIDSurvivesARestartButNotACopy(t *testing.T) {
	lock := func(dir string) (uint64, *store) {
		s, _, err := openStore(vfs.OS, dir, "nodes.conf")
		require.NoError(t, err)
		t.Cleanup(s.close)
		return lockID(s.lock), s
	}
	dir, copied := t.TempDir(), t.TempDir()
	first, running := lock(dir)
	require.NotZero(t, first)
	require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
	ofCopy, _ := lock(copied)
	require.NotEqual(t, first, ofCopy)

	running.close()
	restarted, _ := lock(dir)
	require.Equal(t, first, restarted)
	require.Zero(t, lockID(nil))
}
