//go:build linux

package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"clusternode/bench/internal/sweep"
	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

const (
	sweepSection = "sweep: server CPU"
	// sweepBatch is the better peer's CPU time for one pipeline, of which system calls then take a few percent.
	sweepBatch    = 500 * time.Microsecond
	sweepPipeline = 1000 // at most
)

// sweeper measures the cases of package sweep. The processes of all rounds run at once, so that the requests of a case
// are encoded only once.
type sweeper struct {
	*config
	servers [][]*running        // by round, in the order of the contenders
	writes  map[string]bool     // by command
	stored  map[*running]string // the name of the data that a server has unchanged

	dataName     string
	data         []byte
	dataCommands int
}

// sweep measures the server's CPU time for every data command in many shapes, to find the slow ones.
func (c *config) sweep() error {
	s := &sweeper{config: c, stored: map[*running]string{}}
	for range c.rounds {
		rs, err := startAll(c.contenders, "--sanitize-dump-payload", "yes")
		if err != nil {
			return err
		}
		defer killAll(rs)
		s.servers = append(s.servers, rs)
	}
	if err := s.readTable(); err != nil {
		return err
	}
	var errs []error
	for _, sc := range sweep.Cases(c.sweepSeed) {
		if !c.only.MatchString(sc.Name()) {
			continue
		}
		if err := s.measure(sc); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", sc.Name(), err))
		}
	}
	return errors.Join(errs...)
}

// readTable learns which commands write, and fails if the sweep lacks a command.
func (s *sweeper) readTable() error {
	table, err := s.servers[0][0].do("COMMAND")
	if err != nil {
		return err
	}
	const nameAt, flagsAt, subcommandsAt = 0, 2, 9
	s.writes = map[string]bool{}
	var names []string
	for _, command := range table.Elems {
		leaves := command.Elems[subcommandsAt].Elems
		if len(leaves) == 0 {
			leaves = []testserver.Value{command}
		}
		for _, leaf := range leaves {
			name := strings.ToLower(leaf.Elems[nameAt].Str)
			names = append(names, name)
			s.writes[name] = slices.ContainsFunc(leaf.Elems[flagsAt].Elems, func(flag testserver.Value) bool {
				return flag.Str == "write"
			})
		}
	}
	if missing := sweep.Uncovered(names); len(missing) > 0 && s.contenders[0].clusternode {
		slices.Sort(missing)
		return fmt.Errorf("bench/internal/sweep/commands.txt has neither a workload nor a reason for %s",
			strings.Join(missing, " "))
	}
	return nil
}

func (s *sweeper) changesData(sc *sweep.Case) bool {
	return slices.ContainsFunc(sc.Commands(), func(name string) bool { return s.writes[name] })
}

// sweepLoad is the requests of one pass.
type sweepLoad struct {
	batches  [][]byte
	pipeline int // requests per batch
	leadIn   int // the first batches, which are not measured
}

// measure adds a row with all its rounds.
func (s *sweeper) measure(sc *sweep.Case) error {
	var payload testserver.Value
	if ours := s.servers[0][0]; sc.NeedsPayload() {
		err := s.store(ours, sc)
		if err == nil {
			payload, err = ours.do("DUMP", sweep.SampleKey)
		}
		if err != nil {
			return err
		}
	}
	cost, absent, err := s.calibrate(sc, payload.Str)
	if err != nil {
		return err
	}
	count := max(int(float64(s.each/40)/cost), 2)
	if s.changesData(sc) {
		count = min(count, sc.Capacity())
	}
	pipeline := max(min(int(float64(sweepBatch)/cost), sweepPipeline, count/2), 1)
	work := sweepLoad{sc.Requests(count/pipeline, pipeline, payload.Str), pipeline, count / pipeline / 10 * 2}
	for round, rs := range s.servers {
		values := map[string]float64{}
		for _, r := range balanced(rs, round) {
			if absent[r.Binary.Name] {
				continue
			}
			cost, err := s.pass(r, sc, work)
			if err != nil {
				return err
			}
			values[r.Binary.Name] = cost / float64(time.Microsecond)
		}
		s.report.add(Row{Section: sweepSection, Case: sc.Name(), Unit: "us", Values: values, Less: true})
	}
	return nil
}

// calibrate estimates the nanoseconds that the better peer needs for a request. The length of a pass and of its
// pipelines thus does not depend on our own speed. A peer is absent if it lacks the command or one of its options.
func (s *sweeper) calibrate(sc *sweep.Case, payload string) (cost float64, absent map[string]bool, err error) {
	absent = map[string]bool{}
	var costs []float64
	var refusals []error
	for _, r := range s.servers[0][1:] {
		for n := 1; ; n *= 16 {
			pipeline := min(n, sweepPipeline, sc.Capacity())
			batches := min(n, sc.Capacity()) / pipeline
			cost, err := s.pass(r, sc, sweepLoad{sc.Requests(batches, pipeline, payload), pipeline, 0})
			if errors.Is(err, errRefused) {
				absent[r.Binary.Name] = true
				refusals = append(refusals, err)
				break
			}
			if err != nil {
				return 0, nil, err
			}
			// A single request may take a few milliseconds by chance.
			enough := map[bool]time.Duration{true: 4 * time.Millisecond, false: time.Millisecond}[n == 1]
			if n >= sc.Capacity() || cost*float64(n) > float64(enough) {
				if r.Binary.Name != baselineName {
					costs = append(costs, cost)
				}
				break
			}
		}
	}
	if len(costs) == 0 {
		return 0, nil, errors.Join(refusals...)
	}
	return slices.Min(costs), absent, nil
}

