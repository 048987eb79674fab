//go:build linux

package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// syncRate is the paced load beside a full synchronization, requests per second: low enough that two processors carry it, the
// primary, the replica and the load.
const syncRate = 5000

// storedValue is 64 bytes that do not compress, as files and synchronizations meet them.
const storedValue = "qX7vKp2RzL9mTb4WcY8nHs3JfG6dUa1EoIw5ViNrBt0MkQeSxZhOgPyCjDlFuA+/"

// longest bounds what should take seconds.
const longest = 10 * time.Minute

// sync measures a full synchronization between two servers of one kind: how long it takes, and what the primary's clients
// feel of it.
func (c *config) sync() error {
	s, err := c.eachFilled(c.syncOf, "--repl-diskless-sync-delay", "0")
	if err != nil {
		return err
	}
	section := fmt.Sprintf("sync: %s of 16+64 B to a replica of the same kind", count(c.copiedKeys()))
	c.report.add(Row{Section: section, Case: "from REPLICAOF until the link is up, " + count(c.copiedKeys()), Unit: "s", Values: s["time"], Less: true})
	c.report.add(Row{Section: section, Case: "the same beside SETs", Unit: "s", Values: s["time beside"], Less: true})
	for _, figure := range []string{"p99 before", "p99 during", "p99 during / before", "max during"} {
		unit := "us"
		if strings.Contains(figure, "/") {
			unit = "ratio"
		}
		c.report.add(Row{Section: section, Case: fmt.Sprintf("SET at %d/s: %s", syncRate, figure), Unit: unit, Values: s[figure], Less: true})
	}
	if err := c.stalled(diskless); err != nil {
		return err
	}
	return c.stalled(diskBased)
}

func (c *config) syncOf(s samples, ct contender, primary *running) error {
	name := ct.bin.Name
	plan := load.Plan{Addr: primary.Addr, Conns: c.conns, Pipeline: 1, Rate: syncRate, Fill: load.NewCommand(c.copiedKeys(), false, "SET", "KEY", storedValue), For: c.each}
	before, err := load.Run(plan)
	if err != nil {
		return err
	}
	alone, _, err := c.syncOnce(ct, primary, nil)
	if err != nil {
		return err
	}
	s.add("time", name, alone.Seconds())
	// So long that the whole load lies within the synchronization, which takes no less time beside it.
	plan.For = max(alone, 100*time.Millisecond)
	took, during, err := c.syncOnce(ct, primary, &plan)
	if err != nil {
		return err
	}
	s.add("time beside", name, took.Seconds())
	s.add("p99 before", name, micros(before.Latency.Quantile(0.99)))
	s.add("p99 during", name, micros(during.Latency.Quantile(0.99)))
	s.add("p99 during / before", name, micros(during.Latency.Quantile(0.99))/micros(before.Latency.Quantile(0.99)))
	s.add("max during", name, micros(during.Latency.Max()))
	return nil
}

// syncOnce gives the primary a fresh replica and takes it away again, with a load on the primary from the start.
func (c *config) syncOnce(ct contender, primary *running, plan *load.Plan) (took time.Duration, during load.Result, err error) {
	replica, err := ct.startNow()
	if err != nil {
		return 0, during, err
	}
	defer replica.Kill()
	loaded := make(chan error, 1)
	begun := time.Now()
	if err := replica.follows(primary); err != nil {
		return 0, during, err
	}
	go func() {
		var err error
		if plan != nil {
			during, err = load.Run(*plan)
		}
		loaded <- err
	}()
	err = replica.awaitInfo("replication", "master_link_status:up")
	took = time.Since(begun)
	if err = errors.Join(err, <-loaded); err != nil {
		return 0, during, err
	}
	v, err := replica.do("DBSIZE")
	if err == nil && v.Str != fmt.Sprint(c.copiedKeys()) {
		err = fmt.Errorf("the replica has %s keys of %d", v.Str, c.copiedKeys())
	}
	return took, during, err
}

// follows makes the server a replica of the other.
func (r *running) follows(primary *running) error {
	_, err := r.do("REPLICAOF", "127.0.0.1", fmt.Sprint(primary.Port))
	return err
}

