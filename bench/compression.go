//go:build linux

package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"
)

// compressionName is the subcommand behind `make bench-compression`, which bench/compression.md describes.
const compressionName = "compression"

// compressionRun measures what value-compression saves and costs, on data that the user provides.
type compressionRun struct {
	*config
	on, off contender // the same binary, with and without the directive
	peers   []contender
	old     contender // a build from before the directive

	records, pages []string
	dataBytes      int // the wanted size of each data set
	cacheTime      time.Duration
	targets        []compressionTarget
}

// A compressionRow is one measurement that -rows can select.
type compressionRow struct {
	name  string
	needs []string // flags that must be given
	run   func(*compressionRun) error
	data  func(*compressionRun) ([]memoryCase, error) // in place of run for the memory rows, which run together
	mode  sectionMode
}

var compressionRows = []compressionRow{
	{name: "records", needs: []string{"records", "peers"}, data: (*compressionRun).recordCases},
	{name: "hashes", needs: []string{"records", "peers"}, data: (*compressionRun).hashCases},
	{name: "pages", needs: []string{"pages", "peers"}, data: (*compressionRun).pageCases},
	{name: "random", needs: []string{"peers"}, data: (*compressionRun).randomCases},
	{name: "cache", needs: []string{"records", "peers"}, run: (*compressionRun).fullCache, mode: oneRound},
	{name: "hot-cpu", needs: []string{"records"}, run: (*compressionRun).hotCPU, mode: ownRounds},
	{name: "random-cpu", run: (*compressionRun).randomCPU, mode: ownRounds},
	{name: "get-cpu", needs: []string{"records"}, run: (*compressionRun).compressedGetCPU, mode: ownRounds},
	{name: "off-cpu", needs: []string{"records", "against"}, run: (*compressionRun).offCPU, mode: ownRounds},
	{name: "off-memory", needs: []string{"records", "against"}, run: (*compressionRun).offMemory, mode: oneRound},
}

func runCompression(args []string, out io.Writer) error {
	flags := flag.NewFlagSet(compressionName, flag.ExitOnError)
	var (
		records   = flags.String("records", "", "a file with one JSON object per line")
		pages     = flags.String("pages", "", "a directory that is searched for .html files")
		rowList   = flags.String("rows", "", "which rows, with commas, if not all: "+compressionRowNames())
		ours      = flags.String("ours", "clusternode", "the server to measure: clusternode, or the path of a binary")
		peers     = flags.String("peers", "redis88,valkey91", "the reference servers, with commas")
		against   = flags.String("against", "", "the path of an older clusternode binary, for the off rows")
		megabytes = flags.Int("megabytes", 200, "size of each data set, in millions of bytes")
		rounds    = flags.Int("rounds", minRounds, "rounds of the CPU rows, each with its own server processes")
		each      = flags.Duration("each", 800*time.Millisecond, "length of one CPU measurement in a round")
		cacheTime = flags.Duration("cache-time", 40*time.Second, "length of the cache row's trace")
		jsonPath  = flags.String("json", "", "write the results to this file")
	)
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if *megabytes < 1 || *rounds < 1 || *each <= 0 || *cacheTime <= 0 {
		return errors.New("-megabytes, -rounds, -each and -cache-time must be positive")
	}
	given := func(name string) bool { return flags.Lookup(name).Value.String() != "" }
	rows, err := selectCompressionRows(*rowList, given, out)
	if err != nil {
		return err
	}
	c := &compressionRun{
		config:    &config{rounds: *rounds, each: *each, turn: 25 * time.Millisecond, conns: 50},
		dataBytes: *megabytes * 1e6,
		cacheTime: *cacheTime,
	}
	c.report = &Report{
		When: time.Now().UTC().Truncate(time.Second), CPUs: runtime.NumCPU(), Processor: processorName(),
		Servers: map[string]string{}, Placement: map[string]string{}, out: out,
	}
	needed := func(name, value string) string {
		if slices.ContainsFunc(rows, func(row compressionRow) bool { return slices.Contains(row.needs, name) }) {
			return value
		}
		return ""
	}
	if err := c.readData(needed("records", *records), needed("pages", *pages)); err != nil {
		return err
	}
	if err := c.findServers(*ours, needed("peers", *peers), needed("against", *against)); err != nil {
		return err
	}
	c.playRows(rows)
	return errors.Join(c.judge(), saveJSON(*jsonPath, c.report))
}

