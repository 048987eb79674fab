//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"clusternode/internal/testing/testserver"
)

// typicalJob converts the length of a measurement into a number of jobs.
const typicalJob = 200 * time.Microsecond

// bullmq measures how fast one Node.js process adds and completes empty BullMQ jobs. That process can be the bottleneck, so the
// server's CPU time per job is reported too.
func (c *config) bullmq() error {
	if _, err := exec.LookPath("npm"); err != nil {
		fmt.Fprintln(c.report.out, "\nbullmq: skipped, because it needs Node.js and npm")
		return nil
	}
	dir, err := os.MkdirTemp("", "bench-bullmq-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := installBullMQ(dir); err != nil {
		return err
	}
	rs, err := startAll(c.contenders)
	if err != nil {
		return err
	}
	defer killAll(rs)
	s := samples{}
	for _, r := range balanced(rs, c.round) {
		if err := measureBullMQ(s, r, dir, int(c.each/typicalJob)+1); err != nil {
			return fmt.Errorf("%s: %w", r.Binary.Name, err)
		}
	}
	c.report.add(Row{Section: "bullmq", Case: "jobs added and completed", Unit: "1/s", Values: s["total"]})
	c.report.add(Row{Section: "bullmq", Case: "jobs added", Unit: "1/s", Values: s["added"]})
	c.report.add(Row{Section: "bullmq", Case: "jobs completed", Unit: "1/s", Values: s["completed"]})
	c.report.add(Row{Section: "bullmq", Case: "server CPU", Unit: "us/job", Values: s["server CPU"], Less: true})
	return nil
}

// installBullMQ copies throughput.js into dir and installs the BullMQ version that the client tests pin.
func installBullMQ(dir string) error {
	root, err := testserver.ModuleRoot()
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(root, "internal/testing/clients/testdata/apps/bullmq"))); err != nil {
		return err
	}
	if out, err := exec.Command("npm", "ci", "--no-audit", "--ignore-scripts", "--prefer-offline", "--prefix", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("npm ci: %w\n%s", err, out)
	}
	return nil
}

func measureBullMQ(s samples, r *running, dir string, jobs int) error {
	if _, err := r.do("FLUSHALL", "SYNC"); err != nil {
		return err
	}
	before, err := processCPU(r.PID())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	warmup := jobs/4 + 1
	cmd := exec.CommandContext(ctx, "node", filepath.Join(dir, "throughput.js"), r.Addr, strconv.Itoa(warmup), strconv.Itoa(jobs))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("throughput.js: %w", err)
	}
	after, err := processCPU(r.PID())
	if err != nil {
		return err
	}
	var adding, completing float64
	if _, err := fmt.Sscan(string(out), &adding, &completing); err != nil {
		return fmt.Errorf("throughput.js printed %q: %w", out, err)
	}
	name := r.Binary.Name
	s.add("total", name, float64(jobs)/(adding+completing))
	s.add("added", name, float64(jobs)/adding)
	s.add("completed", name, float64(jobs)/completing)
	s.add("server CPU", name, micros(after-before)/float64(warmup+jobs))
	return nil
}
