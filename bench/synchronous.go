//go:build linux

package main

import (
	"fmt"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// synchronous compares unpipelined SETs on a primary with one replica: our server in both modes of cluster-durability,
// and the others with a WAIT after each SET.
func (c *config) synchronous() error {
	ours := c.contenders[0]
	async := ours
	async.bin.Name += " async"
	var shards [][]*running
	defer func() {
		for _, shard := range shards {
			killAll(shard)
		}
	}()
	contenders := balanced(append([]contender{async}, c.contenders...), c.round)
	for _, ct := range contenders {
		shard, err := startShard(ct, ct.clusternode && ct.bin.Name != async.bin.Name)
		if shards = append(shards, shard); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	s, set := samples{}, load.NewCommand(c.keys/10, false, "SET", "KEY", storedValue)
	for i := range shards {
		primary, one := shards[i][0], samples{}
		plan := load.Plan{Addr: primary.Addr, Conns: c.conns, Pipeline: 1, Fill: set, For: 2 * c.each}
		if !contenders[i].clusternode {
			plan.Pipeline, plan.Fill = 2, load.Sequence(set, load.NewPattern("WAIT", "1", "0"))
		}
		if err := measure(one, primary, plan); err != nil {
			return err
		}
		s.add("writes", primary.Binary.Name, one["requests/s"][primary.Binary.Name]/float64(plan.Pipeline))
	}
	rates := s["writes"]
	asyncRate := rates[async.bin.Name]
	delete(rates, async.bin.Name)
	c.report.add(Row{Section: "synchronous", Case: "SET with cluster-durability sync; theirs with WAIT 1", Unit: "1/s", Values: rates})
	c.report.add(Row{Section: "synchronous", Case: "SET with cluster-durability async", Unit: "1/s", Values: map[string]float64{ours.bin.Name: asyncRate}, Single: true})
	return nil
}

// startShard starts a primary with all slots and its replica. It returns what it has started, also after an error.
func startShard(ct contender, synchronous bool) (shard []*running, err error) {
	args := []string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}
	if synchronous {
		args = append(args, "--cluster-durability", "sync")
	} else if ct.clusternode {
		args = append(args, "--cluster-durability", "async")
	}
	primary, err := ct.start(args...)
	if err != nil {
		return nil, err
	}
	server, err := ct.launch(testserver.Options{Args: append(args, ct.args...)})
	if err != nil {
		return []*running{primary}, err
	}
	replica := &running{Server: server}
	shard = []*running{primary, replica}
	err = testserver.Join([]*running{primary}, replica)
	if err == nil {
		err = testserver.Replicate(replica, primary)
	}
	if err == nil && synchronous {
		err = primary.awaitInfo("replication", "in_sync_replicas:1")
	}
	return shard, err
}
