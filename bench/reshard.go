//go:build linux

package main

import (
	"fmt"
	"strconv"
	"time"
)

const reshardSlots = 300

// reshard measures `redis-cli --cluster reshard` of empty slots among 5 primaries and 15 replicas. Every node learns of
// each slot, so this shows what a change of ownership costs the whole cluster.
func (c *config) reshard() error {
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		if err := reshardOf(s, ct); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	add := func(name, unit string, values map[string]float64) {
		name = "redis-cli --cluster reshard, 20 nodes: " + name + " per empty slot"
		c.report.add(Row{Section: "reshard", Case: name, Unit: unit, Values: values, Less: true})
	}
	add("time", "us", s["time"])
	add("CPU of all nodes", "us", s["cpu"])
	add("bus messages", "messages", s["messages"])
	return nil
}

// reshardOf is one round of one server.
func reshardOf(s samples, ct contender) error {
	lc, err := startLargeCluster(ct, 5, 3)
	if err != nil {
		return err
	}
	defer killAll(lc.nodes)
	time.Sleep(time.Second)
	cost, took, err := lc.costOf(func() error {
		_, err := clusterTool("reshard", lc.nodes[0].Addr, "--cluster-from", lc.ids[0], "--cluster-to", lc.ids[1],
			"--cluster-slots", strconv.Itoa(reshardSlots), "--cluster-yes")
		return err
	})
	if err != nil {
		return err
	}
	s.add("time", ct.bin.Name, micros(took)/reshardSlots)
	s.add("cpu", ct.bin.Name, micros(cost.cpu)/reshardSlots)
	s.add("messages", ct.bin.Name, float64(cost.messages)/reshardSlots)
	return nil
}
