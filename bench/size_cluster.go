//go:build linux

package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// sizeCluster lets the autopilot form 10 and 50 shards with one replica each, kills a primary, and adds a fifth more shards.
func (c *config) sizeCluster() error {
	for _, shards := range []int{10, 50} {
		r := &sizeRun{report: c.report, ours: c.contenders[0], section: fmt.Sprintf("size-cluster: %d nodes", 2*shards)}
		if !c.only.MatchString(r.section) {
			continue
		}
		if err := r.cluster(shards, shards/5); err != nil {
			return err
		}
	}
	return nil
}

// sizeNodes are the processes of a cluster with the autopilot.
type sizeNodes struct {
	ours  contender
	args  []string
	port  int // of the first node
	nodes []*testserver.Server
}

func (s *sizeNodes) start(n int) error {
	for range n {
		port := s.port + len(s.nodes)
		args := append([]string{"--cluster-announce-human-nodename", fmt.Sprint("node-", len(s.nodes))}, s.args...)
		node, err := s.ours.launch(testserver.Options{Port: port, Args: args})
		if err != nil {
			return err
		}
		s.nodes = append(s.nodes, node)
	}
	return nil
}

// awaitReady waits until each node has known all others and served. Asking all nodes in each round would load the machine.
func (s *sizeNodes) awaitReady() (err error) {
	for _, node := range s.nodes {
		for range poll.Every(time.Second/2, longest) {
			err = testserver.Ready(node, len(s.nodes))
			if err == nil {
				break
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitHealthy waits until all nodes are ready, and every second one has a replication link.
func (s *sizeNodes) awaitHealthy() error {
	err := s.awaitReady()
	if err != nil {
		return err
	}
	for range poll.Every(time.Second/2, longest) {
		err = s.checkReplicas()
		if err == nil {
			break
		}
	}
	return err
}

func (s *sizeNodes) checkReplicas() error {
	replicas := 0
	for _, node := range s.nodes {
		info, err := node.Do("INFO", "replication")
		if err != nil {
			return err
		}
		replicas += strings.Count(info.Str, "master_link_status:up")
	}
	if replicas != len(s.nodes)/2 {
		return fmt.Errorf("%d of %d nodes replicate", replicas, len(s.nodes))
	}
	return nil
}

// counterOwner returns the primary that has counterKey.
func (s *sizeNodes) counterOwner() (*testserver.Server, error) {
	for _, node := range s.nodes {
		_, err := node.Do("GET", counterKey) // the others reply with MOVED
		if err == nil {
			return node, nil
		}
	}
	return nil, fmt.Errorf("no node serves %s", counterKey)
}

// reportIdle adds the mean CPU time and memory of a node.
func (r *sizeRun) reportIdle(nodes []*testserver.Server) error {
	const period = 10 * time.Second
	var cpu time.Duration
	var memory int64
	for _, sign := range []time.Duration{-1, 1} {
		time.Sleep(period)
		memory = 0
		for _, node := range nodes {
			used, errCPU := processCPU(node.PID())
			bytes, errMemory := anonymous(node.PID())
			if err := errors.Join(errCPU, errMemory); err != nil {
				return err
			}
			cpu += sign * used
			memory += bytes
		}
	}
	r.add("idle CPU of a node", "ms/s", micros(cpu)/1000/period.Seconds()/float64(len(nodes)))
	r.add("anonymous memory of a node", "MiB", float64(memory)/mib/float64(len(nodes)))
	return nil
}

func (r *sizeRun) cluster(shards, more int) error {
	port, err := testserver.FreePorts(2 * (shards + more))
	if err != nil {
		return err
	}
	s := &sizeNodes{ours: r.ours, port: port, args: []string{
		"--cluster-enabled", "yes", "--cluster-autopilot", "yes", "--cluster-shards", strconv.Itoa(shards), "--cluster-replicas", "1",
		"--cluster-seeds", fmt.Sprintf("127.0.0.1:%d 127.0.0.1:%d 127.0.0.1:%d", port, port+1, port+2),
	}}
	defer func() {
		for _, node := range s.nodes {
			node.Kill()
		}
	}()
	scale := func(goal ...string) error {
		if err := r.tool(append([]string{"scale", s.nodes[0].Addr, "--timeout", (2 * longest).String()}, goal...)...); err != nil {
			return err
		}
		return s.awaitHealthy()
	}
	if err := r.step("start the nodes", func() error { return s.start(2 * shards) }); err != nil {
		return err
	}
	if err := r.step("form", func() error { return scale("--initial") }); err != nil {
		return err
	}
	if err := r.reportIdle(s.nodes); err != nil {
		return err
	}
	r.writer = startWriter(s.nodes, 0, 0)
	defer r.writer.end()
	if _, err := r.writer.longestPause(); err != nil {
		return err
	}
	victim, err := s.counterOwner()
	if err != nil {
		return err
	}
	err = r.step("kill a primary, fail over and restart it", func() error {
		victim.Crash()
		time.Sleep(100 * time.Millisecond) // for a reply that was on its way
		pause, err := r.writer.longestPause()
		r.add("failover", "s", pause.Seconds())
		return errors.Join(err, victim.Restart(), s.awaitHealthy())
	})
	if err != nil {
		return err
	}
	err = r.step("start a fifth more nodes", func() error { return errors.Join(s.start(2*more), s.awaitReady()) })
	if err != nil {
		return err
	}
	return r.step("add a fifth more shards", func() error { return scale("--shards", strconv.Itoa(shards+more)) })
}
