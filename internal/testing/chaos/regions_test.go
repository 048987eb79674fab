//go:build oracle

package chaos

import (
	"context"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// twoRegions is a plan of two shards, each with two nodes in each region.
func twoRegions(t *testing.T, mode string, timeout time.Duration, args ...string) Plan {
	return Plan{
		Server: server(t), Primaries: 2, Replicas: 1, Standbys: 2, Voters: 3, Timeout: timeout, Apart: true,
		Synchronous: mode == "sync", Plain: true, Args: args,
	}
}

// inBothModes runs a subtest with a cluster in two regions for each durability mode that has scenes. Without $CHAOSTIME, those are
// the short ones. The subtests are not parallel, because the delays of a starved detour look like partitions.
func inBothModes[S any](t *testing.T, timeout time.Duration, short, all map[string][]S, run func(*testing.T, *Cluster, *rand.Rand, iter.Seq[S])) {
	seed, length := fromEnv(t, "SEED", 72), chaosTime(t, 0)
	t.Logf("SEED=%d", seed)
	for i, mode := range []string{"async", "sync"} {
		rng := rand.New(rand.NewPCG(seed, uint64(i)))
		scenes := slices.Values(short[mode])
		if length > 0 {
			scenes = shuffled(rng, all[mode], length/2)
		} else if len(short[mode]) == 0 {
			continue
		}
		t.Run(mode, func(t *testing.T) {
			run(t, Start(t, twoRegions(t, mode, timeout, "--appendonly", "yes", "--repl-backlog-size", "16mb")), rng, scenes)
		})
	}
}

// shuffled yields all scenes in random order, again and again, until the time is over.
func shuffled[S any](rng *rand.Rand, all []S, length time.Duration) iter.Seq[S] {
	return func(yield func(S) bool) {
		for began := time.Now(); ; {
			for _, i := range rng.Perm(len(all)) {
				if !yield(all[i]) || time.Since(began) > length {
					return
				}
			}
		}
	}
}

// switchScene begins a switch to the standby region, and ends with a whole cluster.
type switchScene struct {
	name string
	play func(c *Cluster, rng *rand.Rand)
}

var (
	plainSwitch = switchScene{"a switch", func(c *Cluster, _ *rand.Rand) { c.switchTo(c.otherRegion()) }}

	repeatedSwitch = switchScene{"a switch is interrupted and repeated", func(c *Cluster, rng *rand.Rand) {
		c.interruptSwitch(rng)
		c.switchTo(c.otherRegion())
	}}

	reversedSwitch = switchScene{"a switch is interrupted and reversed", func(c *Cluster, rng *rand.Rand) {
		c.interruptSwitch(rng)
		c.switchTo(c.active)
	}}

	abandonedSwitch = switchScene{"the nodes finish an interrupted switch", func(c *Cluster, rng *rand.Rand) {
		c.interruptSwitch(rng)
		c.awaitSwitch()
	}}

	// These may cause an automatic failover, which keeps all writes only in sync mode.
	faultySwitches = []switchScene{
		{"a node crashes during a switch", func(c *Cluster, rng *rand.Rand) {
			c.interruptSwitch(rng)
			n := c.Nodes[rng.IntN(len(c.Nodes))]
			n.Kill()
			c.Wait(2 * rng.Float64())
			n.Restart()
			c.awaitSwitch()
		}},
		{"the regions are cut off from each other during a switch", func(c *Cluster, rng *rand.Rand) {
			c.interruptSwitch(rng)
			c.cutRegions()
			c.Wait(2 * rng.Float64())
			c.Heal()
			c.awaitSwitch()
		}},
	}
)

// interruptSwitch runs `cluster region switch` for the standby region, and kills it at a random moment after the switch has begun.
func (c *Cluster) interruptSwitch(rng *rand.Rand) {
	c.t.Helper()
	n, name := c.Shards[0].Primary(), c.otherRegion()
	c.tell("a switch to %s begins", name)
	ctx, kill := context.WithCancel(context.Background())
	defer kill()
	command := n.tool(ctx, "cluster", "region", n.Addr, "switch", name)
	c.must(command.Start())
	c.until("start of the switch", func() string {
		if n.regionField("next") != name && n.regionField("active") != name {
			return n.Name + " does not know of it"
		}
		return ""
	})
	time.Sleep(time.Duration(rng.Int64N(int64(time.Second))))
	kill()
	c.tell("the tool ends (%v) in the state %q", command.Wait(), n.regionField("state"))
}

// awaitSwitch waits until the nodes have finished a switch by themselves.
func (c *Cluster) awaitSwitch() {
	c.t.Helper()
	c.active = c.otherRegion()
	c.AwaitWhole()
}

// TestRegionSwitch switches between the regions under load. The clients send no WAIT, and in both modes no acknowledged write may be
// lost, and the histories must be linearizable.
func TestRegionSwitch(t *testing.T) {
	testrun.Tier3(t)
	planned := []switchScene{plainSwitch, repeatedSwitch, reversedSwitch, abandonedSwitch}
	all := map[string][]switchScene{"async": planned, "sync": slices.Concat(planned, faultySwitches)}
	short := map[string][]switchScene{"async": {plainSwitch, repeatedSwitch}, "sync": {reversedSwitch}}
	inBothModes(t, 5*time.Second, short, all, func(t *testing.T, c *Cluster, rng *rand.Rand, scenes iter.Seq[switchScene]) {
		for scene := range scenes {
			c.tell("=== %s", scene.name)
			load := c.Load()
			scene.play(c, rng)
			r := load.End()
			r.MustHold()
			require.Empty(t, r.Lost, "acknowledged writes that are lost")
			require.Positive(t, min(r.Plain, r.Operations), "acknowledged writes")
		}
	})
}
