package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
)

func TestStalledNode(t *testing.T) {
	m := newMockCluster(t)
	require.NotContains(t, run(t, "check", m.addrs[0], "--json").out, health.Stalled)

	m.intercept(func(command string) string {
		if strings.HasPrefix(command, "INFO") {
			return bulk("execution_stalled:1\r\nexecution_stalled_reason:the lock of slot 7 is not released\r\n")
		}
		return ""
	})
	got := run(t, "check", m.addrs[0])
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, strings.Join(strings.Fields(got.out), " "), " cannot execute commands: the lock of slot 7 is not released.")
}
