package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestClusterMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, !haveLoops)
	source, target := nodes[0].dial(), nodes[1].dial()
	status := func(c *testClient, id string) string { return c.do("CLUSTER", "MIGRATION", "STATUS", "ID", id) }
	await := func(c *testClient, id, want string) {
		t.Helper()
		poll.Contains(t, want, func() string { return status(c, id) }, want)
	}
	start := func() string {
		v := target.value("CLUSTER", "MIGRATION", "IMPORT", "3300", "3301", "5", "5")
		require.Len(t, v.Str, 40, v.Str)
		return v.Str
	}
	require.Equal(t, "+OK", source.do("SET", "b", "1"))

	// This connection plays a source that hangs.
	id := "job"
	stalled := nodes[1].dial()
	require.Equal(t, "+OK", stalled.do("CLUSTER", "SYNCSLOTS", "ESTABLISH", nodes[0].s.bus.node.View().MyID(), id, "3300", "3300"))
	require.Contains(t, target.do("CLUSTER", "FLUSHSLOT", "3300"), "is being imported")
	require.Contains(t, target.do("TRIMSLOTS", "RANGES", "1", "3300", "3300"), "is being imported")
	require.Equal(t, ":1", target.do("CLUSTER", "MIGRATION", "CANCEL", "ID", id))
	require.Contains(t, status(target, id), `$"canceled"`)
	require.Contains(t, stalled.do("CLUSTER", "SYNCSLOTS", "FINISH", "1"), "Cancelled")
	poll.Until(t, func() bool { return nodes[1].s.bus.node.View().Incoming == nil }, "the import ends")

	require.Equal(t, "+OK", source.do("CONFIG", "SET", "requirepass", "secret"))
	id = start()
	await(target, id, "NOAUTH")
	require.Equal(t, "-ERR overlapping import exists for slot range: 3301-3302", target.do("CLUSTER", "MIGRATION", "IMPORT", "3301", "3302"))
	require.Equal(t, ":1", target.do("CLUSTER", "MIGRATION", "CANCEL", "ALL"))
	require.Contains(t, status(target, id), `$"canceled"`)
	require.Equal(t, ":0", target.do("CLUSTER", "MIGRATION", "CANCEL", "ID", id))
	require.Equal(t, `$"1"`, source.do("GET", "b"))

	id = start()
	await(target, id, "NOAUTH")
	require.Equal(t, "+OK", target.do("CONFIG", "SET", "masterauth", "secret"))
	await(target, id, `$"completed" $"last_error" $""`)
	require.Equal(t, `$"1"`, target.do("GET", "b"))
	require.NotContains(t, status(target, id), `$"retries" :0`)
	await(source, id, `$"migrate" $"state" $"completed"`)
	require.Contains(t, status(source, id), `$"5-5 3300-3301"`)
	require.Len(t, target.value("CLUSTER", "MIGRATION", "STATUS", "ALL").Elems, 3)
}

func TestAvailabilityZone(t *testing.T) {
	testrun.Tier2(t)
	nodes := startCluster(t, 3, !haveLoops)
	a, b := nodes[0].dial(), nodes[1].dial()
	const shown = `$"availability-zone" $"eu west,1"`
	require.Equal(t, "+OK", a.do("CONFIG", "SET", "availability-zone", "eu west,1"))
	require.Contains(t, a.do("HELLO"), `$"availability_zone" $"eu west,1"`)
	require.Contains(t, a.value("INFO", "server").Str, "availability_zone:eu west,1\r\n")
	poll.Contains(t, shown, func() string { return b.do("CLUSTER", "SHARDS") }, "the zone is gossiped")
	require.Equal(t, 1, strings.Count(b.do("CLUSTER", "SLOTS"), shown))

	require.Equal(t, "+OK", a.do("CONFIG", "SET", "availability-zone", ""))
	require.NotContains(t, a.do("HELLO"), "zone")
	poll.Until(t, func() bool { return !strings.Contains(b.do("CLUSTER", "SHARDS"), "zone") }, "the zone is removed")
}
