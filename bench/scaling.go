//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"

	"clusternode/bench/load"
)

// scalingDeployments lists what the scaling section measures.
func scalingDeployments(keys uint64) []deployment {
	data := dataset{keys: keys, size: valueSize}
	// The load threads share these fillers, which have no state because their keys are random.
	set, get := setOf(data), getOf(data)
	return []deployment{
		{workloads: []workload{get, get.pipelined(), set, set.pipelined()}},
		{name: "replica", replica: true, workloads: []workload{set, set.pipelined()}},
		{name: "AOF everysec", args: logged("everysec"), workloads: []workload{set, set.pipelined()}},
	}
}

// scaling measures throughput with more and more server CPUs, and each server's speedup over its own result on one CPU.
func (c *config) scaling() error {
	if slices.Contains(c.contenders[0].args, "--io-threads") {
		return errors.New("this section sets io-threads itself; remove -io-threads")
	}
	c.announce(c.scalingCaveat())
	onOneCPU := samples{} // by workload
	for _, d := range scalingDeployments(c.keys) {
		d.workloads = slices.DeleteFunc(d.workloads, func(w workload) bool { return !c.only.MatchString(d.title(w)) })
		if len(d.workloads) == 0 {
			continue
		}
		for _, step := range c.steps(d.replica) {
			where := fmt.Sprintf("%s: %s", cmp.Or(d.name, "standalone"), step)
			c.announce(where)
			if err := c.placed(step.placement, func() error { return c.scalingOf(d, step, onOneCPU) }); err != nil {
				return fmt.Errorf("%s: %w", where, err)
			}
		}
	}
	return nil
}

func (c *config) steps(withReplica bool) []scalingStep {
	if c.cpus.all == nil {
		return unboundSteps
	}
	return scalingSteps(c.cpus.all, withReplica, physicalCore)
}

func (c *config) scalingCaveat() string {
	switch {
	case c.cpus.all == nil:
		return "The servers and the load share all CPUs. This run tests the benchmark, and does not measure scaling."
	case len(c.steps(false)) == 1:
		return fmt.Sprintf("A speedup needs at least 4 CPUs, and this process has %d, so only one server CPU is measured.\n"+
			"To try several threads on shared CPUs, add -bind=false.", len(c.cpus.all))
	}
	return "The servers get up to half of the cores, and use a core's second hardware thread last."
}

// announce prints a line in the first round.
func (c *config) announce(line string) {
	if c.round == 0 {
		fmt.Fprintln(c.report.out, line)
	}
}

// startScaled starts clusternode with one event loop per CPU, and each reference server with all peerThreads.
func (c *config) startScaled(d deployment, cpus int) ([]*target, error) {
	var starts []func() (*target, error)
	for i, ct := range c.contenders {
		choices := []int{cpus}
		if i > 0 && !ct.clusternode {
			choices = peerThreads(cpus)
		}
		for _, threads := range choices {
			variant, threaded := ct, d
			if len(choices) > 1 {
				variant.bin.Name += variantMark + strconv.Itoa(threads)
			}
			threaded.args = append(slices.Clone(d.args), "--io-threads", strconv.Itoa(threads))
			starts = append(starts, func() (*target, error) { return threaded.start(variant) })
		}
	}
	targets := make([]*target, len(starts))
	return targets, inParallel(len(starts), func(i int) (err error) {
		targets[i], err = starts[i]()
		return err
	})
}

func (c *config) scalingOf(d deployment, step scalingStep, onOneCPU samples) error {
	targets, err := c.startScaled(d, step.serverCPUs)
	defer closeAll(targets)
	if err != nil {
		return err
	}
	for i, w := range d.workloads {
		sides, err := c.prepare(targets, w, i == 0)
		if err != nil {
			return err
		}
		s, title := samples{}, d.title(w)
		for _, sd := range balanced(sides, c.round) {
			if err := bindProcesses(step.replica, sd.replicas...); err != nil {
				return err
			}
			rate, busiest, err := c.saturate(sd.plan, step)
			if err := errors.Join(err, targets[slices.Index(sides, sd)].drain(), awaitIdle(sd.pids...)); err != nil {
				return fmt.Errorf("%s, %s: %w", title, sd.name, err)
			}
			server, _, _ := strings.Cut(sd.name, variantMark)
			if step.serverCPUs == 1 {
				onOneCPU.add(title, server, rate)
			}
			s.add("rate", sd.name, rate)
			s.add("speedup", sd.name, rate/onOneCPU[title][server])
			s.add("load", sd.name, busiest)
		}
		section, cpus, share := "scaling: "+title, plural(step.serverCPUs, "CPU"), largest(s["load"])
		c.report.add(Row{Section: section, Case: "throughput, " + cpus, Unit: "1/s", Values: s["rate"], Load: share})
		if step.serverCPUs > 1 {
			c.report.add(Row{Section: section, Case: "speedup, " + cpus, Unit: "factor", Values: s["speedup"], Load: share, Single: true})
		}
	}
	return nil
}

// saturate runs a closed loop from all load threads, with plan.Conns connections per server CPU. It returns the requests
// per second and the busiest thread's share of a CPU. There is one long turn, because a server may activate its I/O
// threads only under sustained load.
func (c *config) saturate(plan load.Plan, step scalingStep) (rate, busiest float64, err error) {
	plan.Conns = max(plan.Conns*step.serverCPUs/step.loadThreads, 1)
	sessions := make([]*load.Session, step.loadThreads)
	for i := range sessions {
		c.seed++
		plan.Seed = c.seed
		if sessions[i], err = load.Open(plan); err != nil {
			return 0, 0, err
		}
		defer sessions[i].Close()
	}
	results := make([]load.Result, len(sessions))
	var warm sync.WaitGroup
	warm.Add(len(sessions))
	err = inParallel(len(sessions), func(i int) (err error) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if step.load != nil {
			err = bindThread(0, step.load[i:i+1])
			defer func() { err = errors.Join(err, bindThread(0, step.load)) }()
		}
		err = errors.Join(err, sessions[i].Warm(c.each))
		warm.Done()
		warm.Wait()
		if err == nil {
			results[i], err = sessions[i].Run(c.each)
		}
		return err
	})
	var requests, seconds float64
	for _, res := range results {
		requests += float64(res.Requests)
		seconds = max(seconds, res.Elapsed.Seconds())
		busiest = max(busiest, res.CPU.Seconds()/res.Elapsed.Seconds())
	}
	return requests / seconds, busiest, err
}
