package aggregate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"clusternode/internal/search/expr"
)

// grouping is a GROUPBY with its reducers.
type grouping struct {
	by       []int
	reducers []reducer
	most     int // groups; 0 means no limit
}

type group struct {
	values []expr.Value
	states []state
}

const (
	// entryBytes estimates the memory of a map entry or a reducer's state, without their contents.
	entryBytes = 64
	// maxGroupsPerRow limits the combinations of the elements of a row's arrays.
	maxGroupsPerRow = 1 << 20
)

// grouper is the sink of a grouping.
type grouper struct {
	*grouping
	budget *budget
	groups map[string]*group // by their encoded values

	values  []expr.Value // of the current group
	encoded []byte
}

func newGrouper(g *grouping, b *budget) *grouper {
	return &grouper{grouping: g, budget: b, groups: map[string]*group{}, values: make([]expr.Value, len(g.by))}
}

// current returns the group of g.values, which it creates if necessary.
func (g *grouper) current() *group {
	g.encoded = g.encoded[:0]
	for _, v := range g.values {
		g.encoded = appendValue(g.encoded, v)
	}
	found := g.groups[string(g.encoded)]
	if found == nil {
		found = &group{values: slices.Clone(g.values), states: make([]state, len(g.reducers))}
		for i, r := range g.reducers {
			found.states[i] = r.start()
		}
		g.groups[string(g.encoded)] = found
		g.budget.used += int64(len(g.encoded)+entryBytes*(1+len(g.reducers))) + expr.List(g.values).Size()
	}
	return found
}

// check returns an error if the query has ended, or the groups exceed a limit.
func (g *grouper) check(ctx context.Context) error {
	if g.most > 0 && len(g.groups) > g.most {
		return fmt.Errorf("GROUPBY has more than %d groups; narrow the query, or raise search-max-aggregate-groups (MAX_AGGREGATE_GROUPS)", g.most)
	}
	return cmp.Or(ctx.Err(), g.budget.check(0))
}

// add puts a row with arrays into one group for each combination of their elements.
func (g *grouper) add(ctx context.Context, row *Row) error {
	combinations := 1
	for _, column := range g.by {
		if combinations *= max(1, len(row.Values[column].List)); combinations > maxGroupsPerRow {
			return fmt.Errorf("a row belongs to more than %d groups", maxGroupsPerRow)
		}
	}
	for combination := range combinations {
		g.choose(row, combination)
		for i, s := range g.current().states {
			g.budget.used += s.add(g.reducers[i].operand(row), row)
		}
		if err := g.check(ctx); err != nil {
			return err
		}
	}
	return nil
}

// choose sets g.values to one combination of the row's values.
func (g *grouper) choose(row *Row, combination int) {
	for i, column := range g.by {
		v := row.Values[column]
		if n := len(v.List); n > 0 && v.Kind == expr.Array {
			v = v.List[combination%n]
			combination /= n
		} else if v.Absent() || v.Kind == expr.Array {
			v = expr.Value{Kind: expr.Null}
		}
		g.values[i] = canonical(v)
	}
}

func (g *grouper) encode(dst []byte) []byte {
	for encoded, group := range g.groups {
		dst = append(append(dst, groupMark), encoded...)
		for _, s := range group.states {
			dst = s.encode(dst)
		}
	}
	return dst
}

// groupMark starts an encoded group, which may have neither values nor states.
const groupMark = 1

func (g *grouper) merge(ctx context.Context, d *decoder) error {
	for len(d.Rest) > 0 {
		if d.integer() != groupMark {
			return errCorrupt
		}
		for i := range g.values {
			g.values[i] = d.value()
		}
		for _, s := range g.current().states {
			g.budget.used += s.merge(d)
		}
		if err := g.check(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (g *grouper) finish() []Row {
	rows := make([]Row, 0, len(g.groups))
	for _, group := range g.groups {
		values := slices.Grow(group.values, len(group.states))
		for _, s := range group.states {
			values = append(values, s.result())
		}
		rows = append(rows, Row{Values: values})
	}
	slices.SortFunc(rows, func(a, b Row) int { return slices.CompareFunc(a.Values, b.Values, compareGroups) })
	return rows
}

// compareGroups puts an absent value last, as SORTBY does, and distinguishes all values.
func compareGroups(a, b expr.Value) int {
	return cmp.Or(compareValues(a, b, false), expr.Compare(a, b))
}
