//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
)

// rebalance measures `redis-cli --cluster rebalance` on three empty shards. Without keys, all of its time goes to
// CLUSTER SETSLOT.
func (c *config) rebalance() error {
	for replicas, title := range []string{"3 primaries", "3 primaries and 3 replicas"} {
		s := samples{}
		for _, ct := range balanced(c.contenders, c.round) {
			perSlot, err := rebalanceOf(ct, replicas)
			if err != nil {
				return fmt.Errorf("%s: %w", ct.bin.Name, err)
			}
			s.add("time", ct.bin.Name, micros(perSlot))
		}
		name := "redis-cli --cluster rebalance, " + title + ": time per empty slot"
		c.report.add(Row{Section: "rebalance", Case: name, Unit: "us", Values: s["time"], Less: true})
	}
	return nil
}

// rebalanceOf is one round of one server. It moves about 1,000 slots to the first primary.
func rebalanceOf(ct contender, replicas int) (perSlot time.Duration, err error) {
	var nodes []*testserver.Server
	create := []string{"create", "--cluster-yes", "--cluster-replicas", strconv.Itoa(replicas)}
	var addrs []string
	for range 3 * (1 + replicas) {
		args := slices.Concat([]string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, directives, ct.args)
		node, err := ct.launch(testserver.Options{Args: args})
		if err != nil {
			return 0, err
		}
		defer node.Kill()
		nodes, addrs = append(nodes, node), append(addrs, node.Addr)
	}
	if _, err := clusterTool(slices.Insert(create, 1, addrs...)...); err != nil {
		return 0, err
	}
	if err := testserver.AwaitCluster(nodes, len(nodes)); err != nil {
		return 0, err
	}
	for _, replica := range nodes[3:] {
		if err := (&running{Server: replica}).awaitInfo("replication", "master_link_status:up"); err != nil {
			return 0, err
		}
	}
	id, err := nodes[0].Do("CLUSTER", "MYID")
	if err != nil {
		return 0, err
	}
	time.Sleep(settle)
	begun := time.Now()
	out, err := clusterTool("rebalance", addrs[0], "--cluster-weight", id.Str+"=1.3")
	took := time.Since(begun)
	if err != nil {
		return 0, err
	}
	moved := strings.Count(out, "#") // one for each slot
	if moved == 0 {
		return 0, fmt.Errorf("redis-cli --cluster rebalance moved no slot: %s", out)
	}
	return took / time.Duration(moved), nil
}

// clusterTool runs a subcommand of `redis-cli --cluster`.
func clusterTool(args ...string) (string, error) {
	out, err := exec.Command("redis-cli", append([]string{"--cluster"}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("redis-cli --cluster %s: %w: %s", args[0], err, out[max(0, len(out)-300):])
	}
	return string(out), nil
}
