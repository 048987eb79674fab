//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
)

// config holds the flags and the state of the run.
type config struct {
	contenders []contender
	rounds     int
	each       time.Duration // length of one measurement
	turn       time.Duration // length of one turn within a measurement
	conns      int
	keys       uint64   // keys of the random cases
	sizes      []uint64 // numbers of keys of the memory section
	paceKeys   uint64   // keys of the paced section
	idle       int      // idle connections
	flushWait  time.Duration
	rest       time.Duration  // pause after half of the keys were overwritten
	stall      time.Duration  // how long a replica reads nothing
	only       *regexp.Regexp // names of the cases to run
	sweepSeed  uint64

	report *Report
	cpus   placement  // of the current section
	round  int        // of the current section, from 0
	seed   uint64     // of the latest load
	kept   []*running // servers that last for all rounds of the current section
}

// section is one kind of measurement.
type section struct {
	name string
	run  func(*config) error // measures one round, on processes that it starts
	mode sectionMode
}

type sectionMode int

const (
	bound     sectionMode = iota // the servers and the load have separate CPUs
	unbound                      // all CPUs are shared: the section measures memory, parallel work or several nodes
	oneRound                     // unbound, and too slow for more than one round
	stepwise                     // bound, in placements that the section chooses
	ownRounds                    // bound, and one call measures all rounds
)

