package metrics

import (
	"math"
	"strconv"
	"strings"

	"clusternode/internal/encoding/safetext"
)

// Value is what a figure is at one moment. It has a form for INFO and, unless
// it is a text, a number for Prometheus.
type Value struct {
	form     form
	decimals int8
	n        int64
	f        float64
	s        string
}

type form uint8

const (
	whole form = iota
	fraction
	percent
	word
	status
)

// Int is a whole number.
func Int(n int64) Value { return Value{n: n} }

// Flag is 1 or 0.
func Flag(on bool) Value {
	if on {
		return Int(1)
	}
	return Int(0)
}

// Float is a number with so many decimals in INFO.
func Float(f float64, decimals int) Value {
	return Value{form: fraction, f: f, decimals: int8(decimals)}
}

// Percent is a number of percents that INFO prints as "12.34%".
func Percent(f float64) Value { return Value{form: percent, f: f} }

// Text is a word that has no number.
func Text(s string) Value { return Value{form: word, s: s} }

// Status is "ok" or "err" in INFO, 1 or 0 as a number.
func Status(ok bool) Value {
	v := Value{form: status, s: "err"}
	if ok {
		v.n, v.s = 1, "ok"
	}
	return v
}

// Append appends the value as INFO prints it.
func (v Value) Append(b []byte) []byte {
	switch v.form {
	case whole:
		return appendInt(b, v.n)
	case fraction:
		return appendFixed(b, v.f, int(v.decimals))
	case percent:
		return append(appendFixed(b, v.f, 2), '%')
	}
	return appendWord(b, v.s)
}

func appendWord(b []byte, s string) []byte {
	if plain(s) {
		return append(b, s...)
	}
	// Clients parse a value that has both separators as a list of fields.
	if strings.Contains(s, ",") && strings.Contains(s, "=") {
		return append(b, safetext.Field(s)...)
	}
	return append(b, safetext.Line(s)...)
}

// appendField appends the value as one field of a row.
func (v *Value) appendField(b []byte) []byte {
	if v.s != "" {
		if plain(v.s) {
			return append(b, v.s...)
		}
		return Text(safetext.Field(v.s)).Append(b)
	}
	return v.Append(b)
}

// Number is the value for Prometheus; a text is 0.
func (v Value) Number() float64 {
	switch v.form {
	case fraction, percent:
		return v.f
	case word:
		return 0
	}
	return float64(v.n)
}

// Human prints bytes as INFO's fields for people do: "1.50M".
func Human(n int64) string { return string(appendHuman(make([]byte, 0, 16), n)) }

func appendHuman(b []byte, n int64) []byte {
	for i, letter := range []byte("TGMK") {
		if size := int64(1) << (40 - 10*i); n >= size {
			return append(appendFixed(b, float64(n)/float64(size), 2), letter)
		}
	}
	return append(appendInt(b, n), 'B')
}

// appendFixed is strconv.AppendFloat with the format 'f', and faster for common values.
func appendFixed(b []byte, f float64, decimals int) []byte {
	if decimals < 1 || decimals > 6 {
		return strconv.AppendFloat(b, f, 'f', decimals, 64)
	}
	if math.Float64bits(f) == 0 {
		return append(b, "0.000000"[:2+decimals]...)
	}
	scale := math.Pow10(decimals)
	scaled := f * scale // below 1e12, its error is less than 0.001
	rounded := math.Floor(scaled + 0.5)
	if math.Signbit(f) || !(scaled < 1e12) || math.Abs(scaled-rounded) > 0.499 {
		return strconv.AppendFloat(b, f, 'f', decimals, 64)
	}
	n, unit := int64(rounded), int64(scale)
	b = appendInt(b, n/unit)
	point := len(b)
	b = appendInt(b, unit+n%unit) // the leading 1 keeps the zeros, and becomes the point
	b[point] = '.'
	return b
}
