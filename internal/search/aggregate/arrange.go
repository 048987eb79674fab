package aggregate

import (
	"cmp"
	"context"
	"slices"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/expr"
)

// arrangement sorts rows, and keeps those from offset up to end.
type arrangement struct {
	by          []sortColumn
	offset, end int
}

type sortColumn struct {
	column     int
	descending bool
}

// compareValues puts an absent value last in either direction.
func compareValues(a, b expr.Value, descending bool) int {
	a, b = a.First(), b.First()
	if descending || a.Absent() || b.Absent() {
		return expr.Compare(b, a)
	}
	return expr.Compare(a, b)
}

func (a *arrangement) compare(x, y *Row) int {
	for _, by := range a.by {
		if order := compareValues(x.Values[by.column], y.Values[by.column], by.descending); order != 0 {
			return order
		}
	}
	return compareArrival(x, y)
}

// arranger is the sink of an arrangement. It holds at most twice as many rows as it needs.
type arranger struct {
	*arrangement
	width      int
	references bool // whether rows have a Reference
	budget     *budget
	rows       []Row
	// trimmed means that rows[:end] is sorted, so that rows[end-1] bounds the result.
	trimmed bool
}

func (a *arranger) beyondEnd(row *Row) bool {
	return a.end == a.offset || a.trimmed && a.compare(row, &a.rows[a.end-1]) > 0
}

func (a *arranger) add(_ context.Context, row *Row) error {
	if a.beyondEnd(row) {
		return nil
	}
	return a.keep(Row{Key: row.Key, Values: slices.Clone(row.Values), Reference: row.Reference, rank: row.rank})
}

func (a *arranger) keep(row Row) error {
	a.rows = append(a.rows, row)
	if len(a.rows)/2 >= a.end {
		a.trim()
	}
	return a.budget.charge(row.size())
}

func (a *arranger) trim() {
	slices.SortFunc(a.rows, func(x, y Row) int { return a.compare(&x, &y) })
	if len(a.rows) <= a.end {
		return
	}
	for _, row := range a.rows[a.end:] {
		a.budget.used -= row.size()
	}
	a.rows = slices.Delete(a.rows, a.end, len(a.rows))
	a.trimmed = true
}

func (a *arranger) encode(dst []byte) []byte {
	a.trim()
	for _, row := range a.rows {
		dst = AppendRow(dst, row)
		if a.references {
			dst = varint.AppendBytes(dst, row.Reference)
		}
	}
	return dst
}

func (a *arranger) merge(ctx context.Context, d *decoder) error {
	for len(d.Rest) > 0 {
		row := d.row()
		if a.references {
			row.Reference = d.Text()
		}
		if len(row.Values) != a.width {
			return errCorrupt
		}
		if err := cmp.Or(ctx.Err(), a.keep(row)); err != nil {
			return err
		}
	}
	return nil
}

func (a *arranger) finish() []Row {
	a.trim()
	return slices.Delete(a.rows, 0, min(a.offset, len(a.rows)))
}
