//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// chunk is how long the load beside a snapshot runs before somebody looks whether the snapshot has ended.
const chunk = 100 * time.Millisecond

// snapshot measures BGSAVE under a load that overwrites every key in turn: how long it takes, what it costs in memory and
// what the SETs keep of their rate.
func (c *config) snapshot() error {
	s, err := c.eachFilled(c.snapshotOf)
	if err != nil {
		return err
	}
	section := fmt.Sprintf("snapshot: BGSAVE of %s of 16+64 B", count(c.copiedKeys()))
	for _, f := range []struct {
		figure, unit string
		less         bool
	}{
		{"time, no load", "s", true}, {"time, under SETs", "s", true}, {"file", "MiB", true},
		{"peak resident / before, no load", "ratio", true}, {"peak resident / before, under SETs", "ratio", true},
		{"SETs/s before", "1/s", false}, {"SETs/s during", "1/s", false}, {"rate kept", "ratio", false},
		{"p99 before", "us", true}, {"p99 during", "us", true}, {"max during", "us", true},
	} {
		c.report.add(Row{Section: section, Case: f.figure, Unit: f.unit, Values: s[f.figure], Less: f.less})
	}
	return nil
}

func (c *config) snapshotOf(s samples, ct contender, r *running) error {
	name := ct.bin.Name
	took, rise, err := r.background(bgsave, func() error { return r.awaitInfo("persistence", bgsave.idle) })
	if err != nil {
		return err
	}
	s.add("time, no load", name, took.Seconds())
	s.add("peak resident / before, no load", name, rise)
	if st, err := os.Stat(filepath.Join(r.Dir, "dump.rdb")); err == nil {
		s.add("file", name, float64(st.Size())/mib)
	}

	plan := load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 16, Fill: load.NewCommand(c.copiedKeys(), true, "SET", "KEY", storedValue), For: c.each / 2}
	before, err := load.Run(plan)
	if err != nil {
		return err
	}
	var during load.Result
	took, rise, err = r.background(bgsave, func() error {
		during, err = r.loadUntil(plan, bgsave.idle)
		return err
	})
	if err != nil {
		return err
	}
	s.add("time, under SETs", name, took.Seconds())
	s.add("peak resident / before, under SETs", name, rise)
	rate := func(res load.Result) float64 { return float64(res.Requests) / res.Elapsed.Seconds() }
	s.add("SETs/s before", name, rate(before))
	s.add("SETs/s during", name, rate(during))
	s.add("rate kept", name, rate(during)/rate(before))
	s.add("p99 before", name, micros(before.Latency.Quantile(0.99)))
	s.add("p99 during", name, micros(during.Latency.Quantile(0.99)))
	s.add("max during", name, micros(during.Latency.Max()))
	return nil
}

// task is something that a server does beside serving, with what INFO persistence says of it.
type task struct{ command, idle, ok, cow string }

var (
	bgsave       = task{"BGSAVE", "rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok", "rdb_last_cow_size:"}
	bgrewriteaof = task{"BGREWRITEAOF", "aof_rewrite_in_progress:0", "aof_last_bgrewrite_status:ok", "aof_last_cow_size:"}
)

// background has a task done while beside runs, and says how long it took and by which factor resident memory rose above what
// it was. A forked child counts with the pages that it does not share.
func (r *running) background(job task, beside func() error) (took time.Duration, rise float64, err error) {
	rested, err := resident(r.PID())
	if err != nil {
		return 0, 0, err
	}
	high := watchPeak(r.PID())
	begun := time.Now()
	_, err = r.do(job.command)
	if err == nil {
		err = beside()
	}
	took = time.Since(begun)
	top := high.end()
	if err != nil {
		return 0, 0, err
	}
	v, err := r.do("INFO", "persistence")
	if err == nil && !strings.Contains(v.Str, job.ok) {
		err = fmt.Errorf("%s failed", job.command)
	}
	if err != nil {
		return 0, 0, err
	}
	top += infoInt(v.Str, job.cow)
	return took, float64(max(top, rested)) / float64(rested), nil
}

// loadUntil repeats the plan in chunks until INFO persistence has the line.
func (r *running) loadUntil(plan load.Plan, line string) (load.Result, error) {
	var sum load.Result
	plan.For = chunk
	for deadline := time.Now().Add(longest); time.Now().Before(deadline); {
		res, err := load.Run(plan)
		if err != nil {
			return sum, err
		}
		sum.Requests += res.Requests
		sum.Elapsed += res.Elapsed
		sum.Latency.Merge(&res.Latency)
		v, err := r.do("INFO", "persistence")
		if err != nil {
			return sum, err
		}
		if strings.Contains(v.Str, line) {
			return sum, nil
		}
	}
	return sum, fmt.Errorf("no %s within %s", line, longest)
}

// load measures the start with a dump.rdb of the first contender. Redis 8 and Valkey 9 do not read each other's files.
func (c *config) load() error {
	writer := c.contenders[0]
	var args []string
	if writer.clusternode {
		args = []string{"--rdb-version", "10"} // so that redis-server 7.0 reads it
	}
	data, err := c.writtenBy(writer, args...)
	if err != nil {
		return fmt.Errorf("%s: %w", writer.bin.Name, err)
	}
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		if err := c.loadOf(s, ct, data); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	section := fmt.Sprintf("load: dump.rdb of %s of 16+64 B", count(c.keys))
	c.report.add(Row{Section: section, Case: "start until it serves", Unit: "s", Values: s["time"], Less: true})
	c.report.add(Row{Section: section, Case: "peak resident", Unit: "MiB", Values: s["peak"], Less: true})
	return nil
}

// writtenBy is the file that a contender writes.
func (c *config) writtenBy(ct contender, args ...string) ([]byte, error) {
	r, err := ct.startNow(args...)
	if err != nil {
		return nil, err
	}
	defer r.Kill()
	if err := r.fillWith(c.keys, storedValue); err != nil {
		return nil, err
	}
	if _, err := r.do("SAVE"); err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(r.Dir, "dump.rdb"))
}

func (c *config) loadOf(s samples, ct contender, data []byte) error {
	dir, err := os.MkdirTemp("", "bench-load-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), data, 0o644); err != nil {
		return err
	}
	begun := time.Now()
	srv, err := ct.launch(testserver.Options{Dir: dir, Args: append(append([]string{}, directives...), ct.args...), Ready: longest})
	if err != nil {
		return err
	}
	r := &running{Server: srv}
	defer r.Kill()
	if err := r.awaitInfo("persistence", "loading:0"); err != nil {
		return err
	}
	s.add("time", ct.bin.Name, time.Since(begun).Seconds())
	top, err := statusField(r.PID(), "VmHWM:")
	if err != nil {
		return err
	}
	s.add("peak", ct.bin.Name, float64(top)/mib)
	v, err := r.do("DBSIZE")
	if err == nil && v.Str != fmt.Sprint(c.keys) {
		err = fmt.Errorf("%s keys of %d were loaded", v.Str, c.keys)
	}
	return err
}
