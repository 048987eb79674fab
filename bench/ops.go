//go:build linux

package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
	var targets []*target
	defer func() {
		for _, t := range targets {
			t.close()
		}
	}()
	for _, ct := range c.variants() {
		t, err := d.start(ct)
		if err != nil {
			return err
		}
		targets = append(targets, t)
	}
	for i, w := range d.workloads {
		if i == 0 || w.data != d.workloads[i-1].data {
			for _, t := range targets {
				if err := t.hold(w.data); err != nil {
					return err
				}
			}
		}
		s, err := c.opsRounds(targets, w)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		c.report.addOps(d.title(w), s)
	}
	return nil
}

// opsRounds measures one workload. A short first round warms each server up.
func (c *config) opsRounds(targets []*target, w workload) (samples, error) {
	plans := make([]load.Plan, len(targets))
	for i, t := range targets {
		fill, err := w.requests(t.running)
		if err != nil {
			return nil, err
		}
		plans[i] = load.Plan{Addr: t.addr, TLS: t.tls, Conns: cmp.Or(w.conns, c.conns), Pipeline: w.pipeline, Fill: fill}
	}
	s := samples{}
	for round := range c.rounds + 1 {
		for i := range targets {
			at := (i + round) % len(targets) // the order changes from round to round
			plan, into := plans[at], s
			plan.For, plan.Seed = c.each, uint64(round)
			if round == 0 {
				plan.For, into = c.each/4, samples{}
			}
			if err := measure(into, targets[at].running, plan); err != nil {
				return nil, err
			}
			if err := targets[at].drain(); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

// dataset is what a server holds when a workload starts.
type dataset struct {
	keys   uint64
	size   int    // bytes per value
	tagged bool   // each keysPerCommand keys share a hash tag
	ttl    bool   // the keys expire in an hour
	owner  string // a workload that changes the data set names itself here, so that the next one starts afresh
}

// hold replaces the server's data.
func (t *target) hold(d dataset) error {
	if _, err := t.do("FLUSHALL", "SYNC"); err != nil {
		return err
	}
	var err error
	switch {
	case d.keys == 0:
	case d.tagged:
		groups := d.keys / keysPerCommand
		_, err = load.Run(load.Plan{Addr: t.Addr, Conns: 1, Pipeline: 16, Count: roundUp(int64(groups), 16),
			Fill: sameSlot("MSET", groups, true, strings.Repeat("x", d.size))})
	case d.ttl:
		err = t.fill(d.keys, d.size, "EX", "3600")
	default:
		err = t.fill(d.keys, d.size)
	}
	if err != nil {
		return err
	}
	return t.drain()
}
