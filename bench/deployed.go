//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/bench/load"
)

// deployedSection begins the names of the sections whose rows count the CPU time of all nodes.
const deployedSection = "deployed"

// The cache of the deployed sections holds about a quarter of its keys.
const (
	cacheValueSize   = 300
	cacheBytesPerKey = 100
)

// deployed measures unpipelined writes to servers as people run them, and counts the CPU time of the replicas too.
func (c *config) deployed() error {
	if err := c.fullCache(); err != nil {
		return fmt.Errorf("full cache: %w", err)
	}
	if err := c.recommended(); err != nil {
		return fmt.Errorf("set-up of init: %w", err)
	}
	return nil
}

// fullCache measures SET with a TTL on a primary that evicts, has an AOF, and has a replica with an AOF.
func (c *config) fullCache() error {
	titles := []string{"SET into a full cache with a replica and an AOF", "SET into a full cache with a replica, an AOF and TLS"}
	if !slices.ContainsFunc(titles, c.only.MatchString) {
		return nil
	}
	args := append(logged("everysec"), "--maxmemory", fmt.Sprint(cacheBytesPerKey*c.keys), "--maxmemory-policy", "allkeys-lru")
	d := deployment{args: args, replica: true, replicaArgs: args, tls: true}
	targets := make([]*target, len(c.contenders))
	defer closeAll(targets)
	err := inParallel(len(targets), func(i int) (err error) {
		targets[i], err = d.start(c.contenders[i])
		return err
	})
	if err != nil {
		return err
	}
	stored := dataset{keys: c.keys * cacheBytesPerKey / cacheValueSize, size: cacheValueSize, ttl: true}
	set := fixed("", stored, load.NewCommand(c.keys, false, "SET", "KEY", strings.Repeat("x", cacheValueSize), "EX", "3600"))
	for i, title := range titles {
		sides, err := c.prepare(targets, set, i == 0)
		if err != nil {
			return err
		}
		for j, sd := range sides {
			sd.pids, sd.replicas = slices.Concat(sd.pids, sd.replicas), nil
			if !strings.Contains(title, "TLS") {
				sd.plan.Addr, sd.plan.TLS = targets[j].Addr, nil
			}
		}
		if err := c.addDeployed(title, sides); err != nil {
			return err
		}
	}
	return nil
}

// recommended compares the set-up of `clusternode init` with peers that get a WAIT for both replicas after each SET.
func (c *config) recommended() error {
	const title = "SET on the set-up of init; peers with TLS, an AOF and WAIT"
	if !c.only.MatchString(title) {
		return nil
	}
	shards := make([]*secureShard, len(c.contenders))
	for i := range shards {
		shards[i] = new(secureShard)
		defer shards[i].close()
	}
	if err := inParallel(len(shards), func(i int) error { return shards[i].start(c.contenders[i]) }); err != nil {
		return err
	}
	set := load.NewCommand(max(c.keys/10, 1), false, "SET", "KEY", storedValue)
	var sides []*side
	for i, shard := range shards {
		sd := &side{name: c.contenders[i].bin.Name, plan: load.Plan{Addr: shard.primary.Addr, TLS: shard.tls, Conns: c.conns, Pipeline: 1, Fill: set}}
		if c.contenders[i].clusternode {
			sd.plan.Setup = "AUTH " + shard.password
		} else {
			sd.plan.Pipeline, sd.plan.Fill = 2, load.Sequence(set, load.NewPattern("WAIT", fmt.Sprint(secureShardSize-1), "0"))
		}
		for _, node := range shard.nodes {
			sd.pids = append(sd.pids, node.PID())
		}
		sides = append(sides, sd)
	}
	return c.addDeployed(title, sides)
}

// addDeployed measures the sides and reports their rows. A batch of a side's plan is one write.
func (c *config) addDeployed(title string, sides []*side) error {
	if !c.only.MatchString(title) {
		return nil
	}
	s, err := c.alternate(sides, c.each, 0)
	if err != nil {
		return errors.Join(errors.New(title), err)
	}
	for _, sd := range sides {
		s["server CPU"][sd.name] *= float64(sd.plan.Pipeline)
		s["requests/s"][sd.name] /= float64(sd.plan.Pipeline)
	}
	section := deployedSection + ", bound: "
	if c.cpus.all == nil {
		section = deployedSection + ", unbound: "
	}
	c.report.add(Row{Section: section + "CPU of all nodes", Case: title, Unit: "us", Values: s["server CPU"], Less: true})
	c.report.add(Row{Section: section + "writes", Case: title, Unit: "1/s", Values: s["requests/s"], Load: largest(s["load"])})
	c.report.add(Row{Section: section + "p99", Case: title, Unit: "us", Values: s["p99"], Less: true})
	return nil
}
