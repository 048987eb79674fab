package reply

import (
	"strconv"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shard"
	"clusternode/resp"
)

// Search writes the reply of FT.SEARCH.
func Search(w *resp.Writer, p *plan.Plan, page shard.Page, warnings []string) {
	r := p.Search
	parts := 1
	for _, present := range []bool{r.WithScores, r.WithPayloads, r.WithSortKeys, !r.NoContent} {
		if present {
			parts++
		}
	}
	beginResults(w, page.Total, len(page.Documents), parts, p.Expand)
	fields := make([]aggregate.Property, 0, 16)
	for _, d := range page.Documents {
		beginResult(w, parts)
		label(w, "id")
		w.BulkString(d.Key)
		if r.WithScores {
			label(w, "score")
			score(w, p, d)
		}
		if r.WithPayloads {
			label(w, "payload")
			value(w, d.Values[p.ColumnOf(plan.Payload)])
		}
		if r.WithSortKeys {
			label(w, "sortkey")
			sortKey(w, p, d.SortKey)
		}
		if !r.NoContent {
			label(w, "extra_attributes")
			fields = appendFields(fields[:0], p, d)
			if p.Expand {
				expandedProperties(w, fields)
			} else {
				properties(w, fields)
			}
		}
		endResult(w)
	}
	endResults(w, page.Total, warnings)
}

func score(w *resp.Writer, p *plan.Plan, d *shard.Document) {
	if !p.Search.ExplainScore {
		w.Double(d.Score)
		return
	}
	w.Array(2)
	w.Double(d.Score)
	value(w, d.Values[p.ColumnOf(plan.Explanation)])
}

func appendFields(fields []aggregate.Property, p *plan.Plan, d *shard.Document) []aggregate.Property {
	for i := range p.Columns {
		column := &p.Columns[i]
		v := column.OfHit(&d.Hit)
		if column.Stored() {
			v = d.Values[i]
		}
		switch {
		case column.Origin == plan.AllFields:
			earlier := fields
			for pair := v.List; len(pair) >= 2; pair = pair[2:] {
				if !hasProperty(earlier, pair[0].Str) {
					fields = append(fields, aggregate.Property{Name: pair[0].Str, Value: pair[1]})
				}
			}
		case column.Origin == plan.Payload, column.Origin == plan.Explanation:
		case v.Kind == expr.String && column.Origin == plan.Text && p.Expand:
			fields = append(fields, aggregate.Property{Name: column.Name, Value: expr.MatchesOf(v.Str, v)})
		case v.Kind != expr.Missing:
			fields = append(fields, aggregate.Property{Name: column.Name, Value: v})
		}
	}
	return fields
}

func hasProperty(list []aggregate.Property, name string) bool {
	for i := range list {
		if list[i].Name == name {
			return true
		}
	}
	return false
}

// sortKey writes # and a number, or $ and a string.
func sortKey(w *resp.Writer, p *plan.Plan, key index.Scalar) {
	if key.Kind == index.Absent || p.Search.SortBy == "" {
		w.Null()
		return
	}
	if key.Kind == index.String {
		w.BulkString("$" + key.Text)
		return
	}
	order := p.Selections[plan.Main].Sort
	wholeHash := p.Def.On == schema.Hash && p.Search.Return == nil && !p.Search.NoContent
	if wholeHash && order.By == index.ByField && !p.Def.Fields[order.Index].Sortable {
		// Redis takes this sort key from the returned hash, in which it is a string.
		w.BulkString("$" + strconv.FormatFloat(key.Number, 'f', -1, 64))
		return
	}
	w.Bulk(resp.AppendDouble([]byte{'#'}, key.Number))
}