func compressionRowNames() string {
	var names []string
	for _, row := range compressionRows {
		names = append(names, row.name)
	}
	return strings.Join(names, ",")
}

// selectCompressionRows returns the rows in the list, or all that the given flags allow if the list is empty.
func selectCompressionRows(list string, given func(flag string) bool, out io.Writer) ([]compressionRow, error) {
	names := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
	for _, name := range names {
		if !slices.ContainsFunc(compressionRows, func(row compressionRow) bool { return row.name == name }) {
			return nil, fmt.Errorf("-rows: unknown row %q; the rows are %s", name, compressionRowNames())
		}
	}
	var rows []compressionRow
	for _, row := range compressionRows {
		named := slices.Contains(names, row.name)
		missing := slices.IndexFunc(row.needs, func(flag string) bool { return !given(flag) })
		switch {
		case len(names) > 0 && !named:
		case missing < 0:
			rows = append(rows, row)
		case named:
			return nil, fmt.Errorf("the row %s needs -%s", row.name, row.needs[missing])
		default:
			fmt.Fprintf(out, "skipping the row %s, which needs -%s\n", row.name, row.needs[missing])
		}
	}
	return rows, nil
}

// findServers finds the executables, and checks that each starts.
func (c *compressionRun) findServers(ours, peers, old string) (err error) {
	if c.off, err = findContender(ours); err != nil {
		return err
	}
	c.on = c.off
	c.on.args = []string{"--value-compression", "yes"}
	c.on.bin.Name = "clusternode"
	c.off.bin.Name = "off"
	for name := range strings.FieldsFuncSeq(peers, func(r rune) bool { return r == ',' }) {
		peer, err := findContender(name)
		if err != nil {
			return fmt.Errorf("-peers: %w", err)
		}
		c.peers = append(c.peers, peer)
	}
	others := c.peers
	if old != "" {
		if c.old, err = findContender(old); err != nil {
			return fmt.Errorf("-against: %w", err)
		}
		c.old.bin.Name = "old"
		others = append(slices.Clone(others), c.old)
	}
	c.report.Order = []string{c.on.bin.Name}
	for _, ct := range append([]contender{c.off}, others...) {
		r, err := ct.startNow()
		if err != nil {
			return err
		}
		c.report.Order = append(c.report.Order, ct.bin.Name)
		c.report.Servers[ct.bin.Name] = "version " + r.version()
		r.Kill()
		fmt.Fprintf(c.report.out, "%s: %s\n", ct.bin.Name, c.report.Servers[ct.bin.Name])
	}
	return nil
}

// playRows measures the rows; one that fails does not stop the others.
func (c *compressionRun) playRows(rows []compressionRow) {
	cpus, err := findPlacement(0)
	if err != nil {
		fmt.Fprintln(c.report.out, "cannot bind to CPUs:", err)
	}
	var memoryRows []compressionRow
	var steps []section
	for _, row := range rows {
		if row.data != nil {
			memoryRows = append(memoryRows, row)
		} else {
			steps = append(steps, section{row.name, func(*config) error { return row.run(c) }, row.mode})
		}
	}
	if len(memoryRows) > 0 {
		memory := section{"memory", func(*config) error { return c.memoryOf(memoryRows) }, oneRound}
		steps = slices.Insert(steps, 0, memory)
	}
	for _, step := range steps {
		if err := c.playSection(step, cpus); err != nil {
			c.report.fail(step.name, err)
		}
	}
}
