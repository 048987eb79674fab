//go:build linux

package main

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"clusternode/bench/load"
)

// variantMark separates a contender's name from its value of io-threads.
const variantMark = "@"

// variants returns the contenders, and each reference server a second time with I/O threads. It adds none if -io-threads
// is given or the servers have only one CPU.
func (c *config) variants() []contender {
	out := slices.Clone(c.contenders)
	for _, ct := range c.contenders[1:] {
		cpus := cmp.Or(len(ct.cpus.server), runtime.NumCPU())
		if ct.clusternode || cpus == 1 || slices.Contains(ct.args, "--io-threads") {
			continue
		}
		threads := strconv.Itoa(max(2, cpus/2))
		ct.bin.Name += variantMark + threads
		ct.args = append(slices.Clone(ct.args), "--io-threads", threads)
		out = append(out, ct)
	}
	return out
}

// measure runs a plan in a single turn. It is for loads that alternate cannot divide, such as an open loop.
func measure(s samples, r *running, plan load.Plan) error {
	before, err := settledCPU(r.PID())
	if err != nil {
		return err
	}
	res, err := load.Run(plan)
	if err != nil {
		return fmt.Errorf("%s: %w", r.Binary.Name, err)
	}
	after, err := settledCPU(r.PID())
	if err != nil {
		return err
	}
	s.addLoad(r.Binary.Name, &res, after-before)
	return nil
}

// addLoad records the metrics of a load that cost the server the given CPU time.
func (s samples) addLoad(name string, res *load.Result, cpu time.Duration) {
	s.add("requests/s", name, float64(res.Requests)/res.Elapsed.Seconds())
	s.add("server CPU", name, micros(cpu)/float64(res.Requests))
	s.add("p50", name, micros(res.Latency.Quantile(0.5)))
	s.add("p99", name, micros(res.Latency.Quantile(0.99)))
	s.add("p99.9", name, micros(res.Latency.Quantile(0.999)))
	s.add("load", name, res.CPU.Seconds()/res.Elapsed.Seconds())
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// together measures one value on all contenders at the same time. It is for memory, which does not depend on their speed.
func (c *config) together(f func(contender) (float64, error)) (map[string]float64, error) {
	var mu sync.Mutex
	values := map[string]float64{}
	err := inParallel(len(c.contenders), func(i int) error {
		name := c.contenders[i].bin.Name
		v, err := f(c.contenders[i])
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		mu.Lock()
		defer mu.Unlock()
		values[name] = v
		return nil
	})
	return values, err
}

// copiedKeys is the size of the data set in the sections that copy all of it several times per round.
func (c *config) copiedKeys() uint64 { return max(c.keys/2, 1) }

// eachFilled starts the contenders with copiedKeys keys, and measures one after the other.
func (c *config) eachFilled(f func(samples, contender, *running) error, args ...string) (samples, error) {
	rs, err := c.startFilled(c.contenders, func(r *running) error { return r.fillWith(c.copiedKeys(), storedValue) }, args...)
	if err != nil {
		return nil, err
	}
	defer killAll(rs)
	s := samples{}
	return s, exclusively(rs, c.round, func(r *running) error { return f(s, c.contenders[slices.Index(rs, r)], r) })
}
