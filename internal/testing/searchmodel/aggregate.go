package searchmodel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/resp"
)

// row has the expected strings and numbers of a result of FT.AGGREGATE.
type row map[string]any

// aggregation makes a query whose pipeline has a total order.
func aggregation(text, pipeline string, compute func(matching []*document) []row) Query {
	check := func(matching []*document, reply []resp.Value) error {
		rows := compute(matching)
		if len(reply)-1 != len(rows) {
			return fmt.Errorf("got %d rows, want %d", len(reply)-1, len(rows))
		}
		for i, want := range rows {
			if got := fieldsOf(reply[1+i]); !want.agrees(got) {
				return fmt.Errorf("row %d is %v, want %v", i, got, want)
			}
		}
		return nil
	}
	return Query{Args: append([]string{"FT.AGGREGATE", Index, text}, strings.Fields(pipeline)...), check: check}
}

func (r row) agrees(got map[string]string) bool {
	for name, value := range r {
		same := got[name] == fmt.Sprint(value)
		if want, rounded := value.(float64); rounded {
			number, err := strconv.ParseFloat(got[name], 64)
			same = err == nil && math.Abs(number-want) < 1e-8
		}
		if !same {
			return false
		}
	}
	return true
}

func (m *Model) grouped(text string) Query {
	const pipeline = `GROUPBY 1 @kind REDUCE COUNT 0 AS count REDUCE SUM 1 @rank AS sum REDUCE AVG 1 @rank AS mean
		REDUCE MIN 1 @rank AS low REDUCE MAX 1 @rank AS high REDUCE COUNT_DISTINCT 1 @rank AS distinct SORTBY 2 @kind ASC`
	return aggregation(text, pipeline, func(matching []*document) (rows []row) {
		for _, kind := range kinds {
			var ranks []int
			sum, distinct := 0, map[int]bool{}
			for _, d := range matching {
				if d.kind == kind {
					ranks = append(ranks, d.rank)
					sum += d.rank
					distinct[d.rank] = true
				}
			}
			if len(ranks) > 0 {
				rows = append(rows, row{"kind": kind, "count": len(ranks), "sum": sum, "mean": float64(sum) / float64(len(ranks)),
					"low": slices.Min(ranks), "high": slices.Max(ranks), "distinct": len(distinct)})
			}
		}
		return rows
	})
}

func (m *Model) computed(text string) Query {
	p, least := m.randomPage(), m.random.IntN(maxNumber)
	pipeline := fmt.Sprintf("LOAD 2 @__key @title APPLY 2*@rank+strlen(@title) AS value FILTER @value>=%d SORTBY 4 @value DESC @__key ASC LIMIT %d %d",
		least, p.offset, p.limit)
	value := func(d *document) int { return 2*d.rank + len(strings.Join(d.title, " ")) }
	return aggregation(text, pipeline, func(matching []*document) (rows []row) {
		slices.SortFunc(matching, func(a, b *document) int { return cmp.Or(value(b)-value(a), cmp.Compare(a.key, b.key)) })
		for i, d := range matching {
			if value(d) >= least && i >= p.offset && len(rows) < p.limit {
				rows = append(rows, row{"__key": d.key, "value": value(d)})
			}
		}
		return rows
	})
}
