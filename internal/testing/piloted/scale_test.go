//go:build integration

package piloted

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
)

func TestFormsAndScales(t *testing.T) {
	t.Parallel()
	g := newGroup(t, forMigrations+"--cluster-shards 2 --cluster-durability sync --appendonly yes").add(3)
	first := g.nodes[0]
	poll.Contains(t, "4 nodes to form 2 shards", func() string { return first.status("waits-for") })
	require.Equal(t, "forming", first.info("cluster_autopilot_state"))
	require.Equal(t, "503 cluster: the cluster has not formed yet", first.probe("/readyz"))
	require.Equal(t, "200 ok", first.probe("/livez"))
	require.Contains(t, first.reply("CLUSTER AUTOPILOT SCALE SHARDS 1"), "has not started")
	settle(t, 2, g.add(1).nodes...)
	require.Contains(t, first.probe("/metrics"), `redis_cluster_autopilot_state{state="idle"} 1`)
	first.fill()
	for _, n := range g.nodes {
		if n.info("role") == "master" {
			v, err := n.Do("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function{function_name='f', callback=function() return 'called' end, flags={'no-writes'}}")
			require.NoError(t, err)
			require.Equal(t, "lib", v.Str)
		}
	}

	settle(t, 2, g.add(2).nodes...)
	plan := first.do("CLUSTER AUTOPILOT SCALE SHARDS 3 DRYRUN")
	require.Equal(t, "3", client.FieldOf(plan, "shards"))
	steps := plan.Elems[9].Elems
	require.Equal(t, "replicate", client.FieldOf(steps[0], "kind"))
	require.Equal(t, "migrate", client.FieldOf(steps[len(steps)-1], "kind"))
	require.Equal(t, "2", first.status("shards"))

	first.do("CLUSTER AUTOPILOT PAUSE")
	first.do("CLUSTER AUTOPILOT SCALE SHARDS 3")
	require.Equal(t, "paused", first.status("state"))
	first.do("CLUSTER AUTOPILOT RESUME")
	settle(t, 3, g.nodes...)
	require.Equal(t, "3", client.InfoField(first.reply("CLUSTER INFO"), "cluster_size"))
	first.verify()
	for _, n := range g.nodes {
		poll.Contains(t, "called", func() string { return n.reply("FCALL_RO f 0") })
	}

	first.do("CLUSTER AUTOPILOT SCALE SHARDS 2")
	settle(t, 2, g.nodes...)
	require.Equal(t, "node-4,node-5", first.info("cluster_autopilot_retiring"))
	for _, n := range g.nodes[4:] {
		require.Equal(t, "0", n.do("DBSIZE").Str)
		require.NoDirExists(t, n.Dir+"/retained")
		require.NoError(t, n.Stop(time.Minute))
	}
	settle(t, 2, g.nodes[:4]...)
	first.verify()
}

func TestReleasedReplicaStaysEmpty(t *testing.T) {
	for name, directives := range map[string]string{"RDB": "", "AOF": "--appendonly yes"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGroup(t, "--cluster-shards 1 --cluster-replicas 2 "+directives).add(3)
			first := g.nodes[0]
			settle(t, 1, g.nodes...)
			first.fill()
			for _, n := range g.nodes {
				poll.Contains(t, "keys=40,", func() string { return n.info("db0") })
				n.do("SAVE")
			}
			settle(t, 1, g.add(1).nodes...)
			released := g.withRole("slave")
			first.do("CLUSTER AUTOPILOT SCALE REMOVE " + released.id())
			settle(t, 1, g.nodes...)
			require.Equal(t, "master", released.info("role"))
			require.Equal(t, "0", released.do("DBSIZE").Str)

			first.do("CLUSTER AUTOPILOT PAUSE") // or it is forgotten while it is down
			released.Crash()
			require.NoError(t, released.Restart())
			poll.Contains(t, "200 ok", func() string { return released.probe("/readyz") })
			poll.Equal(t, "", func() string { return released.info("db0") }, "no keys")
			require.NotContains(t, released.reply("CLUSTER NODES"), "[")
			require.True(t, slices.ContainsFunc(g.nodes, func(n *node) bool { return n.info("connected_slaves") == "2" }))
			first.verify()
		})
	}
}
