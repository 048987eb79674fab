//go:build linux

package main

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// summarySections run by default.
const summarySections = "empty,defaults,deployed,deployed-unbound,ops,occasional,slow,idle,memory-limit,paced,mixes,collection-memory,handover,publish,scripts,bullmq,sync,snapshot,load,move-idle"

// summaryRow selects results for the summary. Less is better in all of them.
type summaryRow struct {
	section string // a pattern for its beginning
	pattern string // matches the whole case
	label   string // may refer to the groups of the pattern
}

var summaryGroups = []struct {
	title string
	rows  []summaryRow
}{
	{"CPU time of a cluster per request; only ours replicates synchronously", []summaryRow{
		{defaultsSection + ": CPU", `no directives: (.*)`, "Defaults: $1"},
		{defaultsSection + ": CPU", `no directives; peers with an AOF: (SET)`, "Defaults, against an AOF: $1"},
		{defaultsSection + ": CPU", `(no persistence(?:, async)?: SET)`, "$1"},
	}},
	{"CPU time of all nodes per SET, without pipelining", []summaryRow{
		{deployedSection + ", unbound: CPU", `SET into a (.*)`, "$1"},
		{deployedSection + ", unbound: CPU", `SET on the (set-up of init).*`, "$1"},
		{deployedSection + ", bound: CPU", `SET into a (.*)`, "$1, bound to CPUs"},
		{deployedSection + ", bound: CPU", `SET on the (set-up of init).*`, "$1, bound to CPUs"},
	}},
	{"Server CPU time per request", []summaryRow{
		{"ops: server CPU", `((?:with io_uring: )?[GS]ET 64 B)`, "$1"},
		{"ops: server CPU", `((?:[GS]ET 64 B|MGET of 10), pipeline 16)`, "$1"},
		{"ops: server CPU", `(SET 100 KiB|[GS]ET 1 MiB)`, "$1"},
		{"ops: server CPU", `(INFO|EVALSHA token bucket)`, "$1"},
		{"handover", `1 waiting, 1 pushes in a write: server CPU`, "A job for a BLPOP worker"},
		{"bullmq", `server CPU`, "A BullMQ job"},
	}},
	{"Latency at a fixed rate", []summaryRow{
		{"paced", `p99, (1M keys)`, "Cache with TTLs, $1, p99"},
		{"mixes", `p99, (.*)`, "$1, p99"},
		{"slow", `p99 beside it`, "GET during a 2-second transaction on another slot, p99"},
	}},
	{"Resident memory", []summaryRow{
		{"empty node", `resident(, after some traffic)?`, "Empty node$1"},
		{"paced", `resident per key, (1M keys)`, "String with a TTL, $1"},
		{limitSection, `(4 KiB values)`, "Peak with maxmemory 100mb, $1"},
	}},
	{"Elapsed time", []summaryRow{
		{"move-idle", `.* with (.* keys) .*`, "Atomic slot migration, $1"},
		{"sync", `from REPLICAOF[^,]*(.*)`, "Full resynchronization$1"},
	}},
}

// headlines are the rows of the summary that the README repeats, with the labels that they have there.
var headlines = [][2]string{
	{"Defaults: SET", "CPU per SET: cluster with each server's defaults"},
	{"Defaults: SET, pipeline 16", "The same with pipeline 16"},
	{"Full cache with a replica and an AOF", "CPU per SET: full cache, replica, AOF"},
	{"Set-up of init", "CPU per SET: set-up of `init`, against WAIT"},
	{"SET 64 B, pipeline 16", "CPU per SET: one node, pipeline 16"},
	{"GET during a 2-second transaction on another slot, p99", "GET p99 during a 2-second transaction"},
	{"String with a TTL, 1M keys", "Memory per key of 16 + 64 bytes with a TTL"},
	{"Peak with maxmemory 100mb, 4 KiB values", "Peak memory with `maxmemory 100mb`"},
	{"Empty node", "Memory of an empty node"},
}

// summaryGroup is results under one title, with their labels as cases.
type summaryGroup struct {
	title string
	rows  []Row
}

// summary returns the results that the table and the chart show.
func (r *Report) summary() []summaryGroup {
	var out []summaryGroup
	for _, g := range summaryGroups {
		group := summaryGroup{title: g.title}
		for _, want := range g.rows {
			section, pattern := regexp.MustCompile("^"+want.section), regexp.MustCompile("^(?:"+want.pattern+")$")
			for _, row := range r.Rows {
				if !section.MatchString(row.Section) || !pattern.MatchString(row.Case) || row.Ratio <= 0 {
					continue
				}
				label := pattern.ReplaceAllString(row.Case, want.label)
				row.Case = strings.ToUpper(label[:1]) + label[1:]
				group.rows = append(group.rows, row)
			}
		}
		if len(group.rows) > 0 {
			out = append(out, group)
		}
	}
	return out
}

