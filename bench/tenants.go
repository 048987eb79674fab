//go:build linux

package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/bench/load"
)

const (
	idleTenants = 1000
	tenantKeys  = 100_000
	quietRate   = 5000 // requests per second of the tenant whose latency is measured
	floodRate   = 20_000
)

// tenants measures what tenants cost, and how much they disturb each other. Redis has none, so the ratios are to
// clusternode without them.
func (c *config) tenants() error {
	for _, part := range []struct {
		name string
		run  func(*tenantShard) error
	}{{"requests", c.tenantRequests}, {"baseline", c.tenantBaseline}, {"neighbor", c.tenantNeighbors}, {"idle", c.idleTenants}} {
		if !c.only.MatchString(part.name) {
			continue
		}
		shard, err := startTenantShard(c.contenders[0])
		if err == nil {
			err = part.run(shard)
		}
		if shard.stop(); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}

func (c *config) addTenantRow(name, unit string, value float64) {
	c.report.add(Row{Section: "tenants", Case: name, Unit: unit, Values: map[string]float64{c.contenders[0].bin.Name: value}, Less: true, Single: true})
}

func fillTenant(plan load.Plan) error {
	plan.Conns, plan.Pipeline, plan.Count, plan.Fill = 4, 50, tenantKeys, load.NewCommand(tenantKeys, true, "SET", "KEY", strings.Repeat("x", 64))
	_, err := load.Run(plan)
	return err
}

// tenantNeighbors measures the p99 of a quiet tenant, alone and beside a noisy one on the same node.
func (c *config) tenantNeighbors(s *tenantShard) error {
	limits := []string{"maxmemory", "32mb", "maxmemory-policy", "allkeys-lru"}
	quiet := s.plan("quiet")
	err := errors.Join(s.add("quiet", limits...), s.add("noisy", limits...), fillTenant(quiet), fillTenant(s.plan("noisy")),
		s.admin(0, "CLUSTER", "TENANT", "SET", "noisy", "rate-limit", strconv.Itoa(floodRate), "script-time-limit", "1000"))
	if err != nil {
		return err
	}
	quiet.Conns, quiet.Pipeline, quiet.Rate, quiet.For, quiet.Fill = c.conns, 1, quietRate, 2*time.Second, load.NewCommand(tenantKeys, false, "GET", "KEY")
	flood := func(keys uint64, args ...string) func(*atomic.Bool) error {
		return func(*atomic.Bool) error {
			plan := s.plan("noisy")
			plan.Conns, plan.Pipeline, plan.For, plan.Fill = c.conns, 16, quiet.For+2*time.Second, load.NewCommand(keys, false, args...)
			_, err := load.Run(plan)
			return err
		}
	}
	for _, noise := range []struct {
		name string
		make func(stop *atomic.Bool) error
	}{
		{"a flood", flood(tenantKeys, "GET", "KEY")},
		{"KEYS", s.repeat("noisy", "KEYS", "*00")},
		{"an endless script", s.repeat("noisy", "EVAL", "while true do end", "0")},
		{"a full tenant", flood(100*tenantKeys, "SET", "KEY", strings.Repeat("x", 1000))},
	} {
		alone, errAlone := load.Run(quiet)
		var stop atomic.Bool
		ended := make(chan error)
		go func() { ended <- noise.make(&stop) }()
		time.Sleep(1500 * time.Millisecond) // fills the memory
		beside, errBeside := load.Run(quiet)
		stop.Store(true)
		if err := errors.Join(errAlone, errBeside, <-ended); err != nil {
			return err
		}
		p99 := micros(beside.Latency.Quantile(0.99))
		c.addTenantRow("p99 beside "+noise.name, "us", p99)
		c.addTenantRow("p99 beside "+noise.name+" / alone", "ratio", p99/micros(alone.Latency.Quantile(0.99)))
	}
	if size, err := doAs(s.proxies[0], "quiet", "DBSIZE"); err != nil || size.Str != strconv.Itoa(tenantKeys) {
		return fmt.Errorf("the quiet tenant has lost keys: %s %v", size, err)
	}
	return nil
}

// repeat returns a function that runs a command again and again. Error replies are expected.
func (s *tenantShard) repeat(tenant string, args ...string) func(stop *atomic.Bool) error {
	return func(stop *atomic.Bool) error {
		client, err := dialAs(s.proxies[0], tenant)
		if err != nil {
			return err
		}
		defer client.Close()
		for err == nil && !stop.Load() {
			_, err = client.Do(args...)
		}
		return err
	}
}

// idleTenants measures the memory of tenants with ten keys each, and a failover with them and with only one.
func (c *config) idleTenants(s *tenantShard) error {
	few, err := startTenantShard(c.contenders[0])
	defer few.stop()
	if err != nil {
		return err
	}
	for i := range idleTenants {
		name, mset := "t"+strconv.Itoa(i), []string{"MSET"}
		for key := range 10 {
			mset = append(mset, strconv.Itoa(key), strings.Repeat("x", 64))
		}
		if err := errors.Join(s.add(name), awaitReply(s.proxies[0], name, mset...)); err != nil {
			return err
		}
	}
	if err := errors.Join(few.add("t0"), awaitReply(few.proxies[0], "t0", "SET", "k", "v")); err != nil {
		return err
	}
	time.Sleep(15 * time.Second) // the nodes return unused memory
	var rss, failover [2]float64
	for i, shard := range []*tenantShard{s, few} {
		bytes, err := resident(shard.nodes[0].PID())
		began := time.Now()
		shard.nodes[0].Crash()
		if err := errors.Join(err, awaitReply(shard.proxies[1], "t0", "SET", "k", "v")); err != nil {
			return err
		}
		rss[i], failover[i] = float64(bytes)/(1<<20), time.Since(began).Seconds()
	}
	c.addTenantRow("1,000 idle tenants: resident memory", "MiB", rss[0]-rss[1])
	c.addTenantRow("1,000 idle tenants: failover / with one", "ratio", failover[0]/failover[1])
	return nil
}
