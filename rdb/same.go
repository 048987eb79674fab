package rdb

import (
	"bytes"
	"iter"
	"math"

	"clusternode/internal/listpack"
	"clusternode/object"
	"clusternode/resp"
)

// Servers of today write listpacks in which every element has the shortest of
// its forms, which is the one that we would give it. Such a listpack is taken as
// it is; any other is packed anew, so that equal elements are equal bytes.

// canonical checks a listpack from end to end and reports whether all in it has
// the form that we would write.
func (r *Reader) canonical(lp []byte) (n int, same bool, err error) {
	return r.canonicalFrom(lp, listpack.HeaderSize, 0)
}

// canonicalFrom is canonical if some entries before pos have been checked.
func (r *Reader) canonicalFrom(lp []byte, pos, checked int) (n int, same bool, err error) {
	n, same, ok := listpack.Canonical(lp, pos, checked)
	if !ok {
		return n, false, r.corrupt("invalid listpack of %d bytes at entry %d", len(lp), n)
	}
	return n, same, nil
}

// kept is a listpack that lies in the input, as a value.
func (d *decoder) kept(lp []byte) []byte {
	if d.passing {
		return lp
	}
	return bytes.Clone(lp)
}

// packedAsIs reads a value that is a listpack of at most limit elements of step
// entries. It is a value as it is, or v.Bytes is nil and its entries are those of
// elements.
func (d *decoder) packedAsIs(t object.Type, step, limit int) (v Value, n int, elements iter.Seq[[]byte], err error) {
	lp, err := d.listpackString()
	if err != nil {
		return v, 0, nil, err
	}
	n, same, err := d.canonical(lp)
	switch {
	case err != nil:
	case n == 0:
		err = d.empty()
	case n%step != 0:
		err = d.corrupt("invalid collection of %d elements", n)
	}
	if err != nil || !same || n/step > limit || t == object.TypeZSet && !ordered(lp) {
		return v, n, packElements(lp), err
	}
	if !distinct(lp, n, step) {
		return v, 0, nil, d.corrupt("duplicate element")
	}
	return Value{Type: t, Enc: object.EncListpack, Bytes: d.kept(lp)}, n, nil, nil
}

// ordered reports whether the members of a listpack of members and scores, whose
// elements have their shortest forms, ascend, and whether the scores have the
// form that we would write.
func ordered(lp []byte) bool {
	last, lastAt := math.Inf(-1), -1
	for at := listpack.HeaderSize; at < len(lp)-1; {
		size, short := listpack.ShortString(lp[at])
		scoreAt := at + size + 2
		if !short {
			scoreAt = at + listpack.Size(lp, at)
		}
		if scoreAt == len(lp)-1 {
			return false
		}
		score, ok, next := 0.0, false, 0
		if size, short := listpack.ShortString(lp[scoreAt]); short {
			score, ok = shortDecimal(lp[scoreAt+1 : scoreAt+1+size])
			next = scoreAt + size + 2
		}
		if !ok {
			score, ok = writtenScore(listpack.Get(lp, scoreAt))
			next = scoreAt + listpack.Size(lp, scoreAt)
		}
		if !ok || score < last || score == last && lastAt >= 0 && !before(listpack.Get(lp, lastAt), listpack.Get(lp, at)) {
			return false
		}
		last, lastAt, at = score, at, next
	}
	return true
}

// writtenScore is a score, if it is written as we write it.
func writtenScore(v listpack.Value) (f float64, ok bool) {
	if v.IsInt {
		f = float64(v.N)
		return f, math.Abs(f) <= math.MaxInt64/2 && int64(f) == v.N
	}
	if f, ok = parseScore(v.S); !ok || f == 0 {
		return f, false
	}
	var text [64]byte
	return f, string(resp.AppendDouble(text[:0], f)) == string(v.S)
}

// shortDecimal reads a number such as -12.5: up to 15 digits, of which 1 to 6 follow the point, without
// needless zeros. No shorter text has the same value, and one division rounds it correctly.
func shortDecimal(text []byte) (f float64, ok bool) {
	sign := 1.0
	if len(text) > 0 && text[0] == '-' {
		sign, text = -1, text[1:]
	}
	if len(text) < 3 || len(text) > 16 || text[len(text)-1] == '0' || text[0] == '0' && text[1] != '.' {
		return 0, false
	}
	digits, decimals := int64(0), 0
	for i, c := range text {
		switch {
		case c-'0' <= 9:
			digits = digits*10 + int64(c-'0')
		case c == '.' && decimals == 0 && i > 0 && i < len(text)-1:
			decimals = len(text) - 1 - i
		default:
			return 0, false
		}
	}
	if decimals < 1 || decimals >= len(powersOfTen) {
		return 0, false
	}
	return sign * float64(digits) / powersOfTen[decimals], true
}

var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6}

// before reports whether a member comes before another one of the same score.
func before(a, b listpack.Value) bool {
	var x, y [20]byte
	if a.IsInt {
		a.S = a.Append(x[:0])
	}
	if b.IsInt {
		b.S = b.Append(y[:0])
	}
	return bytes.Compare(a.S, b.S) < 0
}
