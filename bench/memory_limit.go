//go:build linux

package main

import (
	"fmt"
	"strings"
	"sync"

	"clusternode/bench/load"
)

const (
	limitedMemory  = 100 * mib
	limitedWriters = 4
	tinyValue      = 16
	limitSection   = "peak resident size with maxmemory 100mb and four writers"
)

// memoryLimit measures the peak resident size of a full cache, by value size.
func (c *config) memoryLimit() error {
	for _, size := range []int{tinyValue, 4 << 10, 100 << 10, mib, 8 * mib} {
		var one sync.Mutex
		values, err := c.together(func(ct contender) (float64, error) {
			if size > tinyValue { // the peak includes buffers of large requests, and so depends on the server's share of the CPUs
				one.Lock()
				defer one.Unlock()
			}
			peak, err := limitedPeak(ct, size)
			return float64(peak) / mib, err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", byteSize(size), err)
		}
		c.report.add(Row{Section: limitSection, Case: byteSize(size) + " values", Unit: "MiB", Values: values, Less: true})
	}
	return nil
}

func limitedPeak(ct contender, size int) (int64, error) {
	r, err := ct.startNow("--maxmemory", fmt.Sprint(limitedMemory), "--maxmemory-policy", "allkeys-lru")
	if err != nil {
		return 0, err
	}
	defer r.Kill()
	writes := int64(2 * limitedMemory / (size + load.KeyLength + overheadAllowed))
	fill := load.NewCommand(uint64(writes), true, "SET", "KEY", strings.Repeat("x", size))
	plan := load.Plan{Addr: r.Addr, Conns: limitedWriters, Pipeline: 1, Count: writes, Fill: fill}
	if size == tinyValue {
		err = r.fillUntilEvicting(plan)
	} else {
		_, err = load.Run(plan)
	}
	if err != nil {
		return 0, err
	}
	return statusField(r.PID(), "VmHWM:")
}

// fillUntilEvicting pipelines the plan's writes, and stops when a fifth of those so far have been evicted.
func (r *running) fillUntilEvicting(plan load.Plan) error {
	total := plan.Count
	plan.Pipeline = 256
	plan.Count = 1 << 16
	for written := plan.Count; written <= total; written += plan.Count {
		if _, err := load.Run(plan); err != nil {
			return err
		}
		v, err := r.do("INFO", "stats")
		if err != nil || infoInt(v.Str, "evicted_keys:") >= written/5 {
			return err
		}
	}
	return nil
}
