//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

// page renders all results in Markdown, with the losses first.
func (r *Report) page() string {
	var b strings.Builder
	b.WriteString("# Benchmark results\n\n`make bench BENCHFLAGS=-record` generates this page. [The benchmark tool](README.md) describes " +
		"the method and the workloads, and [results.json](results.json) has the value of every round.\n\n")
	b.WriteString(r.provenance() + "\n\n")
	for _, failure := range r.Failures {
		first, _, _ := strings.Cut(failure, "\n")
		fmt.Fprintf(&b, "Failed: %s\n\n", first)
	}
	b.WriteString("The ratio is clusternode divided by the better peer, with its 95% interval. It is a *win* or a **loss** if the interval " +
		"excludes 1. Less is better, except in rows with ↑. In rows with †, the load generator used more than 95% of its CPU in " +
		"some round, so the fastest server may be capable of more.\n\n![The ratios of the summary as a bar chart](results.svg)\n")
	fmt.Fprintf(&b, "\n## Losses\n\n%s\n", tally(r.Rows))
	lossTable(&b, r.Rows, r.Order)
	if rows := r.againstBaseline(); len(rows) > 0 {
		fmt.Fprintf(&b, "\n## Losses to the baseline\n\nThe baseline is clusternode %s. %s\n", r.baselineVersion(), tally(rows))
		lossTable(&b, rows, []string{r.Order[0], baselineName})
	}
	for _, rows := range bySection(r.Rows) {
		fmt.Fprintf(&b, "\n## %s\n\n", rows[0].Section)
		sectionTable(&b, rows, r.columns(rows))
	}
	return b.String()
}

func sectionTable(b *strings.Builder, rows []Row, servers []string) {
	measured := slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return !slices.Contains(yardsticks, name) })
	heads := []string{"Ratio"}
	for _, name := range measured {
		heads = append(heads, "Ratio to the "+name)
	}
	tableHead(b, servers, heads...)
	for _, row := range rows {
		ratios := []string{ratioText(row)}
		for _, name := range measured {
			ratios = append(ratios, yardstickText(row, name))
		}
		row.Case += footnotes(row)
		tableRow(b, row, servers, ratios...)
	}
}

func lossTable(b *strings.Builder, rows []Row, servers []string) {
	if rows = losses(rows); len(rows) == 0 {
		return
	}
	b.WriteString("\n")
	tableHead(b, servers, "Ratio")
	for _, row := range slices.Concat(bySection(rows)...) {
		row.Case = row.Section + "; " + row.Case + footnotes(row)
		tableRow(b, row, servers, ratioText(row))
	}
}

func footnotes(row Row) string {
	switch {
	case row.generatorLimited():
		return " ↑ †"
	case !row.Less:
		return " ↑"
	}
	return ""
}

func losses(rows []Row) []Row {
	return slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return row.verdict() != loss })
}

// tally is a sentence that counts the wins and losses.
func tally(rows []Row) string {
	verdicts := map[string]int{}
	for _, row := range rows {
		if row.Ratio > 0 {
			verdicts[row.verdict()]++
		}
	}
	return fmt.Sprintf("Of all %d comparisons, clusternode wins %d and loses %d; the others are undecided.",
		verdicts[win]+verdicts[loss]+verdicts[""], verdicts[win], verdicts[loss])
}

// againstBaseline returns the rows that have a ratio to the baseline, with that ratio.
func (r *Report) againstBaseline() []Row {
	var rows []Row
	for _, row := range r.Rows {
		if row = row.against(baselineName); row.Ratio > 0 {
			rows = append(rows, row)
		}
	}
	return rows
}

func (r *Report) baselineVersion() string {
	version, _, _ := strings.Cut(r.Servers[baselineName], ",")
	return version
}
