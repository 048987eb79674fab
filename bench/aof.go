//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"

	"golang.org/x/sys/unix"
)

// logged are the directives of a server with an append only file that is rewritten only when somebody asks for it.
func logged(fsync string) []string {
	return []string{"--appendonly", "yes", "--appendfsync", fsync, "--auto-aof-rewrite-percentage", "0"}
}

// aof measures what the append only file costs SETs, and how many of them a disk takes that each is synced to.
func (c *config) aof() error {
	if err := c.aofEverysec(); err != nil {
		return err
	}
	return c.aofAlways()
}

// aofEverysec compares SETs with and without the file. Each contender runs twice, and only one process has work at a time.
func (c *config) aofEverysec() error {
	without, err := startAll(c.contenders)
	defer func() { killAll(without) }()
	if err != nil {
		return err
	}
	with, err := startAll(c.contenders, logged("everysec")...)
	defer func() { killAll(with) }()
	if err != nil {
		return err
	}
	for _, r := range append(append([]*running{}, without...), with...) {
		if err := r.fillWith(c.keys, storedValue); err != nil {
			return err
		}
	}
	s := samples{}
	plan := load.Plan{Conns: c.conns, Pipeline: 16, Fill: load.NewCommand(c.keys, false, "SET", "KEY", storedValue), For: c.each}
	for _, r := range balanced(with, c.round) {
		if err := compareLogged(s, without[slices.Index(with, r)], r, plan); err != nil {
			return err
		}
	}
	section := fmt.Sprintf("aof: SET, pipeline 16, 64 B, %s, appendfsync everysec", count(c.keys))
	for _, f := range []struct {
		figure, unit string
		less         bool
	}{{"requests/s without", "1/s", false}, {"requests/s with", "1/s", false}, {"rate kept", "ratio", false},
		{"server CPU without", "us", true}, {"server CPU with", "us", true}, {"p99 with", "us", true}} {
		c.report.add(Row{Section: section, Case: f.figure, Unit: f.unit, Values: s[f.figure], Less: f.less})
	}
	return nil
}

func compareLogged(s samples, without, with *running, plan load.Plan) error {
	name := without.Binary.Name
	one, other := samples{}, samples{}
	plan.Addr = without.Addr
	if err := measure(one, without, plan); err != nil {
		return err
	}
	plan.Addr = with.Addr
	err := measure(other, with, plan)
	unix.Sync() // what is left for the disk is not the next one's burden
	if err != nil {
		return err
	}
	for _, figure := range []string{"requests/s", "server CPU", "p99"} {
		s.add(figure+" without", name, one[figure][name])
		s.add(figure+" with", name, other[figure][name])
	}
	s.add("rate kept", name, other["requests/s"][name]/one["requests/s"][name])
	return nil
}

// aofAlways measures SETs that are on the disk before they are answered.
func (c *config) aofAlways() error {
	rs, err := startAll(c.contenders, logged("always")...)
	defer func() { killAll(rs) }()
	if err != nil {
		return err
	}
	for _, conns := range []int{1, 10, 50, 200} {
		plan := load.Plan{Conns: conns, Pipeline: 1, Fill: load.NewCommand(c.keys, false, "SET", "KEY", storedValue)}
		s, err := c.alternate(sidesOf(rs, plan), c.each, 0)
		if err != nil {
			return err
		}
		section := "aof: SET, pipeline 1, 64 B, appendfsync always"
		c.report.add(Row{Section: section, Case: fmt.Sprintf("requests/s, %d connections", conns), Unit: "1/s", Values: s["requests/s"]})
		c.report.add(Row{Section: section, Case: fmt.Sprintf("p99, %d connections", conns), Unit: "us", Values: s["p99"], Less: true})
	}
	return nil
}

// aofRewrite measures BGREWRITEAOF under two loads: as many SETs as there can be, for memory and rate, and a steady number, for what
// each of them feels.
func (c *config) aofRewrite() error {
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		if err := c.aofRewriteOf(s, ct); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	section := fmt.Sprintf("aof: BGREWRITEAOF with %s of 16+64 B", count(c.keys))
	paced := fmt.Sprintf("SET at %d/s: ", syncRate)
	for _, f := range []struct {
		title, figure, unit string
		less                bool
	}{
		{"time, no load", "time alone", "s", true}, {"time, under SETs", "time", "s", true},
		{"peak resident / before, under SETs", "peak", "ratio", true}, {"SETs/s kept", "kept", "ratio", false},
		{paced + "p99 before", "p99 before", "us", true}, {paced + "p99 during", "p99 during", "us", true},
		{paced + "p99 during / before", "p99 ratio", "ratio", true}, {paced + "max during", "max during", "us", true},
	} {
		c.report.add(Row{Section: section, Case: f.title, Unit: f.unit, Values: s[f.figure], Less: f.less})
	}
	return nil
}

