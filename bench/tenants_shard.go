//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// tenantAdmin stands for the default user where a tenant's name is expected.
const tenantAdmin = "admin"

func passwordOf(name string) string { return name + "-password" }

// tenantShard is a primary with all slots, its replica and a third voter. All have proxy ports.
type tenantShard struct {
	nodes   []*testserver.Server
	proxies []string
	pids    []int
}

func (s *tenantShard) stop() {
	for _, n := range s.nodes {
		n.Kill()
	}
}

// startTenantShard returns a result that can always be stopped.
func startTenantShard(ct contender, more ...string) (*tenantShard, error) {
	s := &tenantShard{}
	for range 3 {
		port, err := testserver.FreePort()
		if err != nil {
			return s, err
		}
		n, err := ct.launch(testserver.Options{Args: slices.Concat(directives, ct.args, []string{
			"--cluster-enabled", "yes", "--cluster-node-timeout", "2000", "--cluster-databases", "2", "--cluster-pinned-from", "1",
			"--cluster-secret", "the-secret-of-the-tenant-benchmark", "--proxy-port", strconv.Itoa(port),
			"--requirepass", passwordOf(tenantAdmin), "--masterauth", passwordOf(tenantAdmin),
		}, more)})
		if err != nil {
			return s, err
		}
		s.nodes, s.proxies, s.pids = append(s.nodes, n), append(s.proxies, "127.0.0.1:"+strconv.Itoa(port)), append(s.pids, n.PID())
	}
	var nodes []testserver.Endpoint
	for _, n := range s.nodes {
		nodes = append(nodes, testserver.Endpoint{Send: func(args ...string) (testserver.Value, error) { return doAs(n.Addr, tenantAdmin, args...) }})
	}
	if err := testserver.Form(testserver.Shards(1), nodes...); err != nil {
		return s, err
	}
	return s, errors.Join(testserver.StartReplication(nodes[1], nodes[0]), s.admin(0, "CLUSTER", "VOTERS", "SET", "3"))
}

func (s *tenantShard) admin(node int, args ...string) error {
	return awaitReply(s.nodes[node].Addr, tenantAdmin, args...)
}

func (s *tenantShard) add(name string, settings ...string) error {
	return s.admin(0, append([]string{"CLUSTER", "TENANT", "ADD", name, "PASSWORD", passwordOf(name)}, settings...)...)
}

// plan begins a load on the primary's proxy port, where the proxy's share of the cost is smallest.
func (s *tenantShard) plan(name string) load.Plan {
	return load.Plan{Addr: s.proxies[0], Setup: "AUTH " + passwordOf(name)}
}

func dialAs(addr, name string) (*testserver.Conn, error) {
	c, err := testserver.Dial(addr)
	if err != nil {
		return nil, err
	}
	if reply, err := c.Do("AUTH", passwordOf(name)); err != nil || reply.IsError() {
		c.Close()
		return nil, fmt.Errorf("AUTH: %s %v", reply, err)
	}
	return c, nil
}

func doAs(addr, name string, args ...string) (testserver.Value, error) {
	c, err := dialAs(addr, name)
	if err != nil {
		return testserver.Value{}, err
	}
	defer c.Close()
	return c.Do(args...)
}

// awaitReply repeats a command until it succeeds.
func awaitReply(addr, name string, args ...string) error {
	return poll.Every(5*time.Millisecond, poll.Limit).Wait(func() error {
		if reply, err := doAs(addr, name, args...); err != nil || reply.IsError() {
			return fmt.Errorf("%q: %s %v", args, reply, err)
		}
		return nil
	})
}
