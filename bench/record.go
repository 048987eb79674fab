//go:build linux

package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The recorded run, relative to the module's root.
const (
	resultsJSON  = "bench/results.json"
	resultsPage  = "bench/results.md"
	resultsChart = "bench/results.svg"
)

// The generated part of a page lies between these lines.
const (
	generatedBegin = "<!-- make bench: begin -->\n"
	generatedEnd   = "<!-- make bench: end -->\n"
)

// recordedFiles returns, by path, what the chart and the pages that show the report must contain.
func (r *Report) recordedFiles(root string) (map[string]string, error) {
	files := map[string]string{filepath.Join(root, resultsChart): r.chart(), filepath.Join(root, resultsPage): r.page()}
	for page, text := range map[string]string{"docs/reference/benchmarks.md": r.table(), "README.md": r.headline()} {
		path := filepath.Join(root, page)
		old, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		before, rest, _ := strings.Cut(string(old), generatedBegin)
		_, after, ok := strings.Cut(rest, generatedEnd)
		if !ok {
			return nil, fmt.Errorf("%s lacks the lines %q and %q", page, generatedBegin, generatedEnd)
		}
		files[path] = before + generatedBegin + text + generatedEnd + after
	}
	return files, nil
}

// record makes the report the one that the documentation shows.
func (r *Report) record(root string) error {
	if err := r.writeJSON(filepath.Join(root, resultsJSON)); err != nil {
		return err
	}
	files, err := r.recordedFiles(root)
	if err != nil {
		return err
	}
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// update replaces the rows that a newer run has measured again, and adds its new rows.
func (r *Report) update(newer *Report) error {
	if !slices.Equal(r.Order, newer.Order) || r.CPUs != newer.CPUs || r.Processor != newer.Processor {
		return fmt.Errorf("-update: the recorded run compares %s on %d CPUs (%s); use the same, or replace all results with -record",
			strings.Join(r.Order, ", "), r.CPUs, r.Processor)
	}
	r.Since = cmp.Or(r.Since, r.When)
	r.When = newer.When
	if r.Servers == nil {
		r.Servers = map[string]string{}
	}
	maps.Copy(r.Servers, newer.Servers)
	r.Failures = slices.DeleteFunc(r.Failures, func(failure string) bool {
		section, _, _ := strings.Cut(failure, ":")
		return newer.Placement[section] != ""
	})
	r.Failures = append(r.Failures, newer.Failures...)
	if r.Placement == nil {
		r.Placement = map[string]string{}
	}
	maps.Copy(r.Placement, newer.Placement)
	for _, row := range newer.Rows {
		if at := slices.IndexFunc(r.Rows, row.sameMetric); at >= 0 {
			r.Rows[at] = row
		} else {
			r.Rows = append(r.Rows, row)
		}
	}
	return nil
}
