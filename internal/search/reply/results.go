package reply

import (
	"time"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/resp"
)

// Rows are the results of a pipeline.
type Rows struct {
	Expand       bool // FORMAT EXPAND
	Total, Count int
	Row          func(i int) []aggregate.Property
	SortKey      func(i int) expr.Value // nil without WITHSORTKEYS
	// Keys has the key of each row's document, if a cursor must check that it still exists. Otherwise it is nil.
	Keys []string
}

// Aggregate writes the reply of FT.AGGREGATE without a cursor.
func Aggregate(w *resp.Writer, rows Rows, warnings []string) {
	parts := 1
	if rows.SortKey != nil {
		parts++
	}
	beginResults(w, rows.Total, rows.Count, parts, rows.Expand)
	for i := range rows.Count {
		beginResult(w, parts)
		if rows.SortKey != nil {
			label(w, "sortkey")
			rowSortKey(w, rows.SortKey(i))
		}
		label(w, "extra_attributes")
		if rows.Expand {
			expandedProperties(w, rows.Row(i))
		} else {
			properties(w, rows.Row(i))
		}
		endResult(w)
	}
	endResults(w, rows.Total, warnings)
}

// rowSortKey writes # and a number, or $ and a string.
func rowSortKey(w *resp.Writer, key expr.Value) {
	switch key.Kind {
	case expr.Number:
		w.BulkString("#" + key.Text())
	case expr.String:
		w.BulkString("$" + key.Str)
	default:
		w.Null()
	}
}

// Cursor writes rows, and the ID of the cursor that has the next ones, or 0.
func Cursor(w *resp.Writer, rows Rows, warnings []string, id uint64) {
	w.Array(2)
	Aggregate(w, rows, warnings)
	w.Int(int64(id))
}

// Hybrid writes the reply of FT.HYBRID.
func Hybrid(w *resp.Writer, rows Rows, warnings []string, elapsed time.Duration) {
	w.Map(4)
	w.SimpleString("total_results")
	w.Int(int64(rows.Total))
	w.SimpleString("results")
	w.Array(rows.Count)
	for i := range rows.Count {
		properties(w, rows.Row(i))
	}
	w.SimpleString("warnings")
	w.Strings(warnings)
	milliseconds(w, "execution_time", elapsed)
}

// HybridCursors writes the reply of FT.HYBRID with WITHCURSOR.
func HybridCursors(w *resp.Writer, search, similar uint64, warnings []string) {
	w.Map(3)
	w.SimpleString("SEARCH")
	w.Int(int64(search))
	w.SimpleString("VSIM")
	w.Int(int64(similar))
	w.SimpleString("warnings")
	w.Strings(warnings)
}

func milliseconds(w *resp.Writer, name string, d time.Duration) {
	w.SimpleString(name)
	w.Double(float64(d) / float64(time.Millisecond))
}

// beginResults starts a list of count results that have the same number of parts.
func beginResults(w *resp.Writer, total, count, parts int, expand bool) {
	if w.Proto != 3 {
		w.Array(1 + count*parts)
		w.Int(int64(total))
		return
	}
	w.Map(5)
	w.SimpleString("attributes")
	w.Array(0)
	w.SimpleString("format")
	if expand {
		w.SimpleString("EXPAND")
	} else {
		w.SimpleString("STRING")
	}
	w.SimpleString("results")
	w.Array(count)
}

func endResults(w *resp.Writer, total int, warnings []string) {
	if w.Proto == 3 {
		w.SimpleString("total_results")
		w.Int(int64(total))
		w.SimpleString("warning")
		w.Strings(warnings)
	}
}

func beginResult(w *resp.Writer, parts int) {
	if w.Proto == 3 {
		w.Map(parts + 1)
	}
}

func endResult(w *resp.Writer) {
	if w.Proto == 3 {
		w.SimpleString("values")
		w.Array(0)
	}
}

// label names the next part of a result. In RESP2, only its position identifies it.
func label(w *resp.Writer, name string) {
	if w.Proto == 3 {
		w.SimpleString(name)
	}
}

func properties(w *resp.Writer, list []aggregate.Property) {
	w.Map(len(list))
	for i := range list {
		w.BulkString(list[i].Name)
		value(w, list[i].Value)
	}
}

func value(w *resp.Writer, v expr.Value) {
	switch {
	case v.Absent():
		w.Null()
	case v.Kind == expr.Array:
		w.Array(len(v.List))
		for _, element := range v.List {
			value(w, element)
		}
	default:
		w.BulkString(v.Text())
	}
}
