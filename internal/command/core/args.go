package core

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"unsafe"

	"clusternode/internal/encoding/decimal"
	"clusternode/resp"
	"clusternode/slots"
)

// IntArg reads an integer argument; ok is false after the error was replied.
func IntArg(c *Ctx, arg []byte) (n int64, ok bool) {
	return IntBetween(c, arg, math.MinInt64, math.MaxInt64, "")
}

// IntBetween reads an integer argument from lo to hi. text replaces both of
// the usual errors unless it is "".
func IntBetween(c *Ctx, arg []byte, lo, hi int64, text string) (n int64, ok bool) {
	n, text = ParseBetween(arg, lo, hi, text)
	if text != "" {
		c.W.Error(text)
		return 0, false
	}
	return n, true
}

// ParseBetween is IntBetween without a reply: problem is the error's text, ""
// if there is none.
func ParseBetween(arg []byte, lo, hi int64, text string) (n int64, problem string) {
	n, ok := resp.ParseInt(arg)
	switch {
	case ok && n >= lo && n <= hi:
		return n, ""
	case text != "":
		return 0, text
	case !ok:
		return 0, resp.ErrNotInteger
	case lo == 0:
		return 0, "ERR value is out of range, must be positive"
	}
	return 0, fmt.Sprintf("ERR value is out of range, value must between %d and %d", lo, hi)
}

// OnOff reads the argument ON or OFF; ok is false after the syntax error was
// replied.
func OnOff(c *Ctx, arg []byte) (on, ok bool) {
	switch {
	case EqualFold(arg, "on"):
		return true, true
	case EqualFold(arg, "off"):
		return false, true
	}
	c.W.Error(resp.ErrSyntax)
	return false, false
}

// SetClientFlag sets or clears modes of the client.
func SetClientFlag(c *Client, f ClientFlags, on bool) {
	if on {
		c.Flags |= f
	} else {
		c.Flags &^= f
	}
}

// ErrSlot is the error for an argument that is not a slot number.
const ErrSlot = "ERR Invalid or out of range slot"

// Decimal formats n in base 10.
func Decimal(n int64) string { return strconv.FormatInt(n, 10) }

// ParseSlotRanges reads pairs of slots up to the first word that is no number, and says how
// many words they are.
func ParseSlotRanges(args [][]byte) (set slots.Set, n int, problem string) {
	var ranges []slots.Range
	for ; n < len(args); n += 2 {
		first, ok := resp.ParseInt(args[n])
		if !ok {
			break
		}
		if n+1 == len(args) {
			return set, 0, "ERR No end slot for final slot range"
		}
		last, ok := resp.ParseInt(args[n+1])
		if !ok || min(first, last) < 0 || max(first, last) >= slots.Count {
			return set, 0, ErrSlot
		}
		if first > last {
			return set, 0, "ERR Start slot number " + Decimal(first) + " is greater than end slot number " + Decimal(last)
		}
		r := slots.Range{First: slots.Slot(first), Last: slots.Slot(last)}
		for _, o := range ranges {
			if r.First <= o.Last && o.First <= r.Last {
				return set, 0, "ERR Slot range " + Decimal(first) + "-" + Decimal(last) + " overlaps with previous range " +
					Decimal(int64(o.First)) + "-" + Decimal(int64(o.Last))
			}
		}
		ranges = append(ranges, r)
		set.AddRange(r)
	}
	if n == 0 {
		return set, 0, "ERR No slot ranges specified"
	}
	return set, n, ""
}

// CString is the part of an argument that C sees of it.
func CString(b []byte) []byte {
	if i := bytes.IndexByte(b, 0); i >= 0 {
		return b[:i]
	}
	return b
}

// ReadDouble is strconv.ParseFloat with the syntax of strtod, and no NaN.
func ReadDouble(b []byte) (float64, error) {
	if f, ok := decimal.Parse(b); ok {
		return f, nil
	}
	s := unsafe.String(unsafe.SliceData(b), len(b))
	switch s { // the usual ends of a range
	case "+inf", "+INF":
		return math.Inf(1), nil
	case "-inf", "-INF":
		return math.Inf(-1), nil
	}
	if bytes.ContainsAny(b, "_nN") && !bytes.ContainsAny(b, "iI") || bytes.IndexByte(b, '_') >= 0 {
		return 0, strconv.ErrSyntax
	}
	if i := bytes.IndexAny(b, "xX"); i >= 0 && !bytes.ContainsAny(b[i:], "pP") {
		s = string(b) + "p0" // Go wants an exponent of a hexadecimal number
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return f, err.(*strconv.NumError).Err
	}
	return f, nil
}
