package aggregate

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/search/expr"
)

// reducer is a REDUCE clause.
type reducer struct {
	column int // noColumn for COUNT
	start  func() state
}

func (r reducer) operand(row *Row) expr.Value {
	if r.column == noColumn {
		return expr.Num(1)
	}
	return row.Values[r.column]
}

// state is what a reducer holds for one group. add and merge return the bytes by which it grew.
type state interface {
	add(v expr.Value, row *Row) int64
	encode(dst []byte) []byte
	merge(d *decoder) int64
	result() expr.Value
}

type resolver func(property string) (column int, err error)

const maxSample = 1000

func newReducer(call reduceCall, resolve resolver) (r reducer, err error) {
	args, wanted := call.args, 1
	switch call.name {
	case "COUNT":
		r.start, wanted = func() state { return &total{} }, 0
	case "SUM":
		r.start = func() state { return &total{} }
	case "AVG":
		r.start = func() state { return &average{} }
	case "STDDEV":
		r.start = func() state { return &deviation{} }
	case "MIN":
		r.start = func() state { return &extreme{math.Inf(1), math.Min} }
	case "MAX":
		r.start = func() state { return &extreme{math.Inf(-1), math.Max} }
	case "COUNT_DISTINCT":
		r.start = func() state { return distinct{} }
	case "COUNT_DISTINCTISH":
		r.start = newEstimate
	case "TOLIST":
		r.start = func() state { return list{distinct{}} }
	case "QUANTILE":
		var q float64
		q, err = call.number(1)
		r.start, wanted = func() state { return &quantile{q: q} }, 2
	case "RANDOM_SAMPLE":
		var size float64
		size, err = call.number(maxSample)
		r.start, wanted = func() state { return &sample{size: int(size)} }, 2
	case "FIRST_VALUE":
		by := sortColumn{column: noColumn}
		if len(args) > 1 {
			by, err = parseBy(args[1:], resolve)
			args = args[:1]
		}
		r.start = func() state { return &first{by: by} }
	default:
		return r, badArguments("REDUCE", "the reducer `"+clip(call.name)+"` is not supported")
	}
	switch {
	case len(args) > 0 && wanted == 0:
		return r, badArguments(call.name, "Count accepts 0 values only")
	case len(args) != wanted:
		return r, badArguments(call.name, fmt.Sprintf("the number of arguments must be %d", wanted))
	case err != nil:
		return r, err
	case wanted == 0:
		r.column = noColumn
	default:
		r.column, err = resolve(args[0])
	}
	return r, err
}

// number returns the second argument.
func (c reduceCall) number(most float64) (float64, error) {
	if len(c.args) > 1 {
		if x, err := strconv.ParseFloat(c.args[1], 64); err == nil && x >= 0 && x <= most {
			return x, nil
		}
	}
	return 0, badArguments(c.name, fmt.Sprintf("the second argument must be between 0 and %g", most))
}

func parseBy(args []string, resolve resolver) (by sortColumn, err error) {
	valid := len(args) == 2
	if len(args) == 3 {
		by.descending, valid = parseDirection(args[2])
	}
	if !valid || !strings.EqualFold(args[0], "BY") {
		return by, badArguments("FIRST_VALUE", "expected property [BY property [ASC | DESC]]")
	}
	by.column, err = resolve(args[1])
	return by, err
}
