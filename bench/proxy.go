//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	proxyShards      = 3
	proxyKeys        = 100_000
	proxyIdleClients = 2000
)

// proxied is three shards behind one address.
type proxied struct {
	name string
	addr string
	pids []int // of the proxy and the servers
	stop func()
}

// proxy compares proxy-port on one of three nodes with twemproxy in front of three servers of each reference server.
func (c *config) proxy() error {
	var all []*proxied
	for _, ct := range c.contenders {
		start := startTwemproxy
		if ct.clusternode {
			start = startOwnProxy
		}
		p, err := start(ct)
		defer p.stop()
		if err == nil {
			_, err = load.Run(load.Plan{Addr: p.addr, Conns: 8, Pipeline: 50, Count: proxyKeys, Fill: load.NewCommand(proxyKeys, true, "SET", "KEY", strings.Repeat("x", 64))})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
		all = append(all, p)
	}
	const section = "proxy: CPU of the proxy and three servers per request"
	for _, pipeline := range []int{16, 64, 1} {
		for _, args := range [][]string{{"GET", "KEY"}, {"SET", "KEY", strings.Repeat("x", 64)}} {
			name := fmt.Sprintf("%s 64 B, pipeline %d", args[0], pipeline)
			if !c.only.MatchString(name) {
				continue
			}
			s, err := c.proxyCase(all, load.Plan{Conns: c.conns, Pipeline: pipeline, Fill: load.NewCommand(proxyKeys, false, args...)})
			if err != nil {
				return err
			}
			c.report.add(Row{Section: section, Case: name, Unit: "us", Values: s["server CPU"], Less: true})
			c.report.add(Row{Section: section, Case: name + ": requests/s", Unit: "1/s", Values: s["requests/s"]})
			c.report.add(Row{Section: section, Case: name + ": p99", Unit: "us", Values: s["p99"], Less: true})
		}
	}
	if err := c.proxyLatency(all); err != nil {
		return err
	}
	return c.idleProxyClients(all)
}

func (p *proxied) sum(of func(pid int) (int64, error)) (total int64, err error) {
	for _, pid := range p.pids {
		n, failed := of(pid)
		total, err = total+n, errors.Join(err, failed)
	}
	return total, err
}

func (c *config) proxyCase(all []*proxied, plan load.Plan) (samples, error) {
	var sides []*side
	for _, p := range all {
		plan.Addr = p.addr
		sides = append(sides, &side{name: p.name, pids: p.pids, plan: plan})
	}
	s, err := c.alternate(sides, c.each, 0)
	for _, sd := range sides {
		if sd.result.Nulls > 0 {
			err = errors.Join(err, fmt.Errorf("%s: %d misses", sd.name, sd.result.Nulls))
		}
	}
	return s, err
}

// idleProxyClients measures clients that have used all shards, and then send nothing.
func (c *config) idleProxyClients(all []*proxied) error {
	if !c.only.MatchString("per idle client") {
		return nil
	}
	s := samples{}
	for _, p := range all {
		before, err := p.sum(resident)
		for i := 0; i < proxyIdleClients && err == nil; i++ {
			var client *testserver.Conn
			if client, err = testserver.Dial(p.addr); err == nil {
				defer client.Close()
				_, err = client.Do("MGET", "a", "b", "c", "d", "e", "f")
			}
		}
		time.Sleep(3 * time.Second)
		after, failed := p.sum(resident)
		if err := errors.Join(err, failed); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		s.add("idle", p.name, float64(after-before)/1024/proxyIdleClients)
	}
	c.report.add(Row{Section: "proxy: resident memory of all processes", Case: "per idle client", Unit: "KiB", Values: s["idle"], Less: true, Single: true})
	return nil
}

// startShards starts the servers, of which the first gets more arguments. The result can always be stopped.
func startShards(ct contender, args []string, first ...string) (*proxied, []*testserver.Server, error) {
	var servers []*testserver.Server
	p := &proxied{name: ct.bin.Name, stop: func() {
		for _, s := range servers {
			s.Kill()
		}
	}}
	for range proxyShards {
		s, err := ct.launch(testserver.Options{Args: slices.Concat(directives, ct.args, args, first)})
		if err != nil {
			return p, nil, err
		}
		servers, p.pids, first = append(servers, s), append(p.pids, s.PID()), nil
	}
	return p, servers, nil
}

func startOwnProxy(ct contender) (*proxied, error) {
	port, err := testserver.FreePort()
	p, nodes, failed := startShards(ct, []string{"--cluster-enabled", "yes"}, "--proxy-port", strconv.Itoa(port),
		"--proxy-split-writes", "yes") // as twemproxy does
	p.addr, err = "127.0.0.1:"+strconv.Itoa(port), errors.Join(err, failed)
	if err != nil {
		return p, err
	}
	return p, testserver.Form(testserver.Shards(proxyShards), nodes...)
}

// startTwemproxy uses its defaults, among them one shared connection to each server.
func startTwemproxy(ct contender) (*proxied, error) {
	p, servers, err := startShards(ct, nil)
	port, failed := testserver.FreePorts(2)
	if err := errors.Join(err, failed); err != nil {
		return p, err
	}
	p.addr = "127.0.0.1:" + strconv.Itoa(port)
	conf := "bench:\n  listen: " + p.addr + "\n  redis: true\n  hash: murmur\n  distribution: modula\n  servers:\n"
	for _, s := range servers {
		conf += "    - " + s.Addr + ":1\n"
	}
	path := filepath.Join(servers[0].Dir, "nutcracker.yml")
	if err := os.WriteFile(path, []byte(conf), 0o600); err != nil {
		return p, err
	}
	cmd := exec.Command("nutcracker", "-c", path, "-a", "127.0.0.1", "-s", strconv.Itoa(port+1))
	if err := cmd.Start(); err != nil {
		return p, fmt.Errorf("this section needs twemproxy, which Debian calls nutcracker: %w", err)
	}
	stopServers := p.stop
	p.pids, p.stop = append(p.pids, cmd.Process.Pid), func() {
		_, _ = cmd.Process.Kill(), cmd.Wait() // it may have ended, and a kill is an error
		stopServers()
	}
	return p, poll.Wait(func() error {
		_, err := testserver.Do(p.addr, "GET", "a")
		return err
	})
}
