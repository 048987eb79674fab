package aggregate

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"unsafe"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/tenant"
)

// Row is a document or a group in the pipeline.
type Row struct {
	Key    string // empty for a group
	Values []expr.Value
	// Reference passes unchanged through a plan of Ordering.
	Reference string
	// rank is the row's position after the previous stage. It is 0 in the rows of a shard.
	rank int
}

// compareArrival is the order of rows that are not sorted, or that sort equally.
func compareArrival(a, b *Row) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), index.CompareKeys(a.Key, b.Key))
}

func (r *Row) size() int64 {
	size := int64(unsafe.Sizeof(*r)) + int64(len(r.Key)+len(r.Reference))
	for i := range r.Values {
		size += r.Values[i].Size()
	}
	return size
}

// Result is the output of a pipeline.
type Result struct {
	// Total counts the rows or groups before LIMIT and MAX.
	Total int
	Rows  []Row
	// Bytes estimates the memory of Rows.
	Bytes int64
}

// A sink ends a stage.
type sink interface {
	// add copies what it keeps of the row.
	add(ctx context.Context, row *Row) error
	// encode appends the state, which merge adds to that of another sink.
	encode(dst []byte) []byte
	merge(ctx context.Context, d *decoder) error
	finish() []Row
}

// budget limits the memory of a stage.
type budget struct {
	used, limit int64
	memory      *tenant.QueryMemory
	// compact is set while all references of a cursor are sorted. They are small when encoded, and not in the reply.
	compact bool
}

func (p *Plan) newBudget() budget {
	return budget{limit: p.maxBytes, memory: p.memory, compact: p.stages[0].kept != nil && p.window == nil}
}

func (b *budget) check(extra int64) error {
	if b.limit > 0 && b.used+extra > b.limit {
		return fmt.Errorf("the aggregation needs more than %d bytes of memory; load fewer fields, add LIMIT, or raise search-max-query-memory", b.limit)
	}
	if b.compact {
		return b.memory.Use((b.used + extra) / 2)
	}
	return b.memory.Use(b.used + extra)
}

func (b *budget) charge(n int64) error {
	b.used += n
	return b.check(0)
}

// Partial is a running stage. Only one goroutine may use it.
type Partial struct {
	plan          *Plan
	stage         *stage
	sink          sink
	budget        budget
	passed        int // the rows that have passed the filters
	row, narrowed Row
}

func (p *Plan) start(s *stage) *Partial {
	r := &Partial{plan: p, stage: s, budget: p.newBudget()}
	r.row.Values = make([]expr.Value, len(s.columns.names))
	if s.grouping != nil {
		r.sink = newGrouper(s.grouping, &r.budget)
	} else if s.kept != nil {
		r.sink = &arranger{arrangement: s.arrangement, width: len(s.kept), references: true, budget: &r.budget}
	} else {
		r.sink = &arranger{arrangement: s.arrangement, width: len(r.row.Values), budget: &r.budget}
	}
	return r
}

// Shard starts the part of the pipeline that runs on a shard.
func (p *Plan) Shard() *Partial { return p.start(&p.stages[0]) }

// Skip reports whether the document with this key is beyond LIMIT whatever its values are. It is
// then counted, and the caller must not add it.
func (r *Partial) Skip(key string) bool {
	if r.plan.window.precedes(key) {
		return true
	}
	a, ok := r.sink.(*arranger)
	needsTotal := r.plan.window == nil || !r.plan.window.Continues
	skip := ok && len(a.by) == 0 && !(r.stage.filters && needsTotal) && a.beyondEnd(&Row{Key: key})
	if skip {
		r.passed++
	}
	return skip
}

// Add passes a document with the values of Plan.Inputs through the stage. It copies the slice.
func (r *Partial) Add(ctx context.Context, row Row) error {
	if len(row.Values) != len(r.plan.inputColumns) {
		return errCorrupt
	}
	clear(r.row.Values)
	for i, column := range r.plan.inputColumns {
		r.row.Values[column] = row.Values[i]
	}
	r.row.Key, r.row.Reference, r.row.rank = row.Key, row.Reference, row.rank
	return r.process(ctx)
}

func (r *Partial) process(ctx context.Context) error {
	var computed int64
	for _, op := range r.stage.operations {
		v, err := op.expression.Eval(ctx, r.row.Values)
		if err != nil {
			return err
		}
		if op.column == noColumn {
			if !v.True() {
				return nil
			}
			continue
		}
		r.row.Values[op.column] = v
		computed += v.Size()
		if err := r.budget.check(computed); err != nil {
			return err
		}
	}
	r.passed++
	return r.sink.add(ctx, r.narrow())
}

// Encode returns the shard's part for Plan.Merge.
func (r *Partial) Encode() []byte { return r.sink.encode(binary.AppendUvarint(nil, uint64(r.passed))) }

// Merge combines the parts of all shards, and runs the rest of the pipeline.
func (p *Plan) Merge(ctx context.Context, parts [][]byte) (*Result, error) {
	r := p.Shard()
	for _, part := range parts {
		d := decoder{Reader: varint.Reader{Rest: part}}
		r.passed += d.integer()
		if err := cmp.Or(r.sink.merge(ctx, &d), d.Err(errCorrupt)); err != nil {
			return nil, err
		}
	}
	return p.finish(ctx, r)
}

// Run runs the whole pipeline on rows with the values of Inputs. They keep their order unless a
// step changes it.
func (p *Plan) Run(ctx context.Context, rows []Row) (*Result, error) {
	r := p.Shard()
	for i, row := range rows {
		row.rank = i
		if err := cmp.Or(ctx.Err(), r.Add(ctx, row)); err != nil {
			return nil, err
		}
	}
	return p.finish(ctx, r)
}

// finish runs the stages after the first one.
func (p *Plan) finish(ctx context.Context, r *Partial) (*Result, error) {
	result := &Result{Total: r.passed}
	r.finishInto(result)
	for i := 1; i < len(p.stages); i++ {
		r = p.start(&p.stages[i])
		for rank, row := range result.Rows {
			p.stages[i-1].widen(r.row.Values, row.Values)
			r.row.Key, r.row.Reference, r.row.rank = row.Key, row.Reference, rank
			if err := cmp.Or(ctx.Err(), r.process(ctx)); err != nil {
				return nil, err
			}
			result.Rows[rank] = Row{}
		}
		r.finishInto(result)
	}
	if p.maxRows > 0 && p.resultRows(result) > p.maxRows {
		return nil, fmt.Errorf("the result has more than %d rows; add LIMIT, or raise search-max-aggregate-results", p.maxRows)
	}
	for i := range result.Rows {
		result.Bytes += result.Rows[i].size()
	}
	room := p.newBudget()
	return result, room.check(result.Bytes + p.nameBytes(result.Rows))
}

// nameBytes returns the size of the names that a reply repeats in each row.
func (p *Plan) nameBytes(rows []Row) (bytes int64) {
	if p.stages[0].kept != nil {
		return 0
	}
	for i := range rows {
		for column, v := range rows[i].Values {
			if v.Kind != expr.Missing {
				bytes += int64(len(p.output.names[column]))
			}
		}
	}
	return bytes
}

func (r *Partial) finishInto(result *Result) {
	result.Rows = r.sink.finish()
	if r.stage.grouping != nil {
		result.Total = len(result.Rows)
	} else if r.stage.filters {
		result.Total = r.passed
	}
}