var errRefused = errors.New("the server refused a request")

// pass sends the requests to one server, and returns its nanoseconds of CPU time for each.
func (s *sweeper) pass(r *running, sc *sweep.Case, work sweepLoad) (float64, error) {
	if err := s.store(r, sc); err != nil {
		return 0, err
	}
	if s.changesData(sc) {
		delete(s.stored, r)
	}
	// With two connections, the server does not sleep between batches.
	plan := load.Plan{Addr: r.Addr, Conns: min(len(work.batches), 2), Pipeline: work.pipeline * sc.Length()}
	requests := &preparedBatches{filler: bytes.Repeat(load.AppendArgs(nil, "PING"), plan.Pipeline)}
	plan.Fill = requests
	if sc.RESP3 {
		plan.Setup = "HELLO 3"
	}
	session, err := load.Open(plan)
	if err != nil {
		return 0, err
	}
	defer session.Close()
	if err := session.Warm(leadIn); err != nil {
		return 0, err
	}
	requests.left = work.batches
	var cpu [2]time.Duration
	measured := len(work.batches) - work.leadIn
	for i, batches := range []int{work.leadIn, measured} {
		var result load.Result
		if batches > 0 {
			result, err = session.Send(int64(batches * plan.Pipeline))
		}
		switch {
		case result.Errors > 0:
			return 0, fmt.Errorf("%s: %w: %w", r.Binary.Name, errRefused, err)
		case err != nil:
			return 0, fmt.Errorf("%s: %w", r.Binary.Name, err)
		case result.Nulls > 0 && !sc.Nulls:
			return 0, fmt.Errorf("%s: %d null replies, so the requests miss their data", r.Binary.Name, result.Nulls)
		}
		if cpu[i], err = settledCPU(r.PID()); err != nil {
			return 0, err
		}
	}
	return float64(cpu[1]-cpu[0]) / float64(measured*work.pipeline), nil
}

// store gives a server the data of a case, unless it has them.
func (s *sweeper) store(r *running, sc *sweep.Case) error {
	name := sc.DataName()
	if s.stored[r] == name {
		return nil
	}
	if s.dataName != name {
		s.data, s.dataCommands = sc.Data()
		s.data = append([]byte("FLUSHALL SYNC\r\n"), s.data...)
		s.dataName = name
	}
	delete(s.stored, r)
	all := &preparedBatches{left: [][]byte{s.data}}
	result, err := load.Run(load.Plan{Addr: r.Addr, Conns: 1, Pipeline: s.dataCommands + 1, Count: 1, Fill: all})
	if result.Errors > 0 {
		err = fmt.Errorf("%w: %w", errRefused, err)
	}
	if err != nil {
		return fmt.Errorf("%s: storing the data: %w", r.Binary.Name, err)
	}
	s.stored[r] = name
	return nil
}

// preparedBatches is a load.Filler that returns each batch once.
type preparedBatches struct {
	left   [][]byte
	filler []byte // while there are no batches
}

func (p *preparedBatches) Fill([]byte, int, *rand.Rand) []byte {
	if len(p.left) == 0 {
		return p.filler
	}
	batch := p.left[0]
	p.left = p.left[1:]
	return batch
}

// printSweep prints the worst rows, and the median and the worst ratio of each family.
func (r *Report) printSweep(rows []Row) {
	rows = slices.SortedFunc(slices.Values(rows), func(a, b Row) int { return cmp.Compare(b.Ratio, a.Ratio) })
	r.print("sweep: the worst rows", rows[:min(len(rows), 30)])
	const all = "all"
	families, ratios := []string{}, map[string][]float64{}
	for _, row := range rows {
		family, _, _ := strings.Cut(row.Case, ":")
		families = append(families, family)
		ratios[family] = append(ratios[family], row.Ratio)
		ratios[all] = append(ratios[all], row.Ratio)
	}
	slices.Sort(families)
	fmt.Fprint(r.out, "\n| Family | Rows | Median | Worst | Rows above 1.1 |\n| --- | ---: | ---: | ---: | ---: |\n")
	for _, family := range append(slices.Compact(families), all) {
		of := ratios[family]
		above := len(slices.DeleteFunc(slices.Clone(of), func(ratio float64) bool { return ratio <= 1.1 }))
		fmt.Fprintf(r.out, "| %s | %d | %.2f | %.2f | %d |\n", family, len(of), median(of), of[0], above)
	}
}
