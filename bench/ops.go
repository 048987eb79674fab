//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusternode/bench/load"
)

// ops measures throughput, CPU per request and latency of each workload in a closed loop.
func (c *config) ops() error {
	for _, d := range deployments(c.keys) {
		d.workloads = slices.DeleteFunc(d.workloads, func(w workload) bool { return !c.only.MatchString(d.title(w)) })
		if len(d.workloads) == 0 {
			continue
		}
		if err := c.opsOf(d); err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(d.name, "standalone"), err)
		}
	}
	return nil
}

// opsOf starts all variants in one kind of deployment and runs its workloads.
func (c *config) opsOf(d deployment) error {
	variants := c.variants()
	targets := make([]*target, len(variants))
	defer closeAll(targets)
	err := inParallel(len(targets), func(i int) (err error) {
		targets[i], err = d.start(variants[i])
		return err
	})
	if err != nil {
		return err
	}
	for i, w := range d.workloads {
		sides, err := c.prepare(targets, w, i == 0 || w.data != d.workloads[i-1].data)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		s, err := c.compare(sides, w)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		c.report.addOps(d.title(w), s)
	}
	return nil
}

// compare measures a workload on the sides, and on the floor if the workload has one.
func (c *config) compare(sides []*side, w workload) (samples, error) {
	if w.floorReply != "" {
		floor, err := c.startFloor(sides[0].plan, w.floorReply)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", floorName, err)
		}
		defer floor.Kill()
		sides = append(sides, floor.side(sides[0].plan))
	}
	each := c.each / 2
	if w.brief() {
		each /= 2
	}
	return c.alternate(sides, each, w.warmUp)
}

// prepare makes the targets ready for a workload. Storing the data takes much of a round, so it uses all CPUs.
func (c *config) prepare(targets []*target, w workload, newData bool) ([]*side, error) {
	var sides []*side
	var pids []int
	for _, t := range targets {
		sd := t.side(load.Plan{TLS: t.tls, Conns: cmp.Or(w.conns, c.conns), Pipeline: w.pipeline})
		sd.plan.Addr = t.addr
		if t.replica != nil {
			sd.replicas = []int{t.replica.PID()}
		}
		sides = append(sides, sd)
		pids = slices.Concat(pids, sd.pids, sd.replicas)
	}
	if err := c.cpus.release(pids...); err != nil {
		return nil, err
	}
	err := inParallel(len(targets), func(i int) (err error) {
		if newData {
			if err := targets[i].hold(w.data); err != nil {
				return err
			}
		}
		if sides[i].plan.Fill, err = w.requests(targets[i].running); err != nil {
			return err
		}
		return targets[i].drain()
	})
	return sides, errors.Join(err, c.cpus.bind(pids...))
}

func inParallel(n int, f func(i int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// dataset is what a server holds when a workload starts.
type dataset struct {
	keys     uint64
	size     int    // bytes per value
	tagged   bool   // each keysPerCommand keys share a hash tag
	ttl      bool   // the keys expire in an hour
	owner    string // a workload that changes the data set names itself here, so that the next one starts afresh
	commands string // if set, ten of these per key create the data; see sequenceOf
}

// hold replaces the server's data.
func (t *target) hold(d dataset) error {
	if _, err := t.do("FLUSHALL", "SYNC"); err != nil {
		return err
	}
	var err error
	switch {
	case d.keys == 0:
	case d.commands != "":
		_, err = load.Run(load.Plan{Addr: t.Addr, Conns: 8, Pipeline: 64, Count: int64(10 * d.keys), Fill: sequenceOf(d.commands)})
	case d.tagged:
		groups := d.keys / keysPerCommand
		_, err = load.Run(load.Plan{Addr: t.Addr, Conns: 1, Pipeline: 16, Count: roundUp(int64(groups), 16),
			Fill: sameSlot("MSET", groups, true, strings.Repeat("x", d.size))})
	case d.ttl:
		err = t.fill(d.keys, d.size, "EX", "3600")
	default:
		err = t.fill(d.keys, d.size)
	}
	return err
}
