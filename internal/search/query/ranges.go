package query

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/search/schema"
)

// brackets parses what follows the opening bracket of a numeric range, a circle or a vector range.
func (p *parser) brackets(name fieldName) Node {
	if p.keyword("VECTOR_RANGE") {
		return p.vectorRange(name)
	}
	if n := p.shapeClause(name); n != nil {
		return n
	}
	start := p.pos
	var args []string
	last := start
	for len(args) < 4 && !p.done() && !p.at("]") {
		last = p.pos
		args = append(args, splitAtDots(p.bound())...)
		p.skipSpaces()
	}
	p.expect("]")

	var (
		n     Node
		field int
		err   error
	)
	switch {
	case len(args) == 2, len(args) == 1 && !p.legacy() && !strings.HasPrefix(args[0], "("):
		field = p.resolve(name, schema.Numeric)
		n, err = newRange(field, args[0], args[len(args)-1])
	case len(args) == 4:
		field = p.resolve(name, schema.Geo)
		n, err = newRadius(field, args[0], args[1], args[2], args[3])
	default:
		start = last
		err = errors.New("expected [min max] or [longitude latitude radius unit]")
	}
	if err != nil {
		p.failAt(start, syntaxError, err.Error())
	}
	if err != nil || field < 0 {
		return &None{}
	}
	return n
}

// splitAtDots divides a range such as 0..inf, which Redis reads as two bounds because it ignores stray dots.
func splitAtDots(bound string) []string {
	if low, high, found := strings.Cut(bound, ".."); found && high != "" && !isDigit(high[0]) {
		return []string{low, high}
	}
	return []string{bound}
}

// bound reads a number, with a leading parenthesis if it is exclusive. A parameter may have a sign.
func (p *parser) bound() string {
	p.accept(",")
	exclusive := ""
	if p.accept("(") {
		exclusive = "("
	}
	negate := p.at("-")
	if signApart := p.peek(1) == '$' || isSpace(p.peek(1)); signApart && (negate || p.at("+")) {
		p.pos++
	} else {
		negate = false
	}
	value := p.argument()
	if !negate {
		return exclusive + value
	}
	if rest, negative := strings.CutPrefix(value, "-"); negative {
		return exclusive + rest
	}
	return exclusive + "-" + strings.TrimPrefix(value, "+")
}

// comparison parses an operator such as >= and its number. It returns nil if none comes next.
func (p *parser) comparison(name fieldName) Node {
	for _, operator := range []string{"==", "!=", ">=", "<=", ">", "<"} {
		if !p.accept(operator) {
			continue
		}
		p.needDialect2("a comparison")
		field, start := p.resolve(name, schema.Numeric), p.pos
		x, err := parseNumber(p.bound())
		if err != nil {
			p.failAt(start, syntaxError, err.Error())
		}
		r := &Range{Field: field, Min: x, Max: x, ExcludeMin: operator == ">", ExcludeMax: operator == "<"}
		switch operator[0] {
		case '>':
			r.Max = math.Inf(1)
		case '<':
			r.Min = math.Inf(-1)
		case '!':
			return &Not{r}
		}
		return r
	}
	return nil
}

func parseNumber(s string) (float64, error) {
	x, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(x) {
		return 0, fmt.Errorf("%s: `%s` is not a number", "Invalid numeric value", clip(s))
	}
	return x, nil
}

func newRange(field int, low, high string) (Node, error) {
	r := &Range{Field: field}
	low, r.ExcludeMin = strings.CutPrefix(low, "(")
	high, r.ExcludeMax = strings.CutPrefix(high, "(")
	var err error
	if r.Min, err = parseNumber(low); err != nil {
		return nil, fmt.Errorf("%s: %s. %w", "Bad lower range", clip(low), err)
	}
	if r.Max, err = parseNumber(high); err != nil {
		return nil, fmt.Errorf("%s: %s. %w", "Bad upper range", clip(high), err)
	}
	return r, nil
}

var metersPer = map[string]float64{"m": 1, "km": 1000, "mi": 1609.34, "ft": 0.3048}

func newRadius(field int, lon, lat, radius, unit string) (Node, error) {
	var numbers [3]float64
	for i, s := range []string{lon, lat, radius} {
		var err error
		if numbers[i], err = parseNumber(s); err != nil {
			return nil, fmt.Errorf("%s for <%s>: %w", "Bad arguments", [...]string{"lon", "lat", "radius"}[i], err)
		}
	}
	r := &Radius{Field: field, Lon: numbers[0], Lat: numbers[1], Unit: strings.ToLower(unit)}
	meters, known := metersPer[r.Unit]
	if !known {
		return nil, fmt.Errorf("%s: Unknown distance unit `%s`; the unit must be m, km, mi or ft", "Invalid GeoFilter unit", clip(unit))
	}
	r.Meters = numbers[2] * meters
	if math.Abs(r.Lon) > 180 || math.Abs(r.Lat) > 90 {
		return nil, errors.New("the longitude must be between -180 and 180, and the latitude between -90 and 90")
	}
	if r.Meters < 0 {
		return nil, fmt.Errorf("%s: it must not be negative", "Invalid GeoFilter radius")
	}
	return r, nil
}
