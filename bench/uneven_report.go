//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"clusternode/internal/testing/appgen"
)

// overloadedWait is the delay in milliseconds from which the phases no longer have their intended length.
const overloadedWait = 2000

// unevenReport is the JSON file of a run of seeds.
type unevenReport struct {
	Generator int          `json:"generator"`
	Quick     bool         `json:"quick,omitempty"`
	Processor string       `json:"processor"`
	CPUs      int          `json:"cpus"`
	Parallel  int          `json:"parallel"`
	Seeds     []seedResult `json:"seeds"`
}

// readUnevenReport reads an earlier report, and checks that its peers did the same work as this run will.
func readUnevenReport(path string, seeds []uint64, quick bool) (*unevenReport, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var r unevenReport
	if err := json.Unmarshal(data, &r); err != nil {
		return nil, err
	}
	if r.Generator != appgen.Version || r.Quick != quick {
		return nil, errors.New("the file was written with another generator or setting of -quick; run the peers again")
	}
	for _, seed := range seeds {
		if r.peers(seed) == nil {
			return nil, fmt.Errorf("the file has no results for seed %d; choose others with -seeds", seed)
		}
	}
	return &r, nil
}

// saveJSON writes v to a file, unless path is empty.
func saveJSON(path string, v any) error {
	if path == "" {
		return nil
	}
	data, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(data, '\n'), 0o644)
}

func (r *unevenReport) peers(seed uint64) []usage {
	for _, s := range r.Seeds {
		if s.Seed == seed && len(s.Servers) > 1 {
			return s.Servers[1:]
		}
	}
	return nil
}

func (r *unevenReport) add(s seedResult) {
	r.Seeds = append(r.Seeds, s)
	slices.SortFunc(r.Seeds, func(a, b seedResult) int { return cmp.Compare(a.Seed, b.Seed) })
}

func inMiB(bytes int64) float64 { return float64(bytes) / mib }

func (f memoryUse) String() string {
	return fmt.Sprintf("%.1f (%.1f)", inMiB(f.Resident), inMiB(f.Anonymous))
}

func (r seedResult) print(w io.Writer) {
	fmt.Fprintf(w, "seed %d: %s\n", r.Seed, r.Description)
	if r.Failure != "" {
		fmt.Fprintf(w, "  FAILED: %s\n\n", r.Failure)
		return
	}
	fmt.Fprintf(w, "  %-14s %16s %17s %9s %6s %6s %7s %8s %10s %7s\n", "", "peak MiB (anon)", "final MiB (anon)", "used MiB", "CPU s", "hit %", "errors", "wait ms", "expired %", "idle %")
	for _, u := range r.Servers {
		line := fmt.Sprintf("  %-14s %16s %17s %9.1f %6.2f %6.2f %7d %8.0f %10.1f %7.2f  %s %s", u.Server, u.Peak, u.Final,
			inMiB(u.UsedMemory), u.CPU, u.HitRate, u.Errors, u.LongestWait, u.Expired, u.IdleCPU, u.FirstError, u.Replication)
		fmt.Fprintln(w, strings.TrimRight(line, " "))
	}
	if r.best(waitOf) > overloadedWait {
		fmt.Fprintln(w, "  All peers fell behind, so the machine was overloaded. Repeat this seed alone.")
	}
	verdict := "ok"
	if len(r.Misses) > 0 {
		verdict = "MISS: " + strings.Join(r.Misses, ", ")
	}
	fmt.Fprintf(w, "  %-14s %16.2f %17.2f %9s %6.2f  %s\n\n", "/ better peer", r.ratio(peakOf), r.ratio(finalOf), "", r.ratio(cpuOf), verdict)
}

// summarize prints the median and the worst seed of each measure. It returns errMissed if any target was missed.
func (r *unevenReport) summarize(w io.Writer) (err error) {
	fmt.Fprintf(w, "%-38s %6s %8s %9s %11s\n", "", "seeds", "median", "worst", "worst seed")
	for _, m := range seedMeasures {
		var values []float64
		var seeds []uint64
		for _, s := range r.Seeds {
			if s.Failure == "" && !(m.unlimited && s.Limited) {
				values = append(values, m.of(s))
				seeds = append(seeds, s.Seed)
			}
		}
		if len(values) == 0 {
			continue
		}
		worst := max(slices.Index(values, slices.Max(values)), 0)
		fmt.Fprintf(w, "%-38s %6d %8.2f %9.2f %11d", m.name, len(values), median(values), values[worst], seeds[worst])
		if !r.Quick && m.maxMedian > 0 && median(values) > m.maxMedian {
			fmt.Fprintf(w, "  MISS: median above %g", m.maxMedian)
			err = errMissed
		}
		fmt.Fprintln(w)
	}
	missed := map[string][]uint64{}
	for _, s := range r.Seeds {
		for _, name := range s.Misses {
			missed["MISS: "+name] = append(missed["MISS: "+name], s.Seed)
		}
		if s.Failure != "" {
			missed["FAILED"] = append(missed["FAILED"], s.Seed)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missed)) {
		fmt.Fprintf(w, "%s on %d of %d seeds: %v\n", name, len(missed[name]), len(r.Seeds), missed[name])
		err = errMissed
	}
	return err
}
