//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"clusternode/bench/load"
)

// balanced returns the items in their order for the nth pass. Over 2*len(items) passes, each item has each position
// twice, and comes before each other item as often as after it.
func balanced[T any](items []T, n int) []T {
	at := n % len(items)
	out := slices.Concat(items[at:], items[:at])
	if n/len(items)%2 == 1 {
		slices.Reverse(out)
	}
	return out
}

// exclusively calls f for each server in balanced order, while the others are suspended. Their background work, such as
// expiration, would otherwise take its CPU and appear in its tail latency. All servers remain suspended afterwards.
func exclusively(rs []*running, pass int, f func(*running) error) error {
	for _, r := range rs {
		if err := r.Signal(syscall.SIGSTOP); err != nil {
			return fmt.Errorf("%s: %w", r.Binary.Name, err)
		}
	}
	for _, r := range balanced(rs, pass) {
		if err := errors.Join(r.Signal(syscall.SIGCONT), awaitIdle(r.PID()), f(r), r.Signal(syscall.SIGSTOP)); err != nil {
			return fmt.Errorf("%s: %w", r.Binary.Name, err)
		}
	}
	return nil
}

// side is one server in a comparison, with the load that it gets.
type side struct {
	name     string
	pids     []int // the processes whose CPU time counts
	replicas []int // other processes that work during its turns
	plan     load.Plan

	session   *load.Session
	result    load.Result   // of all turns so far
	leadsIn   bool          // each turn begins with leadIn
	uncounted time.Duration // CPU time before the measurement and during lead-ins
}

func (r *running) side(plan load.Plan) *side {
	plan.Addr = r.Addr
	return &side{name: r.Binary.Name, pids: []int{r.PID()}, plan: plan}
}

// sidesOf gives all servers the same plan.
func sidesOf(rs []*running, plan load.Plan) []*side {
	var sides []*side
	for _, r := range rs {
		sides = append(sides, r.side(plan))
	}
	return sides
}

// alternate measures a closed loop on each side for the given time, in short turns, so that all sides see the same
// changes in the machine's speed. Connecting and a warm-up of at least minWarmUp in total are not measured.
//
// A side's CPU time covers the turns of the others too, so work that it defers still counts. The turns are summed: a
// median would drop periodic costs such as garbage collection.
func (c *config) alternate(sides []*side, each, minWarmUp time.Duration) (samples, error) {
	c.seed++
	for _, sd := range balanced(sides, c.round) {
		sd.plan.Seed = c.seed
		var err error
		if sd.session, err = load.Open(sd.plan); err != nil {
			return nil, fmt.Errorf("%s: %w", sd.name, err)
		}
		defer sd.session.Close()
		if sd.uncounted, err = settledCPU(sd.pids...); err != nil {
			return nil, err
		}
	}
	if err := c.takeTurns(sides, max(each/8, minWarmUp/time.Duration(len(sides)))); err != nil {
		return nil, err
	}
	for _, sd := range sides {
		if sd.result.Latency.Quantile(0) > max(4*each, time.Second/4) {
			continue // a warm-up means nothing to such a request, so it serves as the measurement
		}
		sd.session.Reset()
		sd.leadsIn = sd.result.Latency.Quantile(0.5) < each // otherwise one request outweighs the cost of resuming
		sd.result = load.Result{}
		var err error
		if sd.uncounted, err = settledCPU(sd.pids...); err != nil {
			return nil, err
		}
	}
	if err := c.takeTurns(sides, each); err != nil {
		return nil, err
	}
	s := samples{}
	for _, sd := range sides {
		after, err := settledCPU(sd.pids...)
		if err != nil {
			return nil, err
		}
		s.addLoad(sd.name, &sd.result, after-sd.uncounted)
	}
	return s, nil
}

// takeTurns loads the sides in turn until each has had the given time.
func (c *config) takeTurns(sides []*side, each time.Duration) error {
	for pass, done := 0, false; !done; pass++ {
		done = true
		for _, sd := range balanced(sides, c.round+pass) {
			if sd.result.Elapsed > 4*each {
				continue // a turn cannot end within a request, and this server's requests take very long
			}
			if err := sd.takeTurn(min(c.turn, each)); err != nil {
				return fmt.Errorf("%s: %w", sd.name, err)
			}
			done = done && sd.result.Elapsed >= each
		}
	}
	return nil
}

// leadIn is the unmeasured load before a turn. A server that resumes has cold caches, and the Go runtime's monitor thread
// wakes about fifty times. Counting that would add several percent to a Go server that it does not pay under steady load.
const leadIn = 5 * time.Millisecond

func (sd *side) takeTurn(d time.Duration) (err error) {
	if sd.leadsIn {
		before, errBefore := settledCPU(sd.pids...)
		errLoad := sd.session.Warm(leadIn)
		after, errAfter := settledCPU(sd.pids...)
		if err := errors.Join(errBefore, errLoad, errAfter); err != nil {
			return err
		}
		sd.uncounted += after - before
	}
	if sd.result, err = sd.session.Run(d); err != nil {
		return err
	}
	return awaitIdle(slices.Concat(sd.pids, sd.replicas)...)
}