func (c *config) aofRewriteOf(s samples, ct contender) error {
	r, err := ct.start(logged("everysec")...)
	if err != nil {
		return err
	}
	defer r.Kill()
	if err := r.fillWith(c.keys, storedValue); err != nil {
		return err
	}
	name := ct.bin.Name
	unix.Sync()
	alone, _, err := r.background(bgrewriteaof, func() error { return r.awaitInfo("persistence", bgrewriteaof.idle) })
	if err != nil {
		return err
	}
	s.add("time alone", name, alone.Seconds())

	steady := load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 1, Rate: syncRate, Fill: load.NewCommand(c.keys, false, "SET", "KEY", storedValue), For: 2 * c.each}
	before, err := load.Run(steady)
	if err != nil {
		return err
	}
	// So long that the whole load lies within the rewrite, which takes no less time beside it.
	steady.For = max(alone, 100*time.Millisecond)
	var during load.Result
	if _, _, err = r.background(bgrewriteaof, func() (err error) {
		if during, err = load.Run(steady); err != nil {
			return err
		}
		return r.awaitInfo("persistence", bgrewriteaof.idle)
	}); err != nil {
		return err
	}
	s.add("p99 before", name, micros(before.Latency.Quantile(0.99)))
	s.add("p99 during", name, micros(during.Latency.Quantile(0.99)))
	s.add("p99 ratio", name, micros(during.Latency.Quantile(0.99))/micros(before.Latency.Quantile(0.99)))
	s.add("max during", name, micros(during.Latency.Max()))
	return c.aofRewriteUnderAll(s, r)
}

// aofRewriteUnderAll rewrites while every key is overwritten in turn.
func (c *config) aofRewriteUnderAll(s samples, r *running) error {
	plan := load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 16, Fill: load.NewCommand(c.keys, true, "SET", "KEY", storedValue), For: c.each}
	before, err := load.Run(plan)
	if err != nil {
		return err
	}
	var during load.Result
	took, peak, err := r.background(bgrewriteaof, func() (err error) {
		during, err = r.loadUntil(plan, bgrewriteaof.idle)
		return err
	})
	if err != nil {
		return err
	}
	rate := func(res load.Result) float64 { return float64(res.Requests) / res.Elapsed.Seconds() }
	s.add("time", r.Binary.Name, took.Seconds())
	s.add("peak", r.Binary.Name, peak)
	s.add("kept", r.Binary.Name, rate(during)/rate(before))
	return nil
}

// aofLoad measures the start with a file of five commands per key, which the first contender has written.
func (c *config) aofLoad() error {
	writer := c.contenders[0]
	commands := int64(roundUp(int64(5*c.keys), 64))
	r, err := writer.start(logged("no")...)
	if err != nil {
		return err
	}
	defer r.Kill()
	if _, err := load.Run(load.Plan{Addr: r.Addr, Conns: 8, Pipeline: 64, Count: commands, Fill: load.FillFunc(mixedWrite(c.keys))}); err != nil {
		return err
	}
	v, err := r.do("DBSIZE")
	if err != nil {
		return err
	}
	if err := r.Stop(longest); err != nil {
		return err
	}
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		if err := aofLoadOf(s, ct, r.Dir, v.Str); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	section := fmt.Sprintf("aof: start with %.1fM commands about %s", float64(commands)/1e6, count(c.keys))
	c.report.add(Row{Section: section, Case: "until it serves", Unit: "s", Values: s["time"], Less: true})
	c.report.add(Row{Section: section, Case: "server CPU", Unit: "s", Values: s["cpu"], Less: true})
	c.report.add(Row{Section: section, Case: "peak resident", Unit: "MiB", Values: s["peak"], Less: true})
	return nil
}

// mixedWrite makes writes of five types; the last digit of a key's number says which type it has.
func mixedWrite(keys uint64) func(dst []byte, rng *rand.Rand) []byte {
	return func(dst []byte, rng *rand.Rand) []byte {
		n := rng.Uint64N(keys)
		key := string(load.AppendKey(nil, n))
		member := strconv.FormatUint(rng.Uint64N(1000), 10)
		switch n % 10 {
		case 0:
			return load.AppendArgs(dst, "INCR", key)
		case 1:
			return load.AppendArgs(dst, "HSET", key, "field:"+member, storedValue[:20])
		case 2:
			return load.AppendArgs(dst, "RPUSH", key, storedValue[:20])
		case 3:
			return load.AppendArgs(dst, "ZADD", key, member, "member:"+member)
		}
		return load.AppendArgs(dst, "SET", key, storedValue)
	}
}

// aofLoadOf starts a contender in a copy of the folder.
func aofLoadOf(s samples, ct contender, from, keys string) error {
	dir, err := os.MkdirTemp("", "bench-aof-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(filepath.Join(dir, "appendonlydir"), os.DirFS(filepath.Join(from, "appendonlydir"))); err != nil {
		return err
	}
	unix.Sync() // the copy stays in the page cache, so that the disk is not measured
	args := append(append(append([]string{}, directives...), ct.args...), logged("everysec")...)
	begun := time.Now()
	srv, err := ct.launch(testserver.Options{Dir: dir, Args: args, Ready: longest})
	if err != nil {
		return err
	}
	r := &running{Server: srv}
	defer r.Kill()
	if err := r.awaitInfo("persistence", "loading:0"); err != nil {
		return err
	}
	s.add("time", ct.bin.Name, time.Since(begun).Seconds())
	cpu, err := processCPU(r.PID())
	if err != nil {
		return err
	}
	s.add("cpu", ct.bin.Name, cpu.Seconds())
	top, err := statusField(r.PID(), "VmHWM:")
	if err != nil {
		return err
	}
	s.add("peak", ct.bin.Name, float64(top)/mib)
	v, err := r.do("DBSIZE")
	if err == nil && v.Str != keys {
		err = fmt.Errorf("%s keys of %s were loaded", v.Str, keys)
	}
	return err
}
