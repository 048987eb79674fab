package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// TestTenantInfoForDashboards checks the fields that Bull Board, Arena and django-redisboard read.
func TestTenantInfoForDashboards(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 3)
	tc.add("pinned")
	tc.add("sharded", "SHARDED")
	for _, name := range []string{"pinned", "sharded"} {
		c := tc.login(0, name)
		for _, field := range []string{"used_cpu_sys", "used_cpu_user", "used_cpu_sys_children", "used_cpu_user_children"} {
			c.talk("info", field+":0.000000")
		}
		blocked := func() int64 { return c.field("clients", "blocked_clients") }
		require.Zero(t, blocked(), "another tenant's clients")
		for _, key := range []string{"a", "b", "c"} { // one for each shard
			tc.login(1, name).send("BLPOP", key, "0")
		}
		poll.Until(t, func() bool { return blocked() == 3 }, "three clients are blocked")
		c.talk("rpush a job", ":1")
		poll.Until(t, func() bool { return blocked() == 2 }, "one is served")
	}
}
