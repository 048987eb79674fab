//go:build linux

package main

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/bench/load"
)

// variantMark separates a contender's name from its value of io-threads.
const variantMark = "@"

// variants returns our server with its default io-threads, and each other server both without and with I/O threads.
// With -io-threads, it returns the contenders as they are.
func (c *config) variants() []contender {
	out := slices.Clone(c.contenders)
	for _, ct := range c.contenders[1:] {
		if slices.Contains(ct.args, "--io-threads") {
			continue
		}
		threads := strconv.Itoa(max(2, runtime.NumCPU()/2))
		ct.bin.Name += variantMark + threads
		ct.args = append(slices.Clone(ct.args), "--io-threads", threads)
		out = append(out, ct)
	}
	return out
}

// best returns the figure's median per contender, from the variant that did best.
func (s samples) best(figure string, less bool) map[string]float64 {
	out := map[string]float64{}
	for variant, v := range s.medians(figure) {
		name, _, _ := strings.Cut(variant, variantMark)
		if other, ok := out[name]; !ok || v < other == less {
			out[name] = v
		}
	}
	return out
}

// measure runs a plan once and keeps its figures.
func measure(s samples, r *running, plan load.Plan) error {
	before, err := processCPU(r.PID())
	if err != nil {
		return err
	}
	res, err := load.Run(plan)
	if err != nil {
		return fmt.Errorf("%s: %w", r.Binary.Name, err)
	}
	after, err := processCPU(r.PID())
	if err != nil {
		return err
	}
	name := r.Binary.Name
	s.add("requests/s", name, float64(res.Requests)/res.Elapsed.Seconds())
	s.add("server CPU", name, micros(after-before)/float64(res.Requests))
	s.add("p50", name, micros(res.Latency.Quantile(0.5)))
	s.add("p99", name, micros(res.Latency.Quantile(0.99)))
	s.add("p99.9", name, micros(res.Latency.Quantile(0.999)))
	s.add("load", name, res.CPU.Seconds()/res.Elapsed.Seconds())
	return nil
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
