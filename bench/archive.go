//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/s3server"
)

const (
	archiveSection = "archive: on, and its ratio to off"
	archiveOff     = "archive off"
)

// archive compares our server with and without an archive on a real S3 server, and measures what the loss of all nodes costs.
func (c *config) archive() error {
	s3server.SetCredentials()
	s3, stop, err := s3server.Launch()
	if err != nil {
		return err
	}
	defer stop()
	if err := runWhenIdle(s3.PID); err != nil {
		return err
	}
	archiving := func(name string) contender {
		ct := c.contenders[0]
		ct.args = append(slices.Clone(ct.args), "--archive-url", s3.URL(name), "--archive-endpoint", s3.Endpoint)
		return ct
	}
	for replicas, shape := range []string{"alone", "replica"} {
		for _, values := range []string{"constant", "JSON"} {
			name := values + ", " + shape
			if !c.only.MatchString(name) {
				continue
			}
			if err := c.archiveCost(name, archiving(values+"-"+shape), replicas, values == "JSON"); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	if !c.only.MatchString("loss") {
		return nil
	}
	return c.archiveLoss(archiving("loss"), "--from", s3.URL("loss"), "--s3-endpoint", s3.Endpoint)
}

// runWhenIdle keeps a process from delaying others, as if it ran on another machine. New threads inherit the policy.
func runWhenIdle(pid int) error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, t := range threads {
		id, _ := strconv.Atoi(t.Name()) // the names are numbers
		err = errors.Join(err, unix.SchedSetAttr(id, &unix.SchedAttr{Policy: unix.SCHED_IDLE}, 0))
	}
	return err
}

// jsonSets writes documents of about 130 bytes, which have constant field names and random values.
func jsonSets(keys uint64, sequential bool) load.Filler {
	plans, next := []string{"free", "team", "business"}, uint64(0)
	var value []byte
	return load.FillFunc(func(dst []byte, rng *rand.Rand) []byte {
		if next++; !sequential {
			next = rng.Uint64()
		}
		value = fmt.Appendf(value[:0], `{"user":%d,"session":"%016x","plan":"%s","locale":"en-US","cart_items":%d,"last_seen":%d,"active":true}`,
			rng.IntN(1e7), rng.Uint64(), plans[rng.IntN(len(plans))], rng.IntN(10), 1_790_000_000+rng.IntN(86400))
		dst = load.AppendKey(append(dst, "*3\r\n$3\r\nSET\r\n$16\r\n"...), next%keys)
		return fmt.Appendf(dst, "\r\n$%d\r\n%s\r\n", len(value), value)
	})
}

// archiveSide is a shard, with the primary first, and the sums of its turns.
type archiveSide struct {
	name     string
	nodes    []*running
	requests int64
	cpu      [2]time.Duration
	peak     [2]int64
	p99      float64
}

func (c *config) archiveCost(name string, ct contender, replicas int, json bool) error {
	sets := func(sequential bool) load.Filler {
		if json {
			return jsonSets(c.keys, sequential)
		}
		return load.NewCommand(c.keys, sequential, "SET", "KEY", storedValue)
	}
	on, off := &archiveSide{name: ct.bin.Name}, &archiveSide{name: archiveOff}
	defer func() { killAll(slices.Concat(on.nodes, off.nodes)) }()
	if err := errors.Join(on.start(ct, replicas), off.start(c.contenders[0], replicas)); err != nil {
		return err
	}
	sides := []*archiveSide{on, off}
	for _, sd := range sides {
		if _, err := sd.run(load.Plan{Conns: 8, Pipeline: 16, Count: roundUp(int64(c.keys), 16), Fill: sets(true)}); err != nil {
			return err
		}
	}
	// The short turns of config.alternate would let the archive work while its node has no load.
	for pass := range 2 {
		for _, sd := range balanced(sides, c.round%2^pass) {
			if err := sd.takeTurn(load.Plan{Conns: c.conns, Pipeline: 16, For: 4 * c.each, Fill: sets(false), Seed: uint64(1 + pass)}); err != nil {
				return err
			}
		}
	}
	for _, sd := range balanced(sides, c.round) {
		result, err := sd.run(load.Plan{Conns: c.conns, Pipeline: 1, Rate: pacedRate, For: 8 * c.each, Fill: sets(false), Seed: 3})
		if err != nil {
			return err
		}
		sd.p99 = micros(result.Latency.Quantile(0.99))
	}
	add := func(metric, unit string, read func(*archiveSide) float64) {
		c.report.add(Row{Section: archiveSection, Case: name + ": " + metric, Unit: unit, Less: true,
			Values: map[string]float64{on.name: read(on), off.name: read(off)}})
		c.report.add(Row{Section: "archive: on minus off", Case: name + ": " + metric, Unit: unit, Less: true, Single: true,
			Values: map[string]float64{on.name: read(on) - read(off)}})
	}
	for i, role := range []string{"primary", "replica"}[:1+replicas] {
		add(role+" CPU per SET, pipeline 16", "us", func(sd *archiveSide) float64 { return micros(sd.cpu[i]) / float64(sd.requests) })
		add(role+" peak RSS", "MiB", func(sd *archiveSide) float64 { return float64(sd.peak[i]) / (1 << 20) })
	}
	add(fmt.Sprintf("p99 of SET at %d/s", pacedRate), "us", func(sd *archiveSide) float64 { return sd.p99 })
	return nil
}

func (sd *archiveSide) start(ct contender, replicas int) (err error) {
	if replicas > 0 {
		sd.nodes, err = startShard(ct, false)
	} else {
		sd.nodes, err = startAll([]contender{ct}, "--cluster-enabled", "yes")
	}
	if err != nil || sd.name == archiveOff {
		return err
	}
	return sd.nodes[0].awaitInfo("archive", "archive_state:active")
}

// takeTurn counts the CPU time until all of its writes are uploaded, including any base snapshots that they cause.
func (sd *archiveSide) takeTurn(plan load.Plan) error {
	count := func(sign time.Duration) error {
		for i, n := range sd.nodes {
			used, err := settledCPU(n.PID())
			if err != nil {
				return err
			}
			sd.cpu[i] += sign * used
		}
		return nil
	}
	for i, n := range sd.nodes {
		watch := watchPeak(n.PID())
		defer func() { sd.peak[i] = max(sd.peak[i], watch.end()) }()
	}
	if err := count(-1); err != nil {
		return err
	}
	result, err := sd.run(plan)
	sd.requests += result.Requests
	return errors.Join(err, count(1))
}

// run returns when the replica and the archive have the writes of a load.
func (sd *archiveSide) run(plan load.Plan) (load.Result, error) {
	plan.Addr = sd.nodes[0].Addr
	result, err := load.Run(plan)
	if err != nil {
		return result, err
	}
	ended := time.Now()
	for range poll.Every(50*time.Millisecond, longest) {
		if busy, err := sd.busy(ended); err != nil || !busy {
			return result, err
		}
	}
	return result, fmt.Errorf("the replica or the archive did not catch up within %v", longest)
}

func (sd *archiveSide) busy(ended time.Time) (bool, error) {
	var offset int64
	for i, n := range sd.nodes {
		info, err := n.do("INFO", "archive", "replication")
		if err != nil {
			return false, err
		}
		if infoInt(info.Str, "archive_gaps:") > 0 {
			return false, errors.New("the archive has a gap, so it has not done all of its work")
		}
		uploading := i == 0 && sd.name != archiveOff && infoInt(info.Str, "archive_restore_point_ms:") < ended.UnixMilli()
		applied := infoInt(info.Str, "master_repl_offset:")
		if uploading || applied < offset || strings.Contains(info.Str, "archive_base_in_progress:1") {
			return true, nil
		}
		offset = applied
	}
	return false, nil
}
