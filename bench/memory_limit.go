//go:build linux

package main

import (
	"fmt"
	"strings"

	"clusternode/bench/load"
)

const (
	limitedMemory  = 100 * mib
	limitedWriters = 4
	limitSection   = "peak resident size with maxmemory 100mb and four writers"
)

// memoryLimit measures the peak resident size of a cache that receives three times its maxmemory, by value size.
func (c *config) memoryLimit() error {
	for _, size := range []int{16, 4 << 10, 100 << 10, mib, 8 * mib} {
		values := map[string]float64{}
		for _, ct := range balanced(c.contenders, c.round) {
			peak, err := limitedPeak(ct, size)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", ct.bin.Name, byteSize(size), err)
			}
			values[ct.bin.Name] = float64(peak) / mib
		}
		c.report.add(Row{Section: limitSection, Case: byteSize(size) + " values", Unit: "MiB", Values: values, Less: true})
	}
	return nil
}

func limitedPeak(ct contender, size int) (int64, error) {
	r, err := ct.start("--maxmemory", fmt.Sprint(limitedMemory), "--maxmemory-policy", "allkeys-lru")
	if err != nil {
		return 0, err
	}
	defer r.Kill()
	pipeline := 1
	if size < 1024 {
		pipeline = 64
	}
	writes := roundUp(int64(3*limitedMemory/(size+load.KeyLength+overheadAllowed)), int64(pipeline))
	fill := load.NewCommand(uint64(writes), true, "SET", "KEY", strings.Repeat("x", size))
	if _, err := load.Run(load.Plan{Addr: r.Addr, Conns: limitedWriters, Pipeline: pipeline, Count: writes, Fill: fill}); err != nil {
		return 0, err
	}
	return statusField(r.PID(), "VmHWM:")
}