var sections = []section{
	{"empty", (*config).empty, unbound},
	{defaultsSection, (*config).defaults, unbound},
	{"deployed", (*config).deployed, bound},
	{"deployed-unbound", (*config).deployed, unbound},
	{"ops", (*config).ops, bound},
	{"scaling", (*config).scaling, stepwise},
	{"sweep", (*config).sweep, ownRounds},
	{"occasional", (*config).occasional, bound},
	{"slow", (*config).slow, unbound},
	{"idle", (*config).idleConns, unbound},
	{"memory", (*config).memory, oneRound},
	{"memory-limit", (*config).memoryLimit, unbound},
	{"paced", (*config).paced, bound},
	{"mixes", (*config).mixes, bound},
	{"collections", (*config).collections, bound},
	{"collection-memory", (*config).collectionMemory, unbound},
	{"waits", (*config).waits, unbound},
	{"handover", (*config).handover, bound},
	{"eviction", (*config).eviction, bound},
	{"eviction-skew", (*config).evictionSkew, oneRound},
	{"tracking", (*config).tracking, unbound}, // its load has many goroutines,
	{"publish", (*config).publish, bound},
	{"pubsub", (*config).pubsub, bound},
	{"scripts", (*config).scripts, bound},
	{"acl", (*config).acl, bound},
	{"bullmq", (*config).bullmq, bound},
	{"proxy", (*config).proxy, unbound},
	{"tenants", (*config).tenants, unbound},
	{"sync", (*config).sync, unbound},
	{"snapshot", (*config).snapshot, unbound},
	{"load", (*config).load, unbound},
	{"replica", (*config).replica, unbound},
	{"synchronous", (*config).synchronous, unbound},
	{"archive-restore", (*config).archiveRestore, unbound},
	{"archive", (*config).archive, unbound},
	{"dashboard", (*config).dashboard, oneRound},
	{"move", (*config).move, unbound},
	{"move-idle", (*config).moveIdle, unbound},
	{"rebalance", (*config).rebalance, unbound},
	{"reshard", (*config).reshard, unbound},
	{"bus", (*config).bus, unbound},
	{"aof", (*config).aof, bound},
	{"aof-rewrite", (*config).aofRewrite, unbound},
	{"aof-load", (*config).aofLoad, unbound},
	{"size-shard", (*config).sizeShard, oneRound},
	{"size-cluster", (*config).sizeCluster, oneRound},
	{"restart", (*config).restart, unbound},
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run() error {
	if len(os.Args) > 1 && os.Args[1] == floorName {
		return runFloor(os.Args[2:])
	}
	if len(os.Args) > 1 && os.Args[1] == unevenName {
		return runUneven(os.Args[2:], os.Stdout)
	}
	if len(os.Args) > 1 && os.Args[1] == compressionName {
		return runCompression(os.Args[2:], os.Stdout)
	}
	var (
		names     = flag.String("sections", summarySections, "which sections, with commas, or all: "+sectionNames())
		against   = flag.String("against", "redis88,valkey91", "servers to compare with, with commas: self, the path of a clusternode binary, redis72, redis88, valkey91, "+strings.Join(testserver.OracleNames, ", "))
		ours      = flag.String("ours", "clusternode", "the server to measure: clusternode, the path of a clusternode binary, or a reference server")
		baseline  = flag.String("baseline", "", "the path of an earlier clusternode binary, which gets its own ratio and does not count as a peer")
		quick     = flag.Bool("quick", false, "small and short: a smoke test, not a measurement")
		rounds    = flag.Int("rounds", minRounds, "rounds per case, each with new server processes; fewer than the default give no confidence interval")
		turn      = flag.Duration("turn", 25*time.Millisecond, "how long a server is loaded before the next one has its turn")
		bind      = flag.Bool("bind", true, "bind the servers and the load to separate CPUs")
		each      = flag.Duration("each", 400*time.Millisecond, "length of one measurement in a round; sections scale it, and ops uses half or a quarter")
		conns     = flag.Int("conns", 50, "connections")
		keys      = flag.Uint64("keys", 1_000_000, "keys of the random cases; sync, snapshot and move-idle use half")
		sizes     = flag.String("sizes", "500000,1000000,1900000,10000000", "numbers of keys of the memory section")
		paceKeys  = flag.Uint64("pace-keys", 10_000_000, "keys of the paced section")
		idle      = flag.Int("idle", 4000, "idle connections")
		flushWait = flag.Duration("flush-wait", 60*time.Second, "how long memory may take to come back after FLUSHALL")
		rest      = flag.Duration("rest", 15*time.Second, "how long memory may be put in order after half of the keys were overwritten")
		stall     = flag.Duration("stall", time.Second, "how long a replica reads nothing in the sync section")
		only      = flag.String("only", "", "cases of the defaults, deployed, ops, paced, mixes, scaling, sweep, occasional, collections, pubsub, scripts, archive and restart sections, a regular expression")
		sweepSeed = flag.Uint64("seed", 1, "selects the shapes of the sweep section")
		threads   = flag.String("io-threads", "", "value of io-threads for all; default: each server's own")
		draw      = flag.String("draw", "", "measure nothing, and use an earlier run's JSON for -svg, -record and -update")
		cluster   = flag.Bool("cluster", false, "all in cluster mode, each owning every slot")
		jsonPath  = flag.String("json", "", "write the results as JSON after each section; -record and -update default to a temporary file")
		svgPath   = flag.String("svg", "", "write a chart")
		record    = flag.Bool("record", false, "replace the results in bench/, docs/reference/benchmarks.md and README.md")
		update    = flag.Bool("update", false, "like -record, but keep the recorded rows that this run does not measure")
	)
	flag.Parse()
	if *draw != "" {
		r, err := readReport(*draw)
		if err != nil {
			return err
		}
		return r.write(*svgPath, *record, *update)
	}
	if *quick {
		if err := quicken(); err != nil {
			return err
		}
	}
	if *names == "all" {
		*names = sectionNames()
	}
	wanted := strings.Split(*names, ",")
	for _, name := range wanted {
		if !slices.ContainsFunc(sections, func(s section) bool { return s.name == name }) {
			return fmt.Errorf("-sections: unknown section %q; the sections are %s", name, sectionNames())
		}
	}
	if *rounds < 1 || *each <= 0 || *turn <= 0 {
		return errors.New("-rounds, -each and -turn must be positive")
	}
	c := &config{rounds: *rounds, turn: *turn, each: *each, conns: *conns, keys: *keys, paceKeys: *paceKeys, idle: *idle, flushWait: *flushWait, rest: *rest, stall: *stall}
	c.sweepSeed = *sweepSeed
	var err error
	if c.only, err = regexp.Compile(*only); err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	for text := range strings.SplitSeq(*sizes, ",") {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return fmt.Errorf("-sizes: %w", err)
		}
		c.sizes = append(c.sizes, n)
	}
	var extra []string
	if *threads != "" {
		extra = []string{"--io-threads", *threads}
	}
	if *cluster {
		extra = append(extra, "--cluster-enabled", "yes")
	}
	if err := c.find(*ours, *against, *baseline, extra); err != nil {
		return err
	}
	var cpus placement
	if *bind {
		ioThreads, _ := strconv.Atoi(*threads) // the servers reject an invalid value
		if cpus, err = findPlacement(ioThreads); err != nil {
			fmt.Println("cannot bind to CPUs:", err)
		}
	}
	if err := c.placed(cpus, c.introduce); err != nil {
		return err
	}
	if *jsonPath == "" && (*record || *update) {
		dir, err := os.MkdirTemp("", "bench-results-*")
		if err != nil {
			return err
		}
		*jsonPath = filepath.Join(dir, "results.json")
		fmt.Println("results are saved after each section to", *jsonPath)
	}
	if err := c.play(wanted, cpus, *jsonPath); err != nil {
		return err
	}
	if n := len(c.report.Failures); n > 0 {
		if *record || *update {
			fmt.Printf("\nNothing was recorded. To record the rest, add -draw %s. Then repeat the failed sections with -update.\n", *jsonPath)
		}
		return errors.Join(fmt.Errorf("%d sections failed", n), c.report.write(*svgPath, false, false))
	}
	if len(c.contenders) == 2 && c.contenders[0].bin.Path == c.contenders[1].bin.Path {
		// Noise fails only a run that asks for this check, and never a smoke test.
		if noise := c.report.checkNoise(); *against == "self" && !*quick {
			err = noise
		}
	}
	return errors.Join(err, c.report.write(*svgPath, *record, *update))
}

