package cli

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestInstalledMarker(t *testing.T) {
	t.Parallel()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	closed := fmt.Sprint("127.0.0.1:", port)
	present := t.TempDir()
	missing := filepath.Join(present, "missing")
	for _, name := range []string{"scale", "configure"} {
		// The certificates do not exist before the installation either.
		got := run(t, name, closed, "--installed-marker", missing, "--tls", "--cacert", missing)
		require.Zero(t, got.status, got.err)
		require.Contains(t, got.out, "not installed yet")
		require.Equal(t, exitProblems, run(t, name, closed, "--installed-marker", present).status)
	}
	require.Contains(t, run(t, "scale", newMockCluster(t).addrs[0], "--installed-marker", missing).err, "the autopilot is off")
}

func TestConfigureChecksUnset(t *testing.T) {
	addr := newMockCluster(t).addrs[0]
	for _, name := range []string{"maxmemroy", "port", "hz", "cluster-shared-users"} {
		require.Equal(t, exitUsage, run(t, "configure", addr, "hz 20", "--unset", name).status, name)
	}
}
