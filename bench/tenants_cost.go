//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/bench/load"
)

// costSide is a load, and the processes whose CPU time it takes.
type costSide struct {
	plan load.Plan
	pids []int
}

// addApp adds the tenant whose requests are measured.
func (s *tenantShard) addApp() (costSide, error) {
	return costSide{s.plan("app"), s.pids}, s.add("app", "maxmemory", "1gb", "rate-limit", "100000000")
}

// tenantRequests compares a tenant's requests with those of a pinned database.
func (c *config) tenantRequests(s *tenantShard) error {
	tenant, err := s.addApp()
	if err != nil {
		return err
	}
	pinned := costSide{s.plan(tenantAdmin), s.pids}
	pinned.plan.Setup += "\nSELECT 1"
	return c.compareCost("pinned database", tenant, pinned)
}

// tenantBaseline compares a tenant's requests with those of a tenant on the binary of -baseline, if there is one.
func (c *config) tenantBaseline(s *tenantShard) error {
	at := slices.IndexFunc(c.contenders, func(ct contender) bool { return ct.bin.Name == baselineName })
	if at < 0 {
		return nil
	}
	earlier, err := startTenantShard(c.contenders[at])
	defer earlier.stop()
	if err != nil {
		return err
	}
	ours, errOurs := s.addApp()
	baseline, errBaseline := earlier.addApp()
	if err := errors.Join(errOurs, errBaseline); err != nil {
		return err
	}
	return c.compareCost(baselineName, ours, baseline)
}

// compareCost reports the ratio of the CPU times for GET and SET.
func (c *config) compareCost(otherName string, tenant, other costSide) error {
	if err := errors.Join(fillTenant(tenant.plan), fillTenant(other.plan)); err != nil {
		return err
	}
	sides := []costSide{tenant, other}
	for _, pipeline := range []int{1, 16} {
		for _, args := range [][]string{{"GET", "KEY"}, {"SET", "KEY", strings.Repeat("x", 64)}} {
			var cpu [2]time.Duration
			var requests [2]int64
			for pass := range 8 { // both may use the same processes, so each turn has its own reading
				for _, i := range balanced([]int{0, 1}, pass) {
					plan := sides[i].plan
					plan.Conns, plan.Pipeline, plan.For, plan.Fill = c.conns, pipeline, 150*time.Millisecond, load.NewCommand(tenantKeys, false, args...)
					before, errBefore := settledCPU(sides[i].pids...)
					result, errLoad := load.Run(plan)
					after, errAfter := settledCPU(sides[i].pids...)
					if err := errors.Join(errBefore, errLoad, errAfter); err != nil {
						return err
					}
					cpu[i] += after - before
					requests[i] += result.Requests
				}
			}
			ratio := float64(cpu[0]) / float64(requests[0]) / (float64(cpu[1]) / float64(requests[1]))
			c.addTenantRow(fmt.Sprintf("CPU / %s: %s, pipeline %d", otherName, args[0], pipeline), "ratio", ratio)
		}
	}
	return nil
}
