package proxy

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/resp"
)

// sectionOfRow returns the INFO section of a line about one command or error code, or "" for any other line.
func sectionOfRow(name string) string {
	switch {
	case strings.HasPrefix(name, "cmdstat_"):
		return "Commandstats"
	case strings.HasPrefix(name, "errorstat_"):
		return "Errorstats"
	case strings.HasPrefix(name, "latency_percentiles_usec_"):
		return "Latencystats"
	}
	return ""
}

// statRows combines the commandstats, errorstats and latencystats of a sharded tenant, by the name of the line.
type statRows map[string]*statRow

type statRow struct {
	fields []string // in the order of the line
	values map[string]float64
}

// add adds one shard's line. Percentiles cannot be added, so the highest one counts, which is an upper bound.
func (rows statRows) add(name, text string) {
	if rows[name] == nil {
		rows[name] = &statRow{values: map[string]float64{}}
	}
	row := rows[name]
	for pair := range strings.SplitSeq(text, ",") {
		field, number, _ := strings.Cut(pair, "=")
		value, err := strconv.ParseFloat(number, 64)
		if err != nil {
			continue
		}
		before, known := row.values[field]
		if !known {
			row.fields = append(row.fields, field)
		}
		if sectionOfRow(name) == "Latencystats" {
			row.values[field] = max(before, value)
		} else {
			row.values[field] = before + value
		}
	}
}

func (rows statRows) appendSection(b []byte, title string) []byte {
	var lines []string
	for name, row := range rows {
		if sectionOfRow(name) == title {
			lines = append(lines, name+":"+row.format(title)+"\r\n")
		}
	}
	slices.Sort(lines)
	return append(b, strings.Join(lines, "")...)
}

func (row *statRow) format(section string) string {
	var pairs []string
	for _, field := range row.fields {
		value := row.values[field]
		decimals := 0
		if section == "Latencystats" {
			decimals = 3
		} else if field == "usec_per_call" {
			value = row.values["usec"] / max(row.values["calls"], 1)
			decimals = 2
		}
		pairs = append(pairs, field+"="+strconv.FormatFloat(value, 'f', decimals, 64))
	}
	return strings.Join(pairs, ",")
}

// mergeHistograms adds up the replies to LATENCY HISTOGRAM.
func mergeHistograms(w *resp.Writer, replies [][]byte) {
	commands := map[string]histogram{} // by encoded name
	for _, reply := range replies {
		seen := map[string]bool{} // the client may have named a command twice
		for list := elementsOf(reply); len(list) >= 2; list = list[2:] {
			name := string(list[0])
			fields := elementsOf(list[1])
			if seen[name] || len(fields) < 4 {
				continue
			}
			seen[name] = true
			if commands[name] == nil {
				commands[name] = histogram{}
			}
			commands[name].add(fields[3])
		}
	}
	w.Map(len(commands))
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		w.Raw([]byte(name))
		commands[name].write(w)
	}
}

// histogram has the calls of each bucket, by its upper bound. Unlike in a reply, the counts are not cumulative.
type histogram map[int64]int64

func (h histogram) add(reply []byte) {
	var below int64
	for steps := elementsOf(reply); len(steps) >= 2; steps = steps[2:] {
		bound, _ := cutHeader(steps[0])
		calls, _ := cutHeader(steps[1])
		h[bound] += calls - below
		below = calls
	}
}

func (h histogram) write(w *resp.Writer) {
	var total, below int64
	for _, calls := range h {
		total += calls
	}
	w.Map(2)
	w.BulkString("calls")
	w.Int(total)
	w.BulkString("histogram_usec")
	w.Map(len(h))
	for _, bound := range slices.Sorted(maps.Keys(h)) {
		below += h[bound]
		w.Int(bound)
		w.Int(below)
	}
}
