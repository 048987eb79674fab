//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/s3server"
)

// archiveRestore compares `cluster restore` from a real S3 server with `cluster sync`. The base snapshot has all keys, and
// the stream after it changes a growing share of them.
func (c *config) archiveRestore() error {
	s3server.SetCredentials()
	s3, stop, err := s3server.Launch()
	if err != nil {
		return err
	}
	defer stop()
	ct := c.contenders[0]
	source, err := ct.start("--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", "--archive-endpoint", s3.Endpoint)
	if err != nil {
		return err
	}
	defer source.Kill()
	write := func(keys uint64) load.Plan {
		return load.Plan{Addr: source.Addr, Conns: 8, Pipeline: 16, Count: roundUp(int64(keys), 16), Fill: jsonSets(c.keys, true)}
	}
	if _, err := load.Run(write(c.keys)); err != nil {
		return err
	}
	for _, percent := range []uint64{5, 50} {
		url := s3.URL(fmt.Sprint("restore-", percent))
		if _, err := source.do("CONFIG", "SET", "archive-url", url); err != nil {
			return err
		}
		if err := source.awaitInfo("archive", "archive_state:active"); err != nil {
			return err
		}
		if _, err := (&archiveSide{nodes: []*running{source}}).run(write(c.keys * percent / 100)); err != nil {
			return err
		}
		if _, err := source.do("CONFIG", "SET", "archive-url", ""); err != nil {
			return err
		}
		synced, err := c.copyWithTool("sync", "--from", source.Addr, "--cutover")
		if err != nil {
			return err
		}
		if _, err := source.do("CONFIG", "SET", "min-replicas-to-write", "0"); err != nil {
			return err
		}
		for _, options := range []string{"", " --max-memory 80mb"} {
			restored, err := c.copyWithTool("restore", append(strings.Fields(options), "--from", url, "--s3-endpoint", s3.Endpoint)...)
			if err != nil {
				return err
			}
			add := func(metric, unit string, ours, sync float64) {
				c.report.add(Row{Section: "archive: restore, and its ratio to cluster sync", Unit: unit, Less: true,
					Case:   fmt.Sprintf("%d keys, %d%% changed%s: %s", c.keys, percent, options, metric),
					Values: map[string]float64{ct.bin.Name: ours, "cluster sync": sync}})
			}
			add("time", "s", restored.elapsed.Seconds(), synced.elapsed.Seconds())
			add("tool CPU", "s", restored.cpu.Seconds(), synced.cpu.Seconds())
			add("tool peak RSS", "MiB", float64(restored.peak)/(1<<20), float64(synced.peak)/(1<<20))
		}
	}
	return nil
}

// toolCost is what one run of `clusternode cluster` took.
type toolCost struct {
	elapsed, cpu time.Duration
	peak         int64
}

// copyWithTool runs a subcommand that must copy all keys into a new node.
func (c *config) copyWithTool(subcommand string, options ...string) (cost toolCost, err error) {
	ct := c.contenders[0]
	target, err := ct.start("--cluster-enabled", "yes")
	if err != nil {
		return cost, err
	}
	defer target.Kill()
	var out bytes.Buffer
	tool := exec.Command(ct.bin.Path, append([]string{"cluster", subcommand, target.Addr, "--yes"}, options...)...)
	tool.Stdout, tool.Stderr = &out, &out
	began := time.Now()
	if err := tool.Start(); err != nil {
		return cost, err
	}
	watch := watchPeak(tool.Process.Pid)
	err = tool.Wait()
	cost.elapsed = time.Since(began)
	if cost.peak = watch.end(); err != nil {
		return cost, fmt.Errorf("cluster %s: %w: %s", subcommand, err, &out)
	}
	cost.cpu = tool.ProcessState.UserTime() + tool.ProcessState.SystemTime()
	size, err := target.do("DBSIZE")
	if err == nil && size.Str != strconv.FormatUint(c.keys, 10) {
		err = fmt.Errorf("cluster %s copied %s of %d keys", subcommand, size.Str, c.keys)
	}
	return cost, err
}
