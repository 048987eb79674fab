package aggregate

import (
	"context"
	"math"
	"slices"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
)

// Without GROUPBY, each row of the result depends on one document alone. Such a pipeline can run in two
// passes: the plan of Ordering selects and orders the documents, and Complete later makes the row of each.

// Window is a part of the documents of a pipeline that keeps them in the order of their keys.
type Window struct {
	Count     int
	Continues bool // the window begins after the key After, instead of at the start of the result
	After     string
}

// Discards reports whether a pipeline without GROUPBY may hold rows that are not in its result.
func (p *Plan) Discards() bool {
	a := p.stages[0].arrangement
	return a.offset > 0 || a.end < math.MaxInt || len(p.selecting()) > 1
}

// selecting returns the stages up to the last one that removes or reorders rows, but at least one.
func (p *Plan) selecting() []stage {
	stages := p.stages
	for len(stages) > 1 {
		last := stages[len(stages)-1]
		keepsAll := !last.filters && last.arrangement.offset == 0 && last.arrangement.end == math.MaxInt
		if !keepsAll || len(last.arrangement.by) > 0 {
			break
		}
		stages = stages[:len(stages)-1]
	}
	return stages
}

// Windows reports whether Ordering can return a pipeline without GROUPBY one Window at a time. It also
// returns the most rows that all windows together may have.
func (p *Plan) Windows() (rows int, ok bool) {
	stages := p.selecting()
	a := stages[0].arrangement
	return a.end - a.offset, len(stages) == 1 && len(a.by) == 0
}

// Ordering returns a plan whose rows have only their Key and Reference, and which inputs it reads.
// The pipeline must have no GROUPBY. The window is ignored unless Windows is true.
func (p *Plan) Ordering(w Window) (ordering *Plan, needed []bool) {
	o := *p
	o.stages = slices.Clone(p.selecting())
	live := map[int]bool{} // the columns that a later step reads
	for i := len(o.stages) - 1; i >= 0; i-- {
		o.stages[i].keepOnly(live)
		o.stages[i].dropUnusedOperations(live)
	}
	for _, column := range p.inputColumns {
		needed = append(needed, live[column])
	}
	if rows, ok := p.Windows(); ok {
		o.window, o.windowsRows = &w, rows
		a := o.stages[0].arrangement
		if w.Continues {
			a.offset, a.end = 0, w.Count
		} else {
			a.end = a.offset + min(rows, w.Count)
		}
	}
	return &o, needed
}

// keepOnly adds the sort columns to the live ones, and lets the stage's sink hold no others.
func (s *stage) keepOnly(live map[int]bool) {
	a := *s.arrangement
	for _, by := range a.by {
		live[by.column] = true
	}
	s.kept = make([]int, 0, len(live))
	for column := range live {
		s.kept = append(s.kept, column)
	}
	slices.Sort(s.kept)
	a.by = slices.Clone(a.by)
	for i := range a.by {
		a.by[i].column, _ = slices.BinarySearch(s.kept, a.by[i].column)
	}
	s.arrangement = &a
}

// dropUnusedOperations changes live to the columns that are needed before the stage.
func (s *stage) dropUnusedOperations(live map[int]bool) {
	var used []operation
	for _, op := range slices.Backward(s.operations) {
		if op.column != noColumn && !live[op.column] {
			continue
		}
		delete(live, op.column)
		for _, column := range op.expression.Columns() {
			live[column] = true
		}
		used = append(used, op)
	}
	slices.Reverse(used)
	s.operations = used
}

// precedes reports whether a key belongs to an earlier window.
func (w *Window) precedes(key string) bool {
	return w != nil && w.Continues && index.CompareKeys(key, w.After) <= 0
}

// resultRows returns the number of rows that MaxRows applies to.
func (p *Plan) resultRows(r *Result) int {
	if p.window == nil || p.window.Continues {
		return len(r.Rows)
	}
	return min(p.windowsRows, r.Total-p.stages[0].arrangement.offset)
}

// Complete makes the rows of documents that Ordering has selected, from the values of Inputs. It leaves
// out those that no longer pass a FILTER.
func (p *Plan) Complete(ctx context.Context, rows []Row) (*Result, error) {
	all := stage{columns: p.output, arrangement: &arrangement{end: math.MaxInt}}
	for _, s := range p.stages {
		all.operations = append(all.operations, s.operations...)
	}
	single := *p
	single.stages = []stage{all}
	return single.Run(ctx, rows)
}

// narrow returns the row with only the values that the stage keeps.
func (r *Partial) narrow() *Row {
	if r.stage.kept == nil {
		return &r.row
	}
	values := r.narrowed.Values[:0]
	for _, column := range r.stage.kept {
		values = append(values, r.row.Values[column])
	}
	r.narrowed = r.row
	r.narrowed.Values = values
	return &r.narrowed
}

// widen copies the values of a row of the stage's result into their columns.
func (s *stage) widen(dst, values []expr.Value) {
	if s.kept == nil {
		clear(dst[copy(dst, values):])
		return
	}
	clear(dst)
	for i, column := range s.kept {
		dst[column] = values[i]
	}
}
