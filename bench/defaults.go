//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const (
	defaultsSection = "defaults"
	defaultsShards  = 3
)

// clusterSetUp is the persistence of all nodes of a cluster. Replication has each server's default, unless ours says
// otherwise.
type clusterSetUp struct {
	name        string
	ours, peers []string
}

var (
	noPersistence = []string{"--save", ""}
	clusterSetUps = []clusterSetUp{
		{name: "no directives"},
		{name: "no persistence", ours: noPersistence, peers: noPersistence},
		{name: "no persistence, async", peers: noPersistence,
			ours: []string{"--save", "", "--cluster-durability", "async"}},
		{name: "no directives; peers with an AOF", peers: []string{"--appendonly", "yes"}},
	}
)

// clusterLoad is a closed loop on all primaries.
type clusterLoad struct {
	name            string
	conns, pipeline int
	gets            int  // for each SET
	peersWait       bool // they get WAIT 1 in the packet of each SET
}

var clusterLoads = []clusterLoad{
	{name: "SET", conns: 48, pipeline: 1},
	{name: "one SET in five requests", conns: 48, pipeline: 1, gets: 4},
	{name: "SET, pipeline 16", conns: 48, pipeline: 16},
	{name: "SET on one connection per shard, against WAIT", conns: defaultsShards, pipeline: 1, peersWait: true},
}

// defaults compares clusters of three shards with a replica each. Ours replicates synchronously, and the peers do not.
func (c *config) defaults() error {
	keys := make([][]string, defaultsShards)
	shards := testserver.Shards(defaultsShards)
	for n := range max(c.keys/10, 100) {
		key := keyName(n)
		i := slices.IndexFunc(shards, func(r slots.Range) bool { return slots.Of([]byte(key)) <= r.Last })
		keys[i] = append(keys[i], key)
	}
	for _, setUp := range clusterSetUps {
		if err := c.compareClusters(setUp, keys); err != nil {
			return fmt.Errorf("%s: %w", setUp.name, err)
		}
	}
	return nil
}

func (c *config) compareClusters(setUp clusterSetUp, keys [][]string) error {
	title := func(l clusterLoad) string { return setUp.name + ": " + l.name }
	unwanted := func(l clusterLoad) bool { return !c.only.MatchString(title(l)) }
	loads := slices.DeleteFunc(slices.Clone(clusterLoads), unwanted)
	if len(loads) == 0 {
		return nil
	}
	clusters := make([][]*running, len(c.contenders))
	defer func() { killAll(slices.Concat(clusters...)) }()
	err := inParallel(len(clusters), func(i int) (err error) {
		clusters[i], err = setUp.start(c.contenders[i])
		return err
	})
	if err != nil {
		return err
	}
	for _, l := range loads {
		var sides []*side
		for i, nodes := range clusters {
			sides = append(sides, l.side(c.contenders[i], nodes, keys))
		}
		s, err := c.alternate(sides, c.each, 0)
		if err != nil {
			return errors.Join(errors.New(l.name), err)
		}
		cpu, rate := s["server CPU"], s["requests/s"]
		for _, sd := range sides {
			perRequest := float64(sd.plan.Pipeline / l.pipeline) // a WAIT does not count
			cpu[sd.name] *= perRequest
			rate[sd.name] /= perRequest
		}
		c.report.add(Row{Section: defaultsSection + ": CPU of all nodes", Case: title(l), Unit: "us", Values: cpu,
			Less: true})
		c.report.add(Row{Section: defaultsSection + ": requests", Case: title(l), Unit: "1/s", Values: rate,
			Load: largest(s["load"])})
	}
	return nil
}

// start returns the primaries and then their replicas. It returns what it has started, also after an error.
func (u clusterSetUp) start(ct contender) (nodes []*running, err error) {
	args := u.peers
	if ct.clusternode {
		args = u.ours
	}
	args = slices.Concat([]string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, args, ct.args)
	for range 2 * defaultsShards {
		s, err := ct.launch(testserver.Options{Args: args, DefaultSave: true})
		if err != nil {
			return nodes, err
		}
		nodes = append(nodes, &running{Server: s})
	}
	primaries, replicas := nodes[:defaultsShards], nodes[defaultsShards:]
	if err := testserver.Form(testserver.Shards(defaultsShards), nodes...); err != nil {
		return nodes, err
	}
	return nodes, inParallel(defaultsShards, func(i int) error {
		if err := testserver.Replicate(replicas[i], primaries[i]); err != nil {
			return err
		}
		if ct.bin.Name == baselineName || !ct.clusternode || slices.Contains(args, "async") {
			return nil
		}
		return primaries[i].awaitInfo("replication", "in_sync_replicas:1")
	})
}

// side gives each primary requests for its own keys.
func (l clusterLoad) side(ct contender, nodes []*running, keys [][]string) *side {
	sd := &side{name: ct.bin.Name, plan: load.Plan{Conns: l.conns, Pipeline: l.pipeline}}
	waits := l.peersWait && !ct.clusternode
	if waits {
		sd.plan.Pipeline *= 2
	}
	for i, own := range keys {
		var fill load.Filler = load.FillFunc(func(dst []byte, rng *rand.Rand) []byte {
			key := own[rng.IntN(len(own))]
			if rng.IntN(l.gets+1) > 0 {
				return load.AppendArgs(dst, "GET", key)
			}
			return load.AppendArgs(dst, "SET", key, storedValue)
		})
		if waits {
			fill = load.Sequence(fill, load.NewPattern("WAIT", "1", "0"))
		}
		sd.plan.Shards = append(sd.plan.Shards, load.Shard{Addr: nodes[i].Addr, Fill: fill})
	}
	for _, n := range nodes {
		sd.pids = append(sd.pids, n.PID())
	}
	return sd
}
