package bylabel

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/resp"
)

// rowsPerCheck is how many rows are merged or written between two checks of the context.
const rowsPerCheck = 1024

// merge writes the reply for the answers of all shards. After an error, it may have written a part.
func (q *request) merge(ctx context.Context, w *resp.Writer, answers [][]byte, memory budget) error {
	if !q.grouped() {
		return q.mergeSeries(w, answers, memory)
	}
	gs := newGroups(q.reducer, memory)
	for _, answer := range answers {
		if err := gs.merge(ctx, answer); err != nil {
			return err
		}
	}
	start := len(w.Buf)
	beginPairs(w, len(gs.byValue))
	for _, value := range slices.Sorted(maps.Keys(gs.byValue)) {
		if err := q.writeGroup(ctx, w, value, gs.byValue[value]); err != nil {
			return err
		}
		if len(w.Buf)-start > memory.limit { // each group repeats the selected labels
			return ranges.ErrTooLarge
		}
	}
	return nil
}

func (q *request) mergeSeries(w *resp.Writer, answers [][]byte, memory budget) (err error) {
	type part struct{ key, reply []byte }
	var parts []part
	for _, answer := range answers {
		if err := memory.spend(len(answer)); err != nil {
			return err
		}
		for len(answer) > 0 {
			var p part
			if answer, err = cutFields(answer, &p.key, &p.reply); err != nil {
				return err
			}
			parts = append(parts, p)
		}
	}
	if len(answers) > 1 {
		slices.SortFunc(parts, func(a, b part) int { return bytes.Compare(a.key, b.key) })
	}
	if q.command == queryIndex {
		w.Set(len(parts))
	} else {
		beginPairs(w, len(parts))
	}
	batch := newScratch(w.Proto) // so that the reply usually grows only once
	defer releaseScratch(batch)
	for _, p := range parts {
		switch q.command {
		case queryIndex:
			batch.Bulk(p.key)
		case mget:
			beginSeries(batch, p.key, 2)
		default:
			beginSeries(batch, p.key, 3)
		}
		if len(batch.Buf)+len(p.reply) <= maxScratch/2 {
			batch.Raw(p.reply)
			continue
		}
		w.Raw(batch.Buf)
		w.Raw(p.reply)
		batch.Buf = batch.Buf[:0]
	}
	w.Raw(batch.Buf)
	return nil
}

// beginPairs opens a map, or in RESP2 an array with one element for each pair.
func beginPairs(w *resp.Writer, n int) {
	if w.Proto >= 3 {
		w.Map(n)
	} else {
		w.Array(n)
	}
}

// beginSeries writes a name. In RESP2, the labels and the samples follow, and in RESP3 so many fields.
func beginSeries(w *resp.Writer, name []byte, fields int) {
	if w.Proto >= 3 {
		w.Bulk(name)
		w.Array(fields)
	} else {
		w.Array(3)
		w.Bulk(name)
	}
}

func (q *request) writeGroup(ctx context.Context, w *resp.Writer, value string, g *group) error {
	slices.Sort(g.sources)
	beginSeries(w, []byte(string(q.groupBy)+"="+value), 4)
	labels := []series.Label{{Name: q.groupBy, Value: []byte(value)}}
	if q.selected != nil || q.withLabels && w.Proto < 3 {
		labels = append(labels,
			series.Label{Name: []byte("__reducer__"), Value: []byte(q.reducer.String())},
			series.Label{Name: []byte("__source__"), Value: []byte(strings.Join(g.sources, ","))})
	}
	q.writeLabels(w, labels)
	if w.Proto >= 3 {
		writeKinds(w, "reducers", q.reducer)
		w.Map(1)
		w.BulkString("sources")
		w.Strings(g.sources)
	}
	samples := g.samples()
	if q.descending {
		slices.Reverse(samples)
	}
	samples = samples[:min(int64(len(samples)), q.count)]
	w.Array(len(samples))
	for batch := range slices.Chunk(samples, rowsPerCheck) {
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, s := range batch {
			ranges.WriteSample(w, s)
		}
	}
	return nil
}

// writeLabels writes the labels that the request asks for.
func (q *request) writeLabels(w *resp.Writer, labels []series.Label) {
	writeName := func(name []byte) {
		if w.Proto < 3 {
			w.Array(2)
		}
		w.Bulk(name)
	}
	if q.withLabels {
		beginPairs(w, len(labels))
		for _, l := range labels {
			writeName(l.Name)
			w.Bulk(l.Value)
		}
		return
	}
	beginPairs(w, len(q.selected))
	for _, name := range q.selected {
		if i := slices.IndexFunc(labels, func(l series.Label) bool { return bytes.EqualFold(l.Name, name) }); i >= 0 {
			writeName(labels[i].Name)
			w.Bulk(labels[i].Value)
		} else {
			writeName(name)
			w.Null()
		}
	}
}

func writeKinds(w *resp.Writer, title string, kinds ...aggregator.Kind) {
	w.Map(1)
	w.BulkString(title)
	w.Array(len(kinds))
	for _, kind := range kinds {
		w.BulkString(kind.String())
	}
}
