//go:build linux

package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/testing/appgen"
)

// unevenName is the subcommand behind `make workloads`, which bench/workloads.md describes.
const unevenName = "workloads"

// quickFactor is by how much -quick divides the data and the time.
const quickFactor = 20

var errMissed = errors.New("a target was missed")

// unevenRun compares servers on random applications.
type unevenRun struct {
	contenders []contender   // the first is judged
	earlier    *unevenReport // if not nil, the source of the peers' results
	shrink     int           // divides the data and the time
	jsonPath   string
	out        io.Writer
}

func runUneven(args []string, out io.Writer) error {
	flags := flag.NewFlagSet(unevenName, flag.ExitOnError)
	var (
		seedList = flags.String("seeds", "1-12", "seeds and ranges of seeds, with commas")
		ours     = flags.String("ours", "clusternode", "the server to judge: clusternode, the path of a clusternode binary, or a reference server")
		against  = flags.String("against", "redis88,valkey91", "the peers, with commas; may be empty with -drift")
		peers    = flags.String("peers", "", "run only -ours, and take the peers' results from this earlier JSON file")
		parallel = flags.Int("parallel", 1, "seeds to run at the same time")
		jsonPath = flags.String("json", "", "write the results to this file, after each seed or stage")
		list     = flags.Bool("list", false, "only describe the seeds")
		quick    = flags.Bool("quick", false, "small and short: a smoke test, in which only errors are misses")
		drift    = flags.Duration("drift", 0, "instead of seeds, run a cache with shifting sizes for this long, such as 30m")
		driftMiB = flags.Int64("drift-maxmemory", 1024, "maxmemory for -drift, in MiB")
	)
	if err := flags.Parse(args); err != nil {
		return err
	}
	switch {
	case flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case *parallel < 1 || *driftMiB < 1 || *drift < 0:
		return errors.New("-parallel, -drift and -drift-maxmemory must be positive")
	case *drift > 0 && (*peers != "" || *quick):
		return errors.New("-drift cannot be combined with -peers or -quick")
	case *drift == 0 && *peers == "" && *against == "":
		return errors.New("nothing to compare with; set -against or -peers")
	}
	seeds, err := parseSeeds(*seedList)
	if err != nil {
		return err
	}
	if *list {
		for _, seed := range seeds {
			fmt.Fprintf(out, "seed %d: %s\n", seed, appgen.Draw(seed))
		}
		return nil
	}
	u := &unevenRun{shrink: 1, jsonPath: *jsonPath, out: out}
	if *quick {
		u.shrink = quickFactor
	}
	names := []string{*ours}
	if *peers != "" {
		if u.earlier, err = readUnevenReport(*peers, seeds, *quick); err != nil {
			return fmt.Errorf("-peers %s: %w", *peers, err)
		}
	} else if *against != "" {
		names = append(names, strings.Split(*against, ",")...)
	}
	for _, name := range names {
		ct, err := findContender(name)
		if err != nil {
			return err
		}
		u.contenders = append(u.contenders, ct)
	}
	// Each load and each busy loop occupies a thread, and must not wait for the Go scheduler.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(*parallel*(len(names)+1) + 1))
	if *drift > 0 {
		return u.drift(*drift, *driftMiB<<20)
	}
	return u.compare(seeds, *parallel)
}

func parseSeeds(text string) ([]uint64, error) {
	const longestRange = 100_000
	var seeds []uint64
	for item := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 63)
		last, errLast := strconv.ParseUint(to, 10, 63)
		if errFirst != nil || errLast != nil || last < first || last-first >= longestRange {
			return nil, fmt.Errorf("-seeds: %q must be a number, or a range such as 1-12 of at most %d seeds", item, longestRange)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds, nil
}

// compare runs the seeds. A seed that fails does not stop the others.
func (u *unevenRun) compare(seeds []uint64, parallel int) error {
	report := &unevenReport{Generator: appgen.Version, Quick: u.shrink > 1, Processor: processorName(), CPUs: runtime.NumCPU(), Parallel: parallel}
	queue := make(chan uint64, len(seeds))
	for _, seed := range seeds {
		queue <- seed
	}
	close(queue)
	var mu sync.Mutex
	err := inParallel(min(parallel, len(seeds)), func(worker int) error {
		// The workers are staggered, so that one seed is idle while another is active.
		time.Sleep(u.scaled(appgen.Active+appgen.Idle) * time.Duration(worker) / time.Duration(parallel))
		var errs error
		for seed := range queue {
			result := u.runSeed(seed)
			mu.Lock()
			report.add(result)
			result.print(u.out)
			errs = errors.Join(errs, saveJSON(u.jsonPath, report))
			mu.Unlock()
		}
		return errs
	})
	return errors.Join(err, report.summarize(u.out))
}

func (u *unevenRun) scaled(d time.Duration) time.Duration { return d / time.Duration(u.shrink) }

func (u *unevenRun) runSeed(seed uint64) seedResult {
	app := appgen.Draw(seed).Shrink(u.shrink)
	result := seedResult{Seed: seed, Description: app.String(), Limited: app.MaxMemory > 0}
	servers, err := u.runApp(app)
	if err != nil {
		result.Failure = err.Error()
		return result
	}
	result.Servers = servers
	if u.earlier != nil {
		result.Servers = append(servers, u.earlier.peers(seed)...)
	}
	result.judge(u.shrink > 1)
	return result
}

// runApp runs an application on all contenders at the same time.
func (u *unevenRun) runApp(app appgen.App) ([]usage, error) {
	var cpus placement
	if app.BusyCPU {
		all, err := affinity(0)
		if err != nil {
			return nil, err
		}
		cpus = placement{all: all, load: all, server: []int{all[app.Seed%uint64(len(all))]}}
	}
	servers := make([]appServer, len(u.contenders))
	forEach := func(f func(i int) error) error {
		return inParallel(len(servers), func(i int) error {
			if err := f(i); err != nil {
				return fmt.Errorf("%s: %w", u.contenders[i].bin.Name, err)
			}
			return nil
		})
	}
	for i := range servers {
		defer servers[i].stop()
	}
	if err := forEach(func(i int) error { return servers[i].start(u.contenders[i], app, cpus) }); err != nil {
		return nil, err
	}
	time.Sleep(u.scaled(time.Second)) // the empty size is read after startup has settled
	busy := make(chan error, 1)
	go func() { busy <- occupy(cpus, u.scaled(appgen.Active)) }()
	results := make([]usage, len(servers))
	err := forEach(func(i int) (err error) {
		results[i], err = u.measure(&servers[i], app)
		return err
	})
	return results, errors.Join(err, <-busy)
}

// occupy spins on the servers' CPU, if they are bound to one.
func occupy(cpus placement, d time.Duration) error {
	if cpus.all == nil {
		return nil
	}
	return cpus.spawn(func() error {
		var done atomic.Bool
		time.AfterFunc(d, func() { done.Store(true) })
		for !done.Load() {
		}
		return nil
	})
}
