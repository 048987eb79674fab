//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"clusternode/bench/load"
)

// archiveLoss kills a primary and its replica under load, deletes their disks, and restores the latest point with the
// options in source. One client keeps writing the time, so the restored value shows how much was lost.
func (c *config) archiveLoss(ct contender, source ...string) error {
	shard := &archiveSide{name: ct.bin.Name}
	defer func() { killAll(shard.nodes) }()
	if err := shard.start(ct, 1); err != nil {
		return err
	}
	conn, err := shard.nodes[0].Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	ended := make(chan error, 1)
	go func() {
		_, err := load.Run(load.Plan{Addr: shard.nodes[0].Addr, Conns: c.conns, Pipeline: 1, Rate: pacedRate, For: longest, Fill: jsonSets(c.keys, false)})
		ended <- err
	}()
	// The rounds spread the kill over the interval between two uploads.
	length := 3*time.Second + time.Duration(c.round)*time.Second/time.Duration(c.rounds)
	for began := time.Now(); time.Since(began) < length; time.Sleep(time.Millisecond) {
		if v, err := conn.Do("SET", "clock", strconv.FormatInt(time.Now().UnixMicro(), 10)); err != nil || v.IsError() {
			return fmt.Errorf("SET: %v %s", err, v.Str)
		}
	}
	if len(ended) > 0 {
		return fmt.Errorf("the load ended before the kill: %w", <-ended)
	}
	killed := time.Now()
	for _, n := range shard.nodes {
		if err := n.Signal(syscall.SIGKILL); err != nil {
			return err
		}
	}
	killAll(shard.nodes) // deletes their directories
	shard.nodes = nil
	<-ended

	target, err := c.contenders[0].start("--cluster-enabled", "yes")
	if err != nil {
		return err
	}
	defer target.Kill()
	if out, err := exec.Command(ct.bin.Path, append([]string{"cluster", "restore", target.Addr, "--yes"}, source...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("restore: %w: %s", err, out)
	}
	clock, err := target.do("GET", "clock")
	if err != nil {
		return err
	}
	written, err := strconv.ParseInt(clock.Str, 10, 64)
	if err != nil {
		return fmt.Errorf("the restore has none of the writes of %v", length)
	}
	c.report.add(Row{Section: "archive: loss of all nodes and disks", Case: fmt.Sprintf("writes lost at %d/s", pacedRate), Unit: "s", Less: true, Single: true,
		Values: map[string]float64{ct.bin.Name: killed.Sub(time.UnixMicro(written)).Seconds()}})
	return nil
}