func readReport(path string) (*Report, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var r Report
	if err := json.Unmarshal(data, &r); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &r, nil
}

// quicken gives small values to the flags that were not given.
func quicken() error {
	small := map[string]string{"rounds": "1", "each": "300ms", "keys": "100000", "sizes": "100000,500000", "pace-keys": "500000", "idle": "1000", "flush-wait": "5s", "rest": "2s"}
	flag.Visit(func(f *flag.Flag) { delete(small, f.Name) })
	for name, value := range small {
		if err := flag.Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

func sectionNames() string {
	var names []string
	for _, s := range sections {
		names = append(names, s.name)
	}
	return strings.Join(names, ",")
}

// find finds the executables.
func (c *config) find(ours, against, baseline string, extra []string) error {
	for _, name := range append([]string{ours}, strings.Split(against, ",")...) {
		if name == "self" {
			name = ours
		}
		ct, err := findContender(name)
		if err != nil {
			return err
		}
		for slices.Contains(yardsticks, ct.bin.Name) || slices.ContainsFunc(c.contenders, func(other contender) bool { return other.bin.Name == ct.bin.Name }) {
			ct.bin.Name += "'"
		}
		ct.args = extra
		c.contenders = append(c.contenders, ct)
	}
	if baseline == "" {
		return nil
	}
	path, err := filepath.Abs(baseline)
	if err != nil {
		return err
	}
	ct, err := findContender(path)
	if err != nil {
		return fmt.Errorf("-baseline: %w", err)
	}
	ct.bin.Name = baselineName
	ct.args = extra
	c.contenders = append(c.contenders, ct)
	return nil
}

// findContender resolves the name of a server, or the path of a clusternode binary.
func findContender(name string) (contender, error) {
	if name == "clusternode" {
		bin, err := testserver.Ours()
		return contender{bin: bin, clusternode: true}, err
	}
	if !strings.Contains(name, "/") {
		bin, err := testserver.Oracle(name)
		return contender{bin: bin}, err
	}
	path, err := filepath.Abs(name) // a server starts in its own directory
	if err == nil {
		_, err = exec.LookPath(path)
	}
	name = strings.ReplaceAll(filepath.Base(path), variantMark, "-")
	return contender{bin: testserver.Binary{Name: name, Path: path}, clusternode: true}, err
}

// introduce starts the report with what is compared.
func (c *config) introduce() error {
	c.report = &Report{When: time.Now().UTC().Truncate(time.Second), CPUs: runtime.NumCPU(), Processor: processorName(), Servers: map[string]string{}, Placement: map[string]string{}, out: os.Stdout}
	fmt.Printf("%d CPUs; -each %s, -turn %s; closed loops of %d connections\n", runtime.NumCPU(), c.each, c.turn, c.conns)
	for _, ct := range c.contenders {
		r, err := ct.start()
		if err != nil {
			return err
		}
		text := fmt.Sprintf("version %s, io-threads %s", r.version(), r.ioThreads())
		r.Kill()
		if ct.bin.Name != baselineName {
			c.report.Order = append(c.report.Order, ct.bin.Name)
		}
		c.report.Servers[ct.bin.Name] = text
		fmt.Printf("%s: %s\n", ct.bin.Name, text)
	}
	return nil
}

// play runs the wanted sections; one that fails does not stop the others.
func (c *config) play(wanted []string, cpus placement, jsonPath string) error {
	for _, s := range sections {
		if !slices.Contains(wanted, s.name) {
			continue
		}
		if err := c.playSection(s, cpus); err != nil {
			c.report.fail(s.name, err)
		}
		if jsonPath == "" {
			continue
		}
		if err := c.report.writeJSON(jsonPath); err != nil {
			return err
		}
	}
	return nil
}

// playSection runs the rounds of a section and prints its results, including those before an error.
func (c *config) playSection(s section, cpus placement) error {
	rounds := c.rounds
	if s.mode == oneRound || s.mode == ownRounds {
		rounds = 1
	}
	if s.mode == unbound || s.mode == oneRound {
		cpus = placement{}
	}
	where := cpus.String()
	if s.mode == stepwise && cpus.all != nil {
		where = "each step has its own placement"
	}
	c.report.Placement[s.name] = where
	fmt.Fprintf(c.report.out, "\n%s: %s\n", s.name, where)
	defer c.report.finishSection()
	defer func() {
		killAll(c.kept)
		c.kept = nil
	}()
	return c.placed(cpus, func() error {
		for c.round = range rounds {
			begun := time.Now()
			if err := s.run(c); err != nil {
				return err
			}
			fmt.Fprintf(c.report.out, "round %d of %d took %.1f s\n", c.round+1, rounds, time.Since(begun).Seconds())
		}
		return nil
	})
}

// placed calls f with a placement for this process and for the servers that f starts, and then restores the previous one.
func (c *config) placed(cpus placement, f func() error) error {
	apply := func(p placement) error {
		err := errors.Join(c.cpus.release(), p.bind())
		c.cpus = p
		for i := range c.contenders {
			c.contenders[i].cpus = p
		}
		return err
	}
	previous := c.cpus
	err := apply(cpus)
	if err == nil {
		err = f()
	}
	return errors.Join(err, apply(previous))
}

func (r *Report) write(svgPath string, record, update bool) error {
	if svgPath != "" {
		if err := os.WriteFile(svgPath, []byte(r.chart()), 0o644); err != nil {
			return err
		}
	}
	if !record && !update {
		return nil
	}
	root, err := testserver.ModuleRoot()
	if err != nil {
		return err
	}
	if !update {
		return r.record(root)
	}
	recorded, err := readReport(filepath.Join(root, resultsJSON))
	if err != nil {
		return err
	}
	if err := recorded.update(r); err != nil {
		return err
	}
	return recorded.record(root)
}
