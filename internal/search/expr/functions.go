package expr

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/encoding/geo"
)

// function has the bounds for its number of arguments, and either apply or lazy.
type function struct {
	least, most int
	apply       func(args []Value) (Value, error)
	lazy        func(args []evaluator) evaluator
}

func (f function) arity() string {
	if f.least == f.most {
		return strconv.Itoa(f.least)
	}
	return fmt.Sprintf("between %d and %d", f.least, f.most)
}

func plain(least, most int, apply func([]Value) (Value, error)) function {
	return function{least: least, most: most, apply: apply}
}

var functions = sync.OnceValue(func() map[string]function {
	return map[string]function{
		"exists":    plain(1, 1, func(a []Value) (Value, error) { return boolean(!a[0].Absent()), nil }),
		"case":      {least: 3, most: 3, lazy: choose},
		"to_number": plain(1, 1, toNumber),
		"to_str":    plain(1, 1, func(a []Value) (Value, error) { return Str(a[0].Text()), nil }),

		"abs":   numeric(math.Abs),
		"ceil":  numeric(math.Ceil),
		"floor": numeric(math.Floor),
		"exp":   numeric(math.Exp),
		"log":   numeric(math.Log),
		"log2":  numeric(math.Log2),
		"sqrt":  numeric(math.Sqrt),

		"upper":      changeCase(strings.ToUpper),
		"lower":      changeCase(strings.ToLower),
		"strlen":     textual(1, 1, func(s string, _ []Value) (Value, error) { return Num(float64(len(s))), nil }),
		"startswith": textual(2, 2, startsWith),
		"contains":   textual(2, 2, contains),
		"substr":     textual(3, 3, substring),
		"split":      textual(1, 3, split),
		"format":     textual(1, maxOperands, format),

		"timefmt":     plain(1, 2, formatTime),
		"parsetime":   textual(2, 2, parseTime),
		"minute":      calendar(func(t time.Time) int64 { return t.Truncate(time.Minute).Unix() }),
		"hour":        calendar(func(t time.Time) int64 { return t.Truncate(time.Hour).Unix() }),
		"day":         calendar(func(t time.Time) int64 { return t.Truncate(24 * time.Hour).Unix() }),
		"month":       calendar(func(t time.Time) int64 { return time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC).Unix() }),
		"year":        calendar(func(t time.Time) int64 { return int64(t.Year()) }),
		"dayofweek":   calendar(func(t time.Time) int64 { return int64(t.Weekday()) }),
		"dayofmonth":  calendar(func(t time.Time) int64 { return int64(t.Day()) }),
		"dayofyear":   calendar(func(t time.Time) int64 { return int64(t.YearDay() - 1) }),
		"monthofyear": calendar(func(t time.Time) int64 { return int64(t.Month() - 1) }),

		"geodistance": plain(2, 4, geoDistance),
	}
})

func (f function) bind(name string, args []evaluator) evaluator {
	if f.lazy != nil {
		return f.lazy(args)
	}
	return func(ctx context.Context, row []Value) (result Value, err error) {
		values := make([]Value, len(args))
		var size int64
		for i, arg := range args {
			if size > maxResult {
				return null, fmt.Errorf("%s: %w", name, errTooLarge)
			}
			if values[i], err = arg(ctx, row); err != nil {
				return null, err
			}
			size += values[i].Size()
		}
		if err := ctx.Err(); err != nil {
			return null, err
		}
		if result, err = f.apply(values); err != nil {
			return null, fmt.Errorf("%s: %w", name, err)
		}
		return result, nil
	}
}

func choose(args []evaluator) evaluator {
	return func(ctx context.Context, row []Value) (Value, error) {
		condition, err := args[0](ctx, row)
		switch {
		case err != nil:
			return null, err
		case condition.True():
			return args[1](ctx, row)
		}
		return args[2](ctx, row)
	}
}

func toNumber(args []Value) (Value, error) {
	if args[0].Absent() {
		return null, nil
	}
	x, ok := args[0].Float()
	if !ok {
		if args[0].Kind == String {
			return null, fmt.Errorf("cannot convert string '%s' to a number", clip(args[0].Str))
		}
		return null, notNumber(args[0])
	}
	return Num(x), nil
}

func numeric(apply func(float64) float64) function {
	return plain(1, 1, func(args []Value) (Value, error) {
		x, ok := args[0].Float()
		if !ok {
			return Num(math.NaN()), nil
		}
		return Num(apply(x)), nil
	})
}

// geoDistance returns meters, rounded to centimeters.
func geoDistance(args []Value) (Value, error) {
	from, args, okFrom := cutPoint(args)
	to, args, okTo := cutPoint(args)
	if !okFrom || !okTo || len(args) > 0 {
		return Num(math.NaN()), nil
	}
	return Num(math.Round(geo.Distance(from, to)*100) / 100), nil
}

// cutPoint takes a point from the arguments: a string "longitude,latitude", or two numbers.
func cutPoint(args []Value) (p geo.Point, rest []Value, ok bool) {
	var lon, lat Value
	if len(args) == 0 {
		return p, nil, false
	} else if i := strings.IndexAny(args[0].Str, ", "); i >= 0 {
		lon, lat, rest = Str(args[0].Str[:i]), Str(strings.Trim(args[0].Str[i:], ", ")), args[1:]
	} else if len(args) > 1 {
		lon, lat, rest = args[0], args[1], args[2:]
	}
	x, y, err := numbers(lon, lat)
	return geo.Point{Lon: x, Lat: y}, rest, err == nil && math.Abs(x) <= 180 && math.Abs(y) <= 90
}
