package execute

import (
	"cmp"
	"maps"
	"slices"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shard"
)

// fused is a document with the scores of FT.HYBRID. That of a clause which lacks it is missing.
type fused struct {
	*shard.Document
	scores [plan.Combined + 1]expr.Value
}

// fuse combines the two rankings of FT.HYBRID into rows, the best first.
func fuse(p *plan.Plan, text, similar []*shard.Document) []aggregate.Row {
	combine := &p.Hybrid.Combine
	byKey := make(map[string]*fused, len(text)+len(similar))
	add := func(d *shard.Document, clause, rank int, score, weight float64) {
		f := byKey[d.Key]
		if f == nil {
			f = &fused{Document: d}
			byKey[d.Key] = f
		}
		share := 1 / (combine.Constant + float64(rank))
		if combine.Linear {
			share = weight * score
		}
		f.scores[clause] = expr.Num(score)
		f.scores[plan.Combined] = expr.Num(f.scores[plan.Combined].Num + share)
		if p.Cursor != nil { // each clause has its own cursor
			f.scores[plan.Combined] = f.scores[clause]
		}
	}
	for i, d := range text {
		add(d, plan.Main, i+1, d.Score, combine.Alpha)
	}
	metric := p.Def.Fields[p.Def.FieldIndex(p.Hybrid.Similarity.Field)].Vector.Metric
	for i, d := range similar {
		add(d, plan.Similar, i+1, similarity(metric, d.Distances[0]), combine.Beta)
	}

	ranking := slices.SortedFunc(maps.Values(byKey), func(a, b *fused) int {
		return cmp.Or(cmp.Compare(b.scores[plan.Combined].Num, a.scores[plan.Combined].Num), index.CompareKeys(a.Key, b.Key))
	})
	rows := make([]aggregate.Row, len(ranking))
	for i, f := range ranking {
		rows[i] = rowOf(p, f.Document)
		for j, column := range p.Columns {
			if column.Origin == plan.Fused {
				rows[i].Values[j] = f.scores[column.Index]
			}
		}
	}
	return rows
}

// similarity turns a distance into a score that is higher for nearer vectors.
func similarity(metric schema.Metric, distance float64) float64 {
	if metric == schema.L2 {
		return 1 / (1 + distance)
	}
	return 1 - distance/2
}
