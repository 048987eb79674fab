//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// Report is all of a run.
type Report struct {
	When      time.Time         `json:"when"`
	CPUs      int               `json:"cpus"`
	Processor string            `json:"processor"`
	Servers   map[string]string `json:"servers"`
	Order     []string          `json:"order"`
	Rows      []Row             `json:"rows"`
	Failures  []string          `json:"failures,omitempty"`

	// Placement says, by section, what was bound to which CPUs.
	Placement map[string]string `json:"placement,omitempty"`
	// Since is the time of the oldest run, if -update has combined several.
	Since time.Time `json:"since,omitzero"`

	out     io.Writer
	pending []Row // of the current section
}

// add records the values of one round.
func (r *Report) add(row Row) {
	at := slices.IndexFunc(r.pending, row.sameMetric)
	if at < 0 {
		at = len(r.pending)
		row.Rounds = map[string][]float64{}
		r.pending = append(r.pending, row)
	}
	kept := &r.pending[at]
	kept.Load = max(kept.Load, row.Load)
	for name, v := range row.Values {
		kept.Rounds[name] = append(kept.Rounds[name], v)
	}
}

// finishSection combines the rounds of the current section, and prints a table for each Row.Section.
func (r *Report) finishSection() {
	for i := range r.pending {
		r.pending[i].estimate(r.Order[0])
	}
	for _, rows := range bySection(r.pending) {
		r.print(rows[0].Section, rows)
		if rows[0].Section == sweepSection {
			r.printSweep(rows)
		}
	}
	r.Rows = append(r.Rows, r.pending...)
	r.pending = nil
}

// bySection groups rows by Row.Section, in the order of first appearance.
func bySection(rows []Row) [][]Row {
	var groups [][]Row
	for _, row := range rows {
		at := slices.IndexFunc(groups, func(group []Row) bool { return group[0].Section == row.Section })
		if at < 0 {
			at = len(groups)
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], row)
	}
	return groups
}

func (r *Report) print(title string, rows []Row) {
	fmt.Fprintf(r.out, "\n%-62s %-10s", title, "unit")
	columns := r.columns(rows)
	for _, name := range columns {
		fmt.Fprintf(r.out, " %12s", name)
	}
	fmt.Fprintln(r.out, "  load  ratio (95% interval)")
	for _, row := range rows {
		fmt.Fprintf(r.out, "  %-60s %-10s", row.Case, row.Unit)
		for _, name := range columns {
			text := "-"
			if v, ok := row.Values[name]; ok {
				text = number(v)
			}
			fmt.Fprintf(r.out, " %12s", text)
		}
		share := ""
		if row.Load > 0 {
			share = fmt.Sprintf("%.0f%%", row.Load*100)
		}
		fmt.Fprintf(r.out, " %5s  %s", share, row.comparison())
		for _, name := range yardsticks {
			if other := row.against(name); other.Ratio > 0 {
				fmt.Fprintf(r.out, "; to the %s %s", name, other.comparison())
			}
		}
		if row.generatorLimited() {
			fmt.Fprint(r.out, "; limited by the generator")
		}
		fmt.Fprintln(r.out)
	}
}

// columns names the contenders that have a value in some row, followed by the yardsticks and a section's own columns.
func (r *Report) columns(rows []Row) []string {
	measured := map[string]float64{}
	for _, row := range rows {
		maps.Copy(measured, row.Values)
	}
	var names []string
	for _, name := range slices.Concat(r.Order, slices.Sorted(maps.Keys(measured))) {
		if _, ok := measured[name]; ok && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// checkNoise judges the comparison of a binary with itself, in which every true ratio is 1.
func (r *Report) checkNoise() error {
	var total, near, marked int
	for _, row := range r.Rows {
		// A section's title may mention CPU time although some of its rows are rates.
		if row.Single || !row.Less || !strings.Contains(row.Section+row.Case, "CPU") {
			continue
		}
		total++
		if row.Ratio >= 0.95 && row.Ratio <= 1.05 {
			near++
		}
		if row.verdict() != "" {
			marked++
		}
	}
	fmt.Fprintf(r.out, "\nself-comparison: %d of %d CPU rows are within 0.95 to 1.05 (nine of ten must be); %d marked as a win or loss\n", near, total, marked)
	if 10*near < 9*total {
		return errors.New("the results are too noisy; stop other programs, or raise -rounds or -each")
	}
	return nil
}

// opsFigures are the figures of a closed loop, in the order of the table.
var opsFigures = []struct {
	name, unit string
	less       bool
}{
	{"requests/s", "1/s", false},
	{"server CPU", "us", true},
	{"p50", "us", true},
	{"p99", "us", true},
	{"p99.9", "us", true},
}

// addOps records the metrics of one round of a closed loop.
func (r *Report) addOps(name string, s samples) {
	delete(s["load"], floorName) // the floor is as fast as the generator
	share := largest(s["load"])
	for _, f := range opsFigures {
		r.add(Row{Section: "ops: " + f.name, Case: name, Unit: f.unit, Values: s[f.name], Less: f.less, Load: share})
	}
}

// number prints with four digits or all of a large whole number.
func number(v float64) string {
	switch {
	case v >= 1000:
		return fmt.Sprintf("%.0f", v)
	case v >= 100:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.3f", v)
}

// fail notes a section that ended early.
func (r *Report) fail(section string, err error) {
	text := fmt.Sprintf("%s: %v", section, err)
	fmt.Fprintln(r.out, text)
	r.Failures = append(r.Failures, text)
}

func (r *Report) writeJSON(path string) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(data, '\n'), 0o644)
}

// samples holds the results of one case in one round, by metric and contender.
type samples map[string]map[string]float64

func (s samples) add(metric, contender string, v float64) {
	if s[metric] == nil {
		s[metric] = map[string]float64{}
	}
	s[metric][contender] = v
}

// largest is the greatest value of a map.
func largest(m map[string]float64) float64 {
	var out float64
	for _, v := range m {
		out = max(out, v)
	}
	return out
}

// count prints a number of keys as people say it.
func count(n uint64) string {
	switch {
	case n == 1:
		return "one key"
	case n >= 1e6:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(n)/1e6), ".0") + "M keys"
	case n >= 1e3:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(n)/1e3), ".0") + "k keys"
	}
	return fmt.Sprintf("%d keys", n)
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
