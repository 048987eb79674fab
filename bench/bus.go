//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// largeCluster is a running cluster. Node i belongs to shard i % shards, and the first nodes are the primaries.
type largeCluster struct {
	nodes  []*running
	ids    []string
	shards int
}

// startLargeCluster starts an empty cluster, and waits until all replicas are synchronized.
func startLargeCluster(ct contender, shards, replicas int, more ...string) (_ *largeCluster, err error) {
	lc := &largeCluster{shards: shards}
	defer func() {
		if err != nil {
			killAll(lc.nodes)
		}
	}()
	args := slices.Concat([]string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, directives, ct.args, more)
	var servers []*testserver.Server
	for range shards * (1 + replicas) {
		s, err := ct.launch(testserver.Options{Args: args})
		if err != nil {
			return nil, err
		}
		servers, lc.nodes = append(servers, s), append(lc.nodes, &running{Server: s})
		id, err := s.Do("CLUSTER", "MYID")
		if err != nil {
			return nil, err
		}
		lc.ids = append(lc.ids, id.Str)
	}
	if err := testserver.Form(testserver.Shards(shards), servers...); err != nil {
		return nil, err
	}
	for i, n := range lc.nodes[shards:] {
		if _, err := n.do("CLUSTER", "REPLICATE", lc.ids[i%shards]); err != nil {
			return nil, err
		}
	}
	for _, n := range lc.nodes[shards:] {
		if err := n.awaitInfo("replication", "master_link_status:up"); err != nil {
			return nil, err
		}
	}
	for _, n := range lc.nodes {
		err := poll.Wait(func() error {
			v, err := n.do("CLUSTER", "NODES")
			if known := strings.Count(v.Str, "slave"); err == nil && known != shards*replicas {
				return fmt.Errorf("%s knows only %d replicas", n.Addr, known)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return lc, nil
}

// busCost is what all nodes of a cluster have spent together.
type busCost struct {
	cpu      time.Duration
	messages int64 // sent
}

// costOf returns the cost of f, and how long it took. The queries of the counters are not part of it.
func (lc *largeCluster) costOf(f func() error) (cost busCost, took time.Duration, err error) {
	messages, errMessages := lc.messages()
	cpu, errCPU := lc.cpu()
	begun := time.Now()
	if err := errors.Join(errMessages, errCPU, f()); err != nil {
		return busCost{}, 0, err
	}
	took = time.Since(begun)
	cost.cpu, errCPU = lc.cpu()
	cost.messages, errMessages = lc.messages()
	return busCost{cost.cpu - cpu, cost.messages - messages}, took, errors.Join(errCPU, errMessages)
}

func (lc *largeCluster) cpu() (total time.Duration, err error) {
	for _, n := range lc.nodes {
		used, err := processCPU(n.PID())
		if err != nil {
			return 0, err
		}
		total += used
	}
	return total, nil
}

func (lc *largeCluster) messages() (total int64, err error) {
	for _, n := range lc.nodes {
		v, err := n.do("CLUSTER", "INFO")
		if err != nil {
			return 0, err
		}
		_, rest, _ := strings.Cut(v.Str, "cluster_stats_messages_sent:")
		number, _, _ := strings.Cut(rest, "\r")
		sent, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("cluster_stats_messages_sent: %w", err)
		}
		total += sent
	}
	return total, nil
}

// failover signals the primary of a shard, and returns the time until its first replica is a primary.
func (lc *largeCluster) failover(shard int, signal syscall.Signal) (time.Duration, error) {
	replica, err := testserver.Dial(lc.nodes[lc.shards+shard].Addr)
	if err != nil {
		return 0, err
	}
	defer replica.Close()
	begun := time.Now()
	if err := lc.nodes[shard].Signal(signal); err != nil {
		return 0, err
	}
	for ; time.Since(begun) < time.Minute; time.Sleep(10 * time.Millisecond) {
		role, err := replica.Do("INFO", "replication")
		if err != nil || strings.Contains(role.Str, "role:master") {
			return time.Since(begun), err
		}
	}
	return 0, errors.New("no failover within a minute")
}

const (
	busShards  = 30
	busTimeout = 5 * time.Second
)

// bus measures what the nodes of a large cluster cost while it is idle, and the failover time that this buys.
func (c *config) bus() error {
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		if err := busOf(s, ct); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	add := func(name, unit string, values map[string]float64) {
		c.report.add(Row{Section: "bus", Case: fmt.Sprintf("%d nodes: %s", 2*busShards, name), Unit: unit, Values: values, Less: true})
	}
	add("CPU of one idle second, per node", "ms", s["cpu"])
	add("messages of one idle second, per node", "messages", s["messages"])
	add("failover of a frozen primary", "s", s["failover"])
	return nil
}

// busOf is one round of one server.
func busOf(s samples, ct contender) error {
	lc, err := startLargeCluster(ct, busShards, 1, "--cluster-node-timeout", strconv.FormatInt(busTimeout.Milliseconds(), 10))
	if err != nil {
		return err
	}
	defer killAll(lc.nodes)
	time.Sleep(11 * time.Second) // the gossip about the new cluster ends, and replicas get their first PING
	cost, took, err := lc.costOf(func() error {
		time.Sleep(busTimeout)
		return nil
	})
	if err != nil {
		return err
	}
	nodeSeconds := float64(len(lc.nodes)) * took.Seconds()
	s.add("cpu", ct.bin.Name, cost.cpu.Seconds()*1000/nodeSeconds)
	s.add("messages", ct.bin.Name, float64(cost.messages)/nodeSeconds)
	time.Sleep(busTimeout / 2) // the queries have disturbed the nodes
	took, err = lc.failover(0, syscall.SIGSTOP)
	s.add("failover", ct.bin.Name, took.Seconds())
	return err
}
