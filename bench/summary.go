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

// summarySections are the sections that the summary needs, and that run by default.
const summarySections = "empty,ops,occasional,slow,idle,memory-limit,paced,mixes,collection-memory,handover,publish,scripts,sync,snapshot,load,move-idle"

// summaryRow selects results for the summary. Less is better in all of them.
type summaryRow struct {
	section string // a pattern for its beginning
	pattern string // matches the whole case
	label   string // may refer to the groups of the pattern
	unit    string // empty: that of the result
}

var summaryGroups = []struct {
	title string
	rows  []summaryRow
}{
	{"Server CPU time per request", []summaryRow{
		{"ops: server CPU", `(.*)`, "$1", ""},
		{occasionalSection, `(.*)`, "$1", ""},
		{"scripts", `lock release, pipeline 16: server CPU`, "EVALSHA lock release, pipeline 16", "us"},
		{"scripts", `(Lua .*), pipeline 1: server CPU`, "$1", "us"},
		{"handover", `100 waiting, 1 pushes in a write: server CPU`, "Push to 100 clients in BLPOP", ""},
		{"pubsub", `PUBLISH to 1(, pipeline 16)?: CPU per PUBLISH`, "PUBLISH to 1 subscriber$1", ""},
		{"pubsub", `PUBLISH to 1,000(, pipeline 16)?: CPU per PUBLISH`, "PUBLISH to 1,000 subscribers$1", ""},
	}},
	{"Latency at a fixed rate", []summaryRow{
		{"paced", `(p99|p99\.9), (.*)`, "Cache with TTLs, $2, $1", ""},
		{"slow", `p99 beside it`, "GET during a 2-second transaction on another slot, p99", ""},
		{`sync: \d`, `SET at .*: p99 during`, "SET during a full resynchronization, p99", ""},
		{"sync: a diskless replica", `SET at .*: p99 during`, "SET while a replica reads nothing, diskless, p99", ""},
		{"sync: a disk-based replica", `SET at .*: p99 during`, "SET while a replica reads nothing, disk-based, p99", ""},
	}},
	{"Memory", []summaryRow{
		{"paced", `resident per key, (.*)`, "String with a TTL, $1", ""},
		{"memory of collections", `(.*)`, "$1", ""},
		{limitSection, `(.*)`, "Peak with maxmemory 100mb, $1", ""},
		{"", `resident, all of the process`, "Process with 10,000 idle connections", ""},
	}},
	{"Elapsed time for 1 million keys", []summaryRow{
		{"move-idle", `.*`, "Atomic slot migration, idle cluster", ""},
		{"sync", `from REPLICAOF.*`, "Full resynchronization", ""},
		{"snapshot", `time, no load`, "BGSAVE", ""},
		{"snapshot", `time, under SETs`, "BGSAVE under pipelined SETs", ""},
		{"load", `start until it serves.*`, "Start from an RDB file", ""},
	}},
}

// headlines are the rows of the summary that the README repeats, with the labels that they have there.
var headlines = [][2]string{
	{"SET 64 B, pipeline 16", "CPU per SET, pipeline 16"},
	{"SET 64 B", "CPU per SET, no pipelining"},
	{"MGET of 10, pipeline 16", "CPU per MGET of 10 keys, pipeline 16"},
	{"SET 1 MiB", "CPU per SET of 1 MiB"},
	{"Lua arithmetic", "CPU per Lua arithmetic loop"},
	{"String with a TTL, 10M keys", "Memory per key of 16 + 64 bytes with a TTL"},
	{"GET during a 2-second transaction on another slot, p99", "GET p99 during a 2-second transaction"},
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
				row.Unit = strings.Replace(cmp.Or(want.unit, row.Unit), "us", "µs", 1)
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
	r.tableHead(&b, "Ratio", "Throughput ratio")
	for _, group := range r.summary() {
		fmt.Fprintf(&b, "| *%s* |%s\n", group.title, strings.Repeat(" |", len(r.Order)+3))
		for _, row := range group.rows {
			throughput := ""
			isRate := func(o Row) bool { return o.Section == "ops: requests/s" && strings.EqualFold(o.Case, row.Case) }
			if i := slices.IndexFunc(r.Rows, isRate); i >= 0 {
				throughput = ratioText(r.Rows[i])
			}
			r.tableRow(&b, row, ratioText(row), throughput)
		}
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
		text += " Rows without an interval come from a [less precise method](#results-without-an-interval)."
	}
	return text
}

// headline renders the README's part of the summary.
func (r *Report) headline() string {
	var b strings.Builder
	r.tableHead(&b)
	summary := r.summary()
	for _, h := range headlines {
		for _, group := range summary {
			if i := slices.IndexFunc(group.rows, func(row Row) bool { return row.Case == h[0] }); i >= 0 {
				row := group.rows[i]
				row.Case = h[1]
				r.tableRow(&b, row)
			}
		}
	}
	return b.String()
}

func (r *Report) tableHead(b *strings.Builder, more ...string) {
	var columns []string
	for _, name := range r.Order {
		columns = append(columns, displayName(name))
	}
	columns = append(columns, more...)
	fmt.Fprintf(b, "| Measurement | Unit | %s |\n| --- | --- |%s\n", strings.Join(columns, " | "), strings.Repeat(" ---: |", len(columns)))
}

func (r *Report) tableRow(b *strings.Builder, row Row, more ...string) {
	cells := []string{row.Case, row.Unit}
	for _, name := range r.Order {
		cells = append(cells, threeDigits(row.Values[name]))
	}
	fmt.Fprintf(b, "| %s |\n", strings.Join(append(cells, more...), " | "))
}

func displayName(contender string) string {
	return cmp.Or(map[string]string{"redis72": "Redis 7.2", "redis88": "Redis 8.8", "valkey91": "Valkey 9.1"}[contender], contender)
}

// ratioText formats a ratio and its interval in Markdown. A win is italic and a loss is bold.
func ratioText(row Row) string {
	mark := map[string]string{win: "*", loss: "**"}[row.verdict()]
	text := mark + twoDecimals(row.Ratio) + mark
	if row.Interval != nil {
		text += fmt.Sprintf(" (%.2f–%.2f)", row.Interval.Low, row.Interval.High)
	}
	return text
}

func twoDecimals(ratio float64) string {
	if ratio < 0.005 {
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
