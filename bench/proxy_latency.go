//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

const (
	proxyRate = 10_000
	// proxyLargeKey is on the third of clusternode's shards, so it crosses a link.
	proxyLargeKey  = "a"
	proxyLargeSize = 100_000_000
)

// proxyLatency measures GET at a fixed rate, alone and while another client reads a large value again and again.
func (c *config) proxyLatency(all []*proxied) error {
	name := fmt.Sprintf("GET 64 B, %d/s", proxyRate)
	if !c.only.MatchString(name) {
		return nil
	}
	s := samples{}
	for _, p := range balanced(all, c.round) {
		plan := load.Plan{Addr: p.addr, Conns: c.conns, Pipeline: 1, Rate: proxyRate, Fill: load.NewCommand(proxyKeys, false, "GET", "KEY"), For: 2 * time.Second}
		alone, err := load.Run(plan) // a warm-up, during which the servers clean up after the previous load
		if err == nil {
			alone, err = load.Run(plan)
		}
		if err == nil {
			_, err = testserver.Do(p.addr, "SETRANGE", proxyLargeKey, strconv.Itoa(proxyLargeSize-1), "x")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		var stop atomic.Bool
		var values int
		ended, began := make(chan error), time.Now()
		go func() {
			var err error
			values, err = readLargeValues(p.addr, &stop)
			ended <- err
		}()
		beside, err := load.Run(plan)
		stop.Store(true)
		if err := errors.Join(err, <-ended); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		s.add("speed", p.name, float64(values)*proxyLargeSize/1e6/time.Since(began).Seconds())
		s.add("alone", p.name, micros(alone.Latency.Quantile(0.99)))
		s.add("rise", p.name, micros(beside.Latency.Quantile(0.99))/micros(alone.Latency.Quantile(0.99)))
		s.add("beside", p.name, micros(beside.Latency.Quantile(0.99)))
	}
	const section = "proxy: latency"
	c.report.add(Row{Section: section, Case: name + ": p99", Unit: "us", Values: s["alone"], Less: true})
	c.report.add(Row{Section: section, Case: name + ": p99 beside GET 100 MB", Unit: "us", Values: s["beside"], Less: true})
	c.report.add(Row{Section: section, Case: name + ": p99 beside it / alone", Unit: "ratio", Values: s["rise"], Less: true})
	c.report.add(Row{Section: section, Case: name + ": speed of GET 100 MB", Unit: "MB/s", Values: s["speed"]})
	return nil
}

func readLargeValues(addr string, stop *atomic.Bool) (values int, err error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return 0, err
	}
	defer nc.Close()
	buf := make([]byte, 256<<10)
	for ; !stop.Load() && err == nil; values++ {
		_ = nc.SetDeadline(time.Now().Add(time.Minute)) // if that fails, so does the write
		_, err = nc.Write(testserver.AppendCommand(nil, "GET", proxyLargeKey))
		for left := len(fmt.Sprintf("$%d\r\n\r\n", proxyLargeSize)) + proxyLargeSize; left > 0 && err == nil; left -= len(buf) {
			_, err = io.ReadFull(nc, buf[:min(left, len(buf))])
		}
	}
	return values, err
}
