//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/bench/load"
)

const (
	occasionalSection = "occasional: server CPU"
	restoredElements  = 1000
	watchedKeys       = 10_000
)

// compactLimits keep collections of restoredElements in their compact encodings.
var compactLimits = []string{"--hash-max-listpack-entries", "1024", "--set-max-listpack-entries", "1024",
	"--zset-max-listpack-entries", "1024", "--set-max-intset-entries", "1024"}

// occasionalCase is a costly request that applications send rarely.
type occasionalCase struct {
	name string
	unit int // requests that are measured as one
	plan func(ours *running) (load.Plan, error)
}

// occasional measures the server's CPU time for RESTORE, for WATCH of many keys, and for INFO with several threads.
func (c *config) occasional() error {
	set, hash := restoreOf("set", "SADD k member:$E"), restoreOf("hash", "HSET k field:$E $V")
	zset, ints := restoreOf("sorted set", "ZADD k $E.5 member:$E"), restoreOf("set of integers", "SADD k 1$E")
	info := occasionalCase{"INFO, 4 I/O threads", 1, func(*running) (load.Plan, error) {
		return load.Plan{Conns: c.conns, Pipeline: 1, Fill: load.NewPattern("INFO")}, nil
	}}
	compact := []occasionalCase{set, ints, hash, zset}
	for i := range compact {
		compact[i].name += ", compact"
	}
	if err := c.occasionalWith(nil, restoreOf("list", "RPUSH k element:$E"), set, hash, zset,
		restoreOf("stream", "XADD k * field $V number $E"), watchOf(watchedKeys), watchOf(100)); err != nil {
		return err
	}
	if err := c.occasionalWith(compactLimits, compact...); err != nil {
		return err
	}
	cpus := c.cpus
	if cpus.all != nil && len(cpus.server) < 4 && c.only.MatchString(info.name) {
		cpus = placement{}
		if c.round == 0 {
			fmt.Printf("%s: %s\n", info.name, cpus)
		}
	}
	return c.placed(cpus, func() error { return c.occasionalWith([]string{"--io-threads", "4"}, info) })
}

// restoreOf replaces keys with a value that the line builds, in which $E is the number of an element and $V a value of
// 20 bytes. All servers get the same payload.
func restoreOf(kind, line string) occasionalCase {
	return occasionalCase{"RESTORE of 1,000 elements, " + kind, 1, func(ours *running) (load.Plan, error) {
		variables := strings.NewReplacer("$E", fmt.Sprintf("{%d+}", restoredElements), "$V", strings.Repeat("v", 20))
		add := strings.Fields(variables.Replace(line))
		if _, err := ours.do("DEL", "k"); err != nil {
			return load.Plan{}, err
		}
		if _, err := load.Run(load.Plan{Addr: ours.Addr, Conns: 1, Pipeline: 50, Count: restoredElements, Fill: load.NewPattern(add...)}); err != nil {
			return load.Plan{}, err
		}
		payload, err := ours.do("DUMP", "k")
		return load.Plan{Conns: 4, Pipeline: 4, Fill: load.NewCommand(20, false, "RESTORE", "KEY", "0", payload.Str, "REPLACE")}, err
	}}
}

// watchOf watches watchedKeys keys, some in each command, and then runs a transaction that writes one of them.
func watchOf(perCommand int) occasionalCase {
	var requests []load.Filler
	for from := 0; from < watchedKeys; from += perCommand {
		args := []string{"WATCH"}
		for i := range perCommand {
			args = append(args, "watched:"+strconv.Itoa(from+i))
		}
		requests = append(requests, load.NewPattern(args...))
	}
	requests = append(requests, load.NewPattern("MULTI"), load.NewPattern("SET", "watched:0", "v"), load.NewPattern("EXEC"))
	name := "WATCH of 10,000 keys and EXEC"
	if perCommand < watchedKeys {
		name += fmt.Sprintf(", %d keys per command", perCommand)
	}
	return occasionalCase{name, len(requests), func(*running) (load.Plan, error) {
		return load.Plan{Conns: 1, Pipeline: len(requests), Fill: load.Sequence(requests...)}, nil
	}}
}

func (c *config) occasionalWith(args []string, cases ...occasionalCase) error {
	cases = slices.DeleteFunc(cases, func(oc occasionalCase) bool { return !c.only.MatchString(oc.name) })
	if len(cases) == 0 {
		return nil
	}
	rs, err := startAll(c.contenders, args...)
	if err != nil {
		return err
	}
	defer killAll(rs)
	for _, oc := range cases {
		if err := c.occasionalCase(rs, oc); err != nil {
			return fmt.Errorf("%s: %w", oc.name, err)
		}
	}
	return nil
}

func (c *config) occasionalCase(rs []*running, oc occasionalCase) error {
	plan, err := oc.plan(rs[0])
	if err != nil {
		return err
	}
	s, err := c.alternate(sidesOf(rs, plan), c.each/4, 0)
	if err != nil {
		return err
	}
	values := s["server CPU"]
	for name := range values {
		values[name] *= float64(oc.unit)
	}
	c.report.add(Row{Section: occasionalSection, Case: oc.name, Unit: "us", Values: values, Less: true})
	return nil
}
