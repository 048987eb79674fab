package shard

import (
	"cmp"
	"context"
	"slices"
	"time"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
)

// Aggregate implements Evaluator. It reads no keys if the index has all values of the pipeline.
func (l *Local) Aggregate(ctx context.Context, bestScore float64) (parts [][]byte, partial bool, err error) {
	start := time.Now()
	l.ownHits = true
	r, err := l.request(ctx, plan.Main, l.reader.Load)
	if err != nil {
		return nil, false, err
	}
	columns := l.plan.Columns
	loads := slices.ContainsFunc(columns, func(c plan.Column) bool { return c.Stored() && c.Origin != plan.Indexed })
	pipeline := l.plan.Pipeline.Shard()
	d := Document{Values: make([]expr.Value, len(columns))}
	rows := 0
	var references coder
	r.Skips = func(key string) bool {
		rows++
		return pipeline.Skip(key)
	}
	add := func(hit *index.Hit) error {
		if pipeline.Skip(hit.Key) { // the rows of its batch may have filled the page
			return nil
		}
		d.Hit = *hit
		if loads {
			l.budget = newBudget(l.plan) // the pipeline counts what it keeps
			if err := l.loadDocument(ctx, plan.Main, &d); err != nil || d.state == gone {
				return err
			}
		}
		if l.plan.Normalized {
			d.Score = plan.Normalize(d.Score, bestScore)
		}
		for i := range columns {
			switch column := &columns[i]; {
			case !column.Stored():
				d.Values[i] = column.OfHit(&d.Hit)
			case column.Origin == plan.Indexed && d.state != changed:
				d.Values[i] = scalarValue(hit.Column(column.Index))
			}
		}
		row := aggregate.Row{Key: d.Key, Values: d.Values}
		if l.plan.Ordering != nil {
			row.Reference = references.referenceOf(&d.Hit)
		}
		return pipeline.Add(ctx, row)
	}
	partial, err = l.untilPartial(ctx, func(ctx context.Context) error {
		var failure error
		err := l.reader.View().Each(ctx, r, func(hit *index.Hit) bool {
			failure = cmp.Or(add(hit), ctx.Err())
			return failure == nil
		})
		return cmp.Or(failure, err)
	})
	if err != nil {
		return nil, false, err
	}
	defer l.record("Pipeline", start, rows)
	return [][]byte{pipeline.Encode()}, partial, nil
}

func scalarValue(s index.Scalar) expr.Value {
	switch s.Kind {
	case index.Number:
		return expr.Num(s.Number)
	case index.String:
		return expr.Str(s.Text)
	}
	return expr.Value{}
}
