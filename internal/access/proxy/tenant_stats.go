package proxy

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/metrics"
	"clusternode/resp"
	"clusternode/slots"
)

// The statistics of a sharded tenant are combined from those of all primaries.

// infoText returns the text of a reply to INFO.
func infoText(reply []byte) string {
	_, body := cutHeader(reply)
	return string(bytes.TrimSuffix(bytes.TrimPrefix(body, []byte("txt:")), []byte("\r\n")))
}

// combinerOf returns how the shards' values of an INFO field make its total, or nil if one shard's value will do.
func combinerOf(field string) func(a, b int64) int64 {
	switch field {
	case "connected_clients", "total_connections_received": // a client counts on each shard that it uses
		return func(a, b int64) int64 { return max(a, b) }
	case "used_memory", "used_memory_peak", "total_commands_processed", "instantaneous_ops_per_sec",
		"rejected_connections", "throttled_commands", "expired_keys", "evicted_keys", "keyspace_hits",
		"keyspace_misses", "blocked_clients", "total_error_replies":
		return func(a, b int64) int64 { return a + b }
	}
	return nil
}

// mergeInfo writes the first INFO with the totals of all.
func mergeInfo(w *resp.Writer, replies [][]byte) {
	var first string
	var databases [slots.TenantDatabases]struct {
		keys, expires int64
		ttls          float64
	}
	totals := map[string]int64{}
	rows := statRows{}
	for _, reply := range replies {
		text := infoText(reply)
		first = cmp.Or(first, text)
		for line := range strings.SplitSeq(text, "\r\n") {
			name, value, _ := strings.Cut(line, ":")
			if sectionOfRow(name) != "" {
				rows.add(name, value)
				continue
			}
			if combine := combinerOf(name); combine != nil {
				n, _ := strconv.ParseInt(value, 10, 64)
				totals[name] = combine(totals[name], n)
				continue
			}
			var db uint
			var keys, expires, ttl int64
			_, err := fmt.Sscanf(line, keyspaceLine, &db, &keys, &expires, &ttl)
			if err == nil && db < slots.TenantDatabases {
				d := &databases[db]
				d.keys, d.expires, d.ttls = d.keys+keys, d.expires+expires, d.ttls+float64(ttl)*float64(expires)
			}
		}
	}
	at := len(w.Buf)
	head, _, hasKeyspace := strings.Cut(first, keyspaceTitle) // it is the last section
	for line := range strings.Lines(head) {
		name, _, _ := strings.Cut(line, ":")
		if sectionOfRow(name) != "" {
			continue
		}
		if n, ok := totals[name]; ok {
			line = name + ":" + strconv.FormatInt(n, 10) + "\r\n"
		} else if n, ok := totals[strings.TrimSuffix(name, "_human")]; ok {
			line = name + ":" + metrics.Human(n) + "\r\n"
		}
		w.Buf = append(w.Buf, line...)
		if title, ok := strings.CutPrefix(line, "# "); ok {
			w.Buf = rows.appendSection(w.Buf, strings.TrimSpace(title))
		}
	}
	if hasKeyspace {
		w.Buf = append(w.Buf, keyspaceTitle...)
	}
	for db, d := range databases {
		if d.keys > 0 {
			w.Buf = fmt.Appendf(w.Buf, keyspaceLine+"\r\n", db, d.keys, d.expires, int64(d.ttls/float64(max(d.expires, 1))))
		}
	}
	w.WrapText(at, true)
}

const keyspaceTitle, keyspaceLine = "# Keyspace\r\n", "db%d:keys=%d,expires=%d,avg_ttl=%d"

// sumFields adds up maps of integers.
func sumFields(w *resp.Writer, replies [][]byte) {
	var names []string
	sums := map[string]int64{}
	for _, reply := range replies {
		for fields := elementsOf(reply); len(fields) >= 2; fields = fields[2:] {
			name := string(fields[0])
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
			n, _ := cutHeader(fields[1])
			sums[name] += n
		}
	}
	w.Map(len(names))
	for _, name := range names {
		w.Raw([]byte(name))
		w.Int(sums[name])
	}
}

// mergeSlowlogs writes the newest entries of the replies to a valid SLOWLOG GET.
func mergeSlowlogs(w *resp.Writer, args, replies [][]byte) {
	var entries [][]byte
	for _, reply := range replies {
		entries = append(entries, elementsOf(reply)...)
	}
	timeOf := func(entry []byte) int64 { n, _ := cutHeader(elementsOf(entry)[1]); return n }
	slices.SortStableFunc(entries, func(a, b []byte) int { return cmp.Compare(timeOf(b), timeOf(a)) })
	count := int64(10)
	if len(args) > 2 {
		count, _ = resp.ParseInt(args[2])
	}
	if count >= 0 {
		entries = entries[:min(count, int64(len(entries)))]
	}
	w.Array(len(entries))
	w.Raw(bytes.Join(entries, nil))
}
