//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"clusternode/bench/load"
)

const (
	// cpuKeys bounds the data set of the CPU rows, because the servers of all rounds run at the same time.
	cpuKeys = 50_000
	// hotKeys is how many of those keys the loads use. The others are idle.
	hotKeys = 1000
	// rereadTime is more than the time within which a second access makes a key plain.
	rereadTime = 3 * time.Second
)

// hotLoads are the loads on the hot keys. The pipeline makes small costs visible beside those of the system calls.
var hotLoads = []struct {
	name       string
	pipeline   int
	setPercent int
}{
	{"GET", 1, 0},
	{"90% GET, 10% SET, pipeline 16", 16, 10},
}

// hotCPU compresses the hot keys with the others, so that the warm-up has to make them plain again.
func (c *compressionRun) hotCPU() error {
	return c.compareHot("CPU for hot keys", []contender{c.on, c.off}, c.records, (*running).compressAll, atMost(1.03))
}

func (c *compressionRun) randomCPU() error {
	values := randomValues(min(c.dataBytes, cpuKeys<<10))
	pair := []contender{c.on, c.off}
	return c.compareHot("CPU for random bytes", pair, values, (*running).awaitBackground, atMost(1.03))
}

func (c *compressionRun) offCPU() error {
	nothing := func(*running) error { return nil }
	return c.compareHot("CPU with the directive off", c.offAndOld(), c.records, nothing, noLoss)
}

func (r *running) compressAll() error {
	_, err := r.do("DEBUG", "COMPRESS-VALUES")
	return err
}

// compareHot measures the CPU time per request of hotLoads on two servers.
func (c *compressionRun) compareHot(
	title string, pair []contender, values []string, prepare func(*running) error, goal compressionGoal,
) error {
	sets := asStrings(values[:min(len(values), cpuKeys)])
	hot := sets[:min(len(sets), hotKeys)]
	return c.eachRound(pair, sets, prepare, func(rs []*running) error {
		for _, l := range hotLoads {
			plan := load.Plan{Conns: c.conns, Pipeline: l.pipeline, Fill: getsAndSets(hot, l.setPercent)}
			s, err := c.alternate(sidesOf(rs, plan), c.each, 300*time.Millisecond)
			if err != nil {
				return fmt.Errorf("%s: %w", l.name, err)
			}
			c.add(Row{Section: title, Case: l.name, Unit: "us", Values: s["server CPU"], Less: true}, goal)
		}
		return nil
	})
}

// getsAndSets picks one of the SET commands for each request, and sends it or a GET of its key.
func getsAndSets(sets [][]string, setPercent int) load.Filler {
	var reads, writes [][]byte
	for _, set := range sets {
		reads = append(reads, load.AppendArgs(nil, "GET", set[1]))
		writes = append(writes, load.AppendArgs(nil, set...))
	}
	return load.FillFunc(func(dst []byte, rng *rand.Rand) []byte {
		if rng.IntN(100) < setPercent {
			return append(dst, writes[rng.IntN(len(writes))]...)
		}
		return append(dst, reads[rng.IntN(len(reads))]...)
	})
}

// eachRound calls measure with a new pair of servers for each round, after prepare for the first of the pair. All pairs
// are filled and prepared at the same time, because that may mean a long wait. Each is suspended outside its round.
func (c *compressionRun) eachRound(
	pair []contender, commands [][]string, prepare func(*running) error, measure func([]*running) error,
) error {
	cs := slices.Repeat(pair, c.rounds)
	for i := range cs {
		cs[i].cpus = c.cpus
	}
	rs, err := c.startFilled(cs, func(r *running) error {
		if err := r.storeAll(commands); err != nil || r.Binary.Name != pair[0].bin.Name {
			return err
		}
		return prepare(r)
	})
	if err != nil {
		return err
	}
	defer killAll(rs)
	if err := signalAll(rs, syscall.SIGSTOP); err != nil {
		return err
	}
	for c.round = range c.rounds {
		servers := rs[c.round*len(pair):][:len(pair)]
		if err := signalAll(servers, syscall.SIGCONT); err != nil {
			return err
		}
		if err := errors.Join(measure(servers), signalAll(servers, syscall.SIGSTOP)); err != nil {
			return err
		}
	}
	c.round = 0
	return nil
}

func signalAll(rs []*running, signal syscall.Signal) error {
	var errs error
	for _, r := range rs {
		errs = errors.Join(errs, r.Signal(signal))
	}
	return errs
}

// compressedGetCPU reads each key only once, because a second read could make it plain.
func (c *compressionRun) compressedGetCPU() error {
	values := kibibytes(strings.Join(c.records, "\n"))
	values = values[:min(len(values), cpuKeys)]
	if len(values) < hotKeys/2 {
		return fmt.Errorf("the records must have at least %d KiB", hotKeys/2)
	}
	prepare := func(r *running) error {
		defer time.Sleep(rereadTime)
		return r.compressAll()
	}
	return c.eachRound([]contender{c.on, c.off}, asStrings(values), prepare, func(rs []*running) error {
		cpu, err := c.readEachKeyOnce(rs, len(values))
		if err != nil {
			return err
		}
		state, err := rs[0].compressionState()
		if err != nil {
			return err
		}
		if state.keys*100 < int64(len(values))*95 {
			return fmt.Errorf("only %d of %d keys are compressed after the reads", state.keys, len(values))
		}
		const title = "CPU for a GET of a compressed 1 KiB value"
		extra := map[string]float64{c.on.bin.Name: cpu[c.on.bin.Name] - cpu[c.off.bin.Name]}
		c.report.add(Row{Section: title, Case: "total", Unit: "us", Values: cpu, Less: true})
		c.add(Row{Section: title, Case: "extra", Unit: "us", Values: extra, Single: true}, atMost(8))
		return nil
	})
}

// readEachKeyOnce returns the CPU time per GET in microseconds, by server. The servers take turns, and the first turn
// is a warm-up.
func (c *compressionRun) readEachKeyOnce(rs []*running, keys int) (map[string]float64, error) {
	const turns = 10
	var sides []*side
	for _, r := range rs {
		sd := r.side(load.Plan{Conns: c.conns, Pipeline: 1, Fill: load.NewCommand(uint64(keys), true, "GET", "KEY")})
		var err error
		if sd.session, err = load.Open(sd.plan); err != nil {
			return nil, err
		}
		defer sd.session.Close()
		if _, err := sd.session.Send(int64(keys / turns)); err != nil {
			return nil, err
		}
		sd.session.Reset()
		if sd.uncounted, err = settledCPU(sd.pids...); err != nil {
			return nil, err
		}
		sides = append(sides, sd)
	}
	for turn := 1; turn < turns; turn++ {
		for _, sd := range balanced(sides, c.round+turn) {
			var err error
			if sd.result, err = sd.session.Send(int64(keys / turns)); err != nil {
				return nil, err
			}
		}
	}
	cpu := map[string]float64{}
	for _, sd := range sides {
		total, err := settledCPU(sd.pids...)
		if err != nil {
			return nil, err
		}
		if sd.result.Nulls > 0 {
			return nil, fmt.Errorf("%s: %d keys were missing", sd.name, sd.result.Nulls)
		}
		cpu[sd.name] = micros(total-sd.uncounted) / float64(sd.result.Requests)
	}
	return cpu, nil
}
