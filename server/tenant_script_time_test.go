package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/pausing"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The tenants' endless scripts run at the same time. One ends at its limit, which shows that the default of 5 seconds
// has passed for those that began before it.
func TestTenantScriptThatHasWrittenGetsLonger(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		tc := startTenantClusterWith(t, start, 1, "--busy-reply-threshold", "0")
		tc.add("writer", "SLOT", "7")
		tc.add("reader", "SLOT", "8")
		tc.add("limited", "SLOT", "9", "script-time-limit", "5000")
		const writing = "redis.call('set', 'k', 'half') " + endlessScript
		writer, reader, limited := tc.login(0, "writer"), tc.login(0, "reader"), tc.login(0, "limited")
		sha := writer.value("SCRIPT", "LOAD", writing).Str
		writer.send("EVALSHA", sha, "0")
		tc.nodes[0].awaitWritingScript()
		reader.send("EVAL", endlessScript, "0")
		limited.send("EVAL", writing, "0")
		s := tc.nodes[0].s
		tc.nodes[0].awaitLongScripts(3)
		s.pause.Hold(pausing.ForFailover)
		require.Contains(t, reader.read(), "script-time-limit of 5000 ms script:")
		require.Contains(t, limited.read(), "script-time-limit of 5000 ms. Its earlier writes stay.")

		require.True(t, s.scripting.hasLongScript(), "the pause of a failover has ended it")
		s.pause.Release(pausing.ForFailover)
		tc.admin(0).talk("SCRIPT KILL", "OK")
		require.Contains(t, writer.read(), "Its earlier writes stay.")
		writer.talk("GET k", "half")
		events := func() string { return tc.admin(0).do("CLUSTER", "EVENTS") }
		poll.Contains(t, "Tenant writer left partial writes with the script "+sha, events, "the event")
		require.NotContains(t, events(), "Tenant reader")
	})
}
