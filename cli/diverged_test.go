package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
)

func TestDivergedReplica(t *testing.T) {
	m := newMockCluster(t)
	m.mu.Lock()
	m.replicaFlags = ",nofailover"
	m.mu.Unlock()
	require.NotContains(t, run(t, "check", m.addrs[0], "--json").out, health.Diverged)

	m.intercept(func(command string) string {
		if strings.HasPrefix(command, "INFO") {
			return bulk("role:slave\r\nreplica_diverged:1\r\nreplica_diverged_command:vadd\r\n")
		}
		return ""
	})
	got := run(t, "check", m.addrs[0])
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, strings.Join(strings.Fields(got.out), " "), ` could not apply "vadd"`)
	require.Contains(t, run(t, "failover", m.addrs[0]).err, "have diverged")
}