// table renders the summary in Markdown.
func (r *Report) table() string {
	var b strings.Builder
	b.WriteString(r.provenance() + "\n\n")
	tableHead(&b, r.Order, "Ratio", "Ratio to the floor")
	shown := 0
	for _, group := range r.summary() {
		fmt.Fprintf(&b, "| *%s* |%s\n", group.title, strings.Repeat(" |", len(r.Order)+3))
		for _, row := range group.rows {
			tableRow(&b, row, r.Order, ratioText(row), yardstickText(row, floorName))
		}
		shown += len(losses(group.rows))
	}
	fmt.Fprintf(&b, "\nLosses that this table does not show: [%d](../../%s#losses). %s\n", len(losses(r.Rows))-shown, resultsPage, tally(r.Rows))
	if rows := r.againstBaseline(); len(rows) > 0 {
		fmt.Fprintf(&b, "\nThe [baseline](../../%s#losses-to-the-baseline) is clusternode %s. %s\n", resultsPage, r.baselineVersion(), tally(rows))
	}
	return b.String()
}

// provenance says when, where and by which method the rows were measured.
func (r *Report) provenance() string {
	first, last := cmp.Or(r.Since, r.When).Format(time.DateOnly), r.When.Format(time.DateOnly)
	when := "on " + last
	if first != last {
		when = "from " + first + " to " + last
	}
	text := fmt.Sprintf("Measured %s, on %d CPUs (%s).", when, r.CPUs, r.Processor)
	if slices.ContainsFunc(r.Rows, func(row Row) bool { return row.Rounds == nil }) {
		text += " Rows without an interval come from the less precise method of version 0.3.0."
	}
	if n := len(r.Failures); n > 0 {
		text += fmt.Sprintf(" The run is incomplete: %s failed.", plural(n, "section"))
	}
	return text
}

// headline renders the README's part of the summary.
func (r *Report) headline() string {
	var b strings.Builder
	tableHead(&b, r.Order, "Ratio (95% interval)")
	summary := r.summary()
	for _, h := range headlines {
		for _, group := range summary {
			if i := slices.IndexFunc(group.rows, func(row Row) bool { return row.Case == h[0] }); i >= 0 {
				row := group.rows[i]
				row.Case = h[1]
				tableRow(&b, row, r.Order, ratioText(row))
			}
		}
	}
	return b.String()
}

func tableHead(b *strings.Builder, servers []string, more ...string) {
	var columns []string
	for _, name := range servers {
		columns = append(columns, displayName(name))
	}
	columns = append(columns, more...)
	fmt.Fprintf(b, "| Measurement | Unit | %s |\n| --- | --- |%s\n", strings.Join(columns, " | "), strings.Repeat(" ---: |", len(columns)))
}

func tableRow(b *strings.Builder, row Row, servers []string, more ...string) {
	cells := []string{row.Case, strings.Replace(row.Unit, "us", "µs", 1)}
	for _, name := range servers {
		text := ""
		if v, ok := row.Values[name]; ok {
			text = threeDigits(v)
		}
		cells = append(cells, text)
	}
	fmt.Fprintf(b, "| %s |\n", strings.Join(append(cells, more...), " | "))
}

func displayName(contender string) string {
	return cmp.Or(map[string]string{"redis72": "Redis 7.2", "redis88": "Redis 8.8", "valkey91": "Valkey 9.1"}[contender], contender)
}

// ratioText formats a ratio and its interval in Markdown. A win is italic and a loss is bold.
func ratioText(row Row) string {
	if row.Ratio <= 0 {
		return ""
	}
	mark := map[string]string{win: "*", loss: "**"}[row.verdict()]
	text := mark + twoDecimals(row.Ratio) + mark
	if row.Interval != nil && row.Interval.High >= smallestRatio {
		text += fmt.Sprintf(" (%.2f–%.2f)", row.Interval.Low, row.Interval.High)
	}
	return text
}

// yardstickText is ratioText for a yardstick. A ratio to the floor has no mark, because the floor is not a competitor.
func yardstickText(row Row, yardstick string) string {
	text := ratioText(row.against(yardstick))
	if yardstick == floorName {
		return strings.ReplaceAll(text, "*", "")
	}
	return text
}

// smallestRatio is the smallest ratio that two decimals do not round to zero.
const smallestRatio = 0.005

func twoDecimals(ratio float64) string {
	if ratio < smallestRatio {
		return "< 0.01"
	}
	return fmt.Sprintf("%.2f", ratio)
}

// threeDigits rounds to three significant digits and separates thousands.
func threeDigits(v float64) string {
	if v <= 0 {
		return "0"
	}
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'e', 2, 64), 64)
	text := strconv.FormatFloat(v, 'f', max(2-int(math.Floor(math.Log10(v))), 0), 64)
	for at := len(text) - 3; v >= 1000 && at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
