//go:build integration

package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestScale(t *testing.T) {
	t.Parallel()
	durable := []string{"--cluster-durability", "sync"}
	g := (&votingNodes{t: t}).startPiloted(durable...)
	poll.Contains(t, "waiting for 3 nodes", func() string { return g.must("autopilot status $0") })
	g.refused("scale $0 --shards 2", "does not run yet")
	g.refused("scale $0 --initial --timeout 1", "does not run yet")
	g.refused("create $0", "form their cluster by themselves")
	g.refused("fix $0", "form their cluster by themselves")
	require.Contains(t, run(t, g.words("check $0")...).out, "[WARNING] the cluster has not formed")

	g.startPiloted(durable...).startPiloted(durable...).awaitAutopilot("idle", g.nodes...)
	primary := awaitWrite(t, g.nodes...)
	mustDo(t, primary, "FUNCTION", "LOAD", syncTestLibrary)
	g.startPiloted(durable...).awaitAutopilot("idle", g.nodes...)
	require.NoError(t, testserver.AwaitCluster(g.nodes, 4))

	require.Equal(t, "paused", decoded[topology.Autopilot](t, g.must("autopilot pause $0 --json")).State)
	g.awaitAutopilot("paused", g.nodes...)
	g.refused("scale $0 --shards 2", "nothing was changed, because the autopilot is paused")
	g.must("scale $0 --shards 1 --wait-only-to-shrink")
	g.must("scale $0 --shards 1 --initial --no-wait")
	g.refused("scale $0 --replicas 1 --initial", "an existing cluster")
	require.Contains(t, g.must("rebalance $0"), "No rebalancing is needed")
	require.Contains(t, g.must("check $0"), "[WARNING] the autopilot is paused")
	g.must("autopilot resume $0")
	g.must("scale $0") // Only a plan made after the join shows that the new node causes no more work.

	checked := g.must("check $0")
	require.Contains(t, checked, "The autopilot is idle")
	require.Contains(t, checked, " spare ")
	require.Contains(t, checked, g.nodes[3].Addr+" (n-3)")
	require.NotContains(t, checked, "[WARNING]")
	require.Contains(t, g.must("restart $0 --exec {name} --dry-run"), "(empty):\n    n-3")
	for _, line := range []string{"reshard $0", "rebalance $0", "del-node $0 $3", "add-node $3 $0"} {
		g.refused(line, "autopilot pause")
	}

	require.False(t, decoded[scaleResult](t, g.must("scale $0 --shards 2 --wait-only-to-shrink --json")).Reached)
	poll.Until(t, func() bool { // The new shard lacks nodes, so no slot moves.
		return strings.Contains(g.must("autopilot status $0"), "Scaling to 2 shards: 0 of 8192 slots moved (0%).")
	})
	g.refused("scale $0 --timeout 1", "the timeout has passed")
	plan := decoded[scaleResult](t, g.must("scale $0 --shards 2 --replicas 1 --dry-run --json"))
	require.Equal(t, "migrate", plan.Steps[len(plan.Steps)-1].Kind)
	require.Equal(t, 8192, plan.Steps[len(plan.Steps)-1].Slots)
	require.Contains(t, runWith(t, "no\n", nil, g.words("scale $0 --replicas 1")...).err, "nothing was changed")
	require.Equal(t, 2, decoded[topology.Autopilot](t, g.must("autopilot status $0 --json")).Replicas)
	g.refused("scale $0 --remove nobody", "no node has the ID or name")

	got := runFaulty(t, oncePerKind(loseReply), Streams{}, g.words("scale $0 --shards 1 --remove $3")...)
	require.Zero(t, got.status, got)
	require.Contains(t, got.out, "can be stopped now: "+g.nodes[3].Addr)
	g.awaitAutopilot("idle", g.nodes[0])
	require.NotContains(t, g.must("autopilot status $0"), "Scaling")
}

func TestScaleOutlivesItsNode(t *testing.T) {
	t.Parallel()
	g := &votingNodes{t: t}
	for range 3 {
		g.startPiloted("--cluster-node-timeout", "1000")
	}
	g.awaitAutopilot("idle", g.nodes...)
	primary := awaitWrite(t, g.nodes...)
	entry := slices.Index(g.nodes, primary)

	waiting, done := make(chan struct{}), make(chan ran)
	notify := sync.OnceFunc(func() { close(waiting) })
	go func() {
		defer notify()
		defer close(done)
		done <- runFaulty(t, nil, Streams{Out: outputHook(func(text string) {
			if strings.Contains(text, "] Waiting for") {
				notify()
			}
		})}, "scale", primary.Addr, "--replicas", "3")
	}()
	select {
	case <-waiting:
	case got := <-done:
		t.Fatal(got)
	}
	primary.Crash()
	seed := []string{"--cluster-node-timeout", "1000", "--cluster-seeds", g.nodes[(entry+1)%3].Addr}
	g.startPiloted(seed...).startPiloted(append(seed, "--cluster-announce-human-nodename", fmt.Sprint("n-", entry))...)
	got := <-done
	require.Zero(t, got.status, got)
	for _, n := range g.nodes[3:] {
		require.Contains(t, mustDo(t, n, "INFO", "replication").Str, "master_link_status:up")
	}
}