// awaitInfo waits until a section of INFO has the line.
func (r *running) awaitInfo(section, line string) error {
	c, err := testserver.Dial(r.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	c.Timeout = longest
	for range poll.Every(2*time.Millisecond, longest) {
		v, err := c.Do("INFO", section)
		if err != nil {
			return err
		}
		if strings.Contains(v.Str, line+"\r\n") {
			return nil
		}
	}
	return fmt.Errorf("%s: no %s within %s", r.Binary.Name, line, longest)
}

// replica measures what a replica costs the primary's SETs. The replica shares the machine's processors, so that the rate
// falls by its work too; the primary's own CPU per request does not.
func (c *config) replica() error {
	for _, pipeline := range []int{16, 1} {
		s := samples{}
		for _, ct := range balanced(c.contenders, c.round) {
			if err := c.replicaOf(s, ct, pipeline); err != nil {
				return fmt.Errorf("%s: %w", ct.bin.Name, err)
			}
		}
		section := fmt.Sprintf("replica: SET, pipeline %d, 64 B, %s", pipeline, count(c.keys))
		for _, f := range []struct {
			figure, unit string
			less         bool
		}{{"requests/s alone", "1/s", false}, {"requests/s with a replica", "1/s", false}, {"rate kept", "ratio", false},
			{"server CPU alone", "us", true}, {"server CPU with a replica", "us", true}, {"CPU alone / with", "ratio", false}} {
			c.report.add(Row{Section: section, Case: f.figure, Unit: f.unit, Values: s[f.figure], Less: f.less})
		}
	}
	return nil
}

// replicaOf compares each round with what was before and after it, as the speed of the machine changes. A primary alone
// keeps no backlog: it would collect the changes for that, too.
func (c *config) replicaOf(s samples, ct contender, pipeline int) error {
	primary, err := ct.start("--repl-diskless-sync-delay", "0", "--repl-backlog-ttl", "1")
	if err != nil {
		return err
	}
	defer primary.Kill()
	if err := primary.fillWith(c.keys, storedValue); err != nil {
		return err
	}
	plan := load.Plan{Addr: primary.Addr, Conns: c.conns, Pipeline: pipeline, Fill: load.NewCommand(c.keys, false, "SET", "KEY", storedValue), For: c.each}
	before := samples{}
	if err := measure(before, primary, plan); err != nil {
		return err
	}
	with, after := samples{}, samples{}
	if err := c.measureWithReplica(with, ct, primary, plan); err != nil {
		return err
	}
	if err := primary.awaitInfo("replication", "repl_backlog_active:0"); err != nil {
		return err
	}
	if err := measure(after, primary, plan); err != nil {
		return err
	}
	name := ct.bin.Name
	mean := func(figure string) float64 { return (before[figure][name] + after[figure][name]) / 2 }
	for _, figure := range []string{"requests/s", "server CPU"} {
		s.add(figure+" alone", name, mean(figure))
		s.add(figure+" with a replica", name, with[figure][name])
	}
	s.add("rate kept", name, with["requests/s"][name]/mean("requests/s"))
	s.add("CPU alone / with", name, mean("server CPU")/with["server CPU"][name])
	return nil
}

// measureWithReplica measures while a new replica follows.
func (c *config) measureWithReplica(s samples, ct contender, primary *running, plan load.Plan) error {
	replica, err := ct.start()
	if err != nil {
		return err
	}
	defer replica.Kill()
	if err := replica.follows(primary); err != nil {
		return err
	}
	if err := replica.awaitInfo("replication", "master_link_status:up"); err != nil {
		return err
	}
	return measure(s, primary, plan)
}

// stallLimit is the output buffer that a replica may have, which does not read.
const stallLimit = "64mb"

// syncMode is how a primary sends its snapshot. It is diskless if the replica announces that it can read that format.
type syncMode string

const (
	diskless  syncMode = "diskless"
	diskBased syncMode = "disk-based"
)

// stalled measures what a replica costs that asks for everything and then reads nothing for a long time.
func (c *config) stalled(mode syncMode) error {
	s, err := c.eachFilled(func(s samples, _ contender, r *running) error { return c.stalledOf(s, r, mode) },
		"--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica "+stallLimit+" 0 0")
	if err != nil {
		return err
	}
	section := fmt.Sprintf("sync: a %s replica that reads nothing for %s, limit %s, %s", mode, c.stall, stallLimit, count(c.copiedKeys()))
	for _, figure := range []string{"p99 before", "p99 during", "max during"} {
		c.report.add(Row{Section: section, Case: fmt.Sprintf("SET at %d/s: %s", syncRate, figure), Unit: "us", Values: s[figure], Less: true})
	}
	c.report.add(Row{Section: section, Case: "rise of resident memory", Unit: "MiB", Values: s["rise"], Less: true})
	return nil
}

func (c *config) stalledOf(s samples, r *running, mode syncMode) error {
	name := r.Binary.Name
	plan := load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 1, Rate: syncRate, Fill: load.NewCommand(c.copiedKeys(), false, "SET", "KEY", storedValue), For: c.each / 2}
	before, err := load.Run(plan)
	if err != nil {
		return err
	}
	rested, err := resident(r.PID())
	if err != nil {
		return err
	}
	sink, err := testserver.Dial(r.Addr)
	if err != nil {
		return err
	}
	defer sink.Close()
	if mode == diskless {
		v, err := sink.Do("REPLCONF", "capa", "eof", "capa", "psync2")
		if err != nil {
			return err
		}
		if v.IsError() {
			return fmt.Errorf("REPLCONF: %s", v.Str)
		}
	}
	high := watchPeak(r.PID())
	err = sink.Send("PSYNC", "?", "-1")
	plan.For = c.stall
	var during load.Result
	if err == nil {
		during, err = load.Run(plan)
	}
	top := high.end()
	if err != nil {
		return err
	}
	s.add("p99 before", name, micros(before.Latency.Quantile(0.99)))
	s.add("p99 during", name, micros(during.Latency.Quantile(0.99)))
	s.add("max during", name, micros(during.Latency.Max()))
	s.add("rise", name, float64(top-rested)/mib)
	// A forked child must not run into the next server's turn.
	sink.Close()
	return r.awaitInfo("persistence", bgsave.idle)
}
