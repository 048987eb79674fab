//go:build linux

package main

import (
	"errors"
	"fmt"
	"time"

	"clusternode/internal/testing/poll"
)

const (
	// idleAge is a little more than the time after which clusternode compresses an unused value.
	idleAge = 12 * time.Second
	// quietTime is how long a server must neither compress keys nor shrink before its background work counts as done.
	quietTime = 6 * time.Second
	// backgroundLimit bounds the wait for that.
	backgroundLimit = 3 * time.Minute

	// listpackValueBytes is a value of hash-max-listpack-value that keeps almost every record a listpack.
	listpackValueBytes = "16384"
)

// A memoryCase is a data set whose resident memory is measured.
type memoryCase struct {
	name       string
	commands   [][]string
	directives []string // for all servers
	goal       compressionGoal
}

func (c *compressionRun) recordCases() ([]memoryCase, error) {
	return []memoryCase{{name: "JSON records", commands: asStrings(c.records), goal: atMost(0.4)}}, nil
}

// hashCases has a second case because real records often have a field of over 64 bytes. By default, that turns a hash
// into a hash table, which is not compressed.
func (c *compressionRun) hashCases() ([]memoryCase, error) {
	commands, err := asHashes(c.records)
	return []memoryCase{
		{name: "hashes", commands: commands, goal: atMost(0.5)},
		{"hashes as listpacks", commands, []string{"--hash-max-listpack-value", listpackValueBytes}, atMost(0.5)},
	}, err
}

func (c *compressionRun) pageCases() ([]memoryCase, error) {
	return []memoryCase{{name: "HTML pages", commands: asStrings(c.pages), goal: atMost(0.4)}}, nil
}

func (c *compressionRun) randomCases() ([]memoryCase, error) {
	return []memoryCase{{name: "random bytes", commands: asStrings(randomValues(c.dataBytes))}}, nil
}

// memoryOf measures the cases of the rows at the same time, because they mostly wait.
func (c *compressionRun) memoryOf(rows []compressionRow) error {
	var cases []memoryCase
	for _, row := range rows {
		more, err := row.data(c)
		if err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
		cases = append(cases, more...)
	}
	results := make([]samples, len(cases))
	err := inParallel(len(cases), func(i int) (err error) {
		cs := append([]contender{c.on, c.off}, c.peers...)
		results[i], err = c.measureMemory(cases[i], cs, (*running).awaitBackground)
		if err != nil {
			return fmt.Errorf("%s: %w", cases[i].name, err)
		}
		return nil
	})
	for i, s := range results {
		if s == nil {
			continue
		}
		name := cases[i].name
		withPeers, withOff := c.splitOff(s["resident"])
		c.add(Row{Section: "resident memory against the peers", Case: name, Unit: "MB", Values: withPeers, Less: true},
			cases[i].goal)
		c.report.add(Row{Section: "resident memory against off", Case: name, Unit: "MB", Values: withOff, Less: true})
		_, withOff = c.splitOff(s["CPU"])
		c.report.add(Row{Section: "CPU to store and compress", Case: name, Unit: "s", Values: withOff, Less: true})
		c.report.add(Row{Section: "compressed keys", Case: name, Unit: "%", Values: s["keys"], Single: true})
		c.report.add(Row{Section: "compressed size of those", Case: name, Unit: "%", Values: s["size"], Single: true})
	}
	return err
}

// splitOff makes two rows' values from those of all servers, because the server without compression is not a peer.
func (c *compressionRun) splitOff(values map[string]float64) (withPeers, withOff map[string]float64) {
	withPeers = map[string]float64{}
	withOff = map[string]float64{c.on.bin.Name: values[c.on.bin.Name]}
	for name, v := range values {
		if name == c.off.bin.Name {
			withOff[name] = v
		} else {
			withPeers[name] = v
		}
	}
	return withPeers, withOff
}

// offMemory compares the memory of the records without compression with that in the older binary.
func (c *compressionRun) offMemory() error {
	mc := memoryCase{name: "JSON records", commands: asStrings(c.records)}
	s, err := c.measureMemory(mc, c.offAndOld(), func(*running) error {
		time.Sleep(idleAge)
		return nil
	})
	if err != nil {
		return err
	}
	row := Row{Section: "resident memory with the directive off", Case: mc.name, Unit: "MB", Less: true}
	row.Values = s["resident"]
	c.add(row, atMost(1.01)) // two processes of one binary differ a little too
	return nil
}

// offAndOld returns our server without the directive, under the name that a report takes as ours, and the older one.
func (c *compressionRun) offAndOld() []contender {
	off := c.off
	off.bin.Name = c.on.bin.Name
	return []contender{off, c.old}
}

// measureMemory stores a data set in each contender, calls wait for the first, and then measures them all.
func (c *compressionRun) measureMemory(mc memoryCase, cs []contender, wait func(*running) error) (samples, error) {
	rs, err := c.startFilled(cs, func(r *running) error { return r.storeAll(mc.commands) }, mc.directives...)
	if err != nil {
		return nil, err
	}
	defer killAll(rs)
	if err := wait(rs[0]); err != nil {
		return nil, err
	}
	s := samples{}
	for _, r := range rs {
		size, errSize := resident(r.PID())
		cpu, errCPU := processCPU(r.PID())
		if err := errors.Join(errSize, errCPU); err != nil {
			return nil, err
		}
		s.add("resident", r.Binary.Name, float64(size-r.empty)/1e6)
		s.add("CPU", r.Binary.Name, cpu.Seconds())
	}
	state, err := rs[0].compressionState()
	if err != nil {
		return nil, err
	}
	s.add("keys", rs[0].Binary.Name, 100*float64(state.keys)/float64(max(len(mc.commands), 1)))
	if state.plainBytes > 0 {
		s.add("size", rs[0].Binary.Name, 100*float64(state.bytes)/float64(state.plainBytes))
	}
	return s, inParallel(len(rs), func(i int) error { return rs[i].checkStored(mc.commands) })
}

// compressionState is what INFO says about compression.
type compressionState struct {
	keys, bytes, plainBytes, passes int64
}

func (r *running) compressionState() (compressionState, error) {
	v, err := r.do("INFO", "memory", "stats")
	return compressionState{
		keys:       infoInt(v.Str, "compressed_keys:"),
		bytes:      infoInt(v.Str, "compressed_bytes:"),
		plainBytes: infoInt(v.Str, "compressed_plain_bytes:"),
		passes:     infoInt(v.Str, "compression_passes:"),
	}, err
}

// awaitBackground waits until the values that were just stored are idle, a background pass has ended, and the server
// has stopped compressing keys and returning memory.
func (r *running) awaitBackground() error {
	first, err := r.compressionState()
	if err != nil {
		return err
	}
	time.Sleep(idleAge)
	var last compressionState
	var lastSize int64
	changed := time.Now()
	for range poll.Every(500*time.Millisecond, backgroundLimit) {
		state, errState := r.compressionState()
		size, errSize := resident(r.PID())
		if err := errors.Join(errState, errSize); err != nil {
			return err
		}
		shrunk := size < lastSize-lastSize/200
		if state.keys != last.keys || state.bytes != last.bytes || shrunk {
			changed = time.Now()
			last = state
			lastSize = size
		}
		lastSize = max(lastSize, size)
		if state.passes > first.passes && time.Since(changed) >= quietTime {
			return nil
		}
	}
	return fmt.Errorf("the background compression did not finish within %s", backgroundLimit)
}
