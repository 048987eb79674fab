package execute

import (
	"context"
	"slices"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/request"
	"clusternode/internal/search/shard"
)

func (c *call) evaluate(ctx context.Context, shards shard.Evaluator) (err error) {
	switch {
	case c.plan.Kind == request.KindTagValues:
		c.tags, err = shards.TagValues(ctx)
	case c.plan.Kind == request.KindSearch:
		c.page, err = c.selectMain(ctx, shards)
	case c.plan.Kind == request.KindHybrid:
		err = c.hybrid(ctx, shards)
	case c.plan.Selections[plan.Main].Query.KNN != nil:
		err = c.aggregateNearest(ctx, shards)
	default:
		err = c.aggregate(ctx, shards)
	}
	return err
}

// warnIf notes that the result of a clause is partial. Only FT.HYBRID names its clauses.
func (c *call) warnIf(partial bool, clause string) {
	if !partial {
		return
	}
	warning := timeoutText
	if c.plan.Hybrid != nil {
		warning += " (" + clause + ")"
	}
	c.warnings = slices.Compact(append(c.warnings, warning))
}

func (c *call) selectMain(ctx context.Context, shards shard.Evaluator) (shard.Page, error) {
	page, err := shards.Select(ctx, plan.Main)
	c.warnIf(page.Partial, "SEARCH")
	if err != nil || !c.plan.Normalized || len(page.Documents) == 0 {
		return page, err
	}
	best, err := c.bestScore(ctx, shards)
	for _, d := range page.Documents {
		best = max(best, d.Score)
	}
	for _, d := range page.Documents {
		c.plan.ExplainNormalization(d.Values, d.Score, best)
		d.Score = plan.Normalize(d.Score, best)
	}
	return page, err
}

// bestScore returns the divisor of normalized scores.
func (c *call) bestScore(ctx context.Context, shards shard.Evaluator) (float64, error) {
	if !c.plan.Normalized {
		return 0, nil
	}
	page, err := shards.Select(ctx, len(c.plan.Selections)-1)
	c.warnIf(page.Partial, "SEARCH")
	if err != nil || len(page.Documents) == 0 {
		return 0, err
	}
	return page.Documents[0].Score, nil
}

func (c *call) aggregate(ctx context.Context, shards shard.Evaluator) error {
	merged, err := c.merged(ctx, shards)
	if err == nil {
		c.rows[plan.Main] = c.output(merged)
	}
	return err
}

// merged runs the pipeline on the shards, and combines their parts.
func (c *call) merged(ctx context.Context, shards shard.Evaluator) (*aggregate.Result, error) {
	best, err := c.bestScore(ctx, shards)
	if err != nil {
		return nil, err
	}
	parts, partial, err := shards.Aggregate(ctx, best)
	if err != nil {
		return nil, err
	}
	c.warnIf(partial, "SEARCH")
	return c.plan.Pipeline.Merge(ctx, parts)
}

// aggregateNearest runs the whole pipeline here, because no shard knows which of its documents are
// among the K nearest.
func (c *call) aggregateNearest(ctx context.Context, shards shard.Evaluator) error {
	page, err := c.selectMain(ctx, shards)
	if err != nil {
		return err
	}
	return c.runPipeline(ctx, plan.Main, rowsOf(c.plan, page.Documents))
}

func (c *call) hybrid(ctx context.Context, shards shard.Evaluator) error {
	text, err := c.selectMain(ctx, shards)
	if err != nil {
		return err
	}
	similar, err := shards.Select(ctx, plan.Similar)
	if err != nil {
		return err
	}
	c.warnIf(similar.Partial, "VSIM")
	if c.plan.Cursor == nil {
		return c.runPipeline(ctx, plan.Main, fuse(c.plan, text.Documents, similar.Documents))
	}
	if err := c.runPipeline(ctx, plan.Main, fuse(c.plan, text.Documents, nil)); err != nil {
		return err
	}
	return c.runPipeline(ctx, plan.Similar, fuse(c.plan, nil, similar.Documents))
}

// rowOf completes the values of a document.
func rowOf(p *plan.Plan, d *shard.Document) aggregate.Row {
	row := aggregate.Row{Key: d.Key, Values: d.Values}
	if row.Values == nil {
		row.Values = make([]expr.Value, len(p.Columns))
	}
	for i, column := range p.Columns {
		if !column.Stored() {
			row.Values[i] = column.OfHit(&d.Hit)
		}
	}
	return row
}

func (c *call) runPipeline(ctx context.Context, into int, rows []aggregate.Row) error {
	r, err := c.plan.Pipeline.Run(ctx, rows)
	if err == nil {
		c.rows[into] = c.output(r)
	}
	return err
}

func (c *call) output(r *aggregate.Result) reply.Rows {
	present := c.plan.Presenter()
	rows := reply.Rows{Expand: c.plan.Expand, Total: r.Total, Count: len(r.Rows), Row: func(i int) []aggregate.Property {
		return present(c.plan.Pipeline.Output(r.Rows[i]))
	}}
	if c.plan.SortKeys {
		rows.SortKey = func(i int) expr.Value { return c.plan.Pipeline.SortKey(r.Rows[i]) }
	}
	if c.plan.Cursor != nil && !c.plan.Pipeline.Grouped() {
		rows.Keys = keysOf(r.Rows)
	}
	return rows
}
