package document

import (
	"bytes"
	"cmp"
	"math"
	"math/big"
	"strconv"

	"clusternode/internal/datatype/json/dialect"
)

// Int returns a number if it is an Integer that fits. Integers go up to the maximum of uint64.
func (v Value) Int() (n int64, ok bool) {
	if v.tag() != Integer {
		return 0, false
	}
	n, err := strconv.ParseInt(string(v.Content()), 10, 64)
	return n, err == nil
}

// IsInt64 reports whether Int succeeds.
func (v Value) IsInt64() bool {
	_, ok := v.Int()
	return ok
}

// Float returns the float that is nearest to a number.
func (v Value) Float() float64 {
	f, _ := strconv.ParseFloat(string(v.Content()), 64) // the text is valid
	return f
}

// CompareNumbers orders two numbers. It is exact if both are integers.
func CompareNumbers(a, b Value) int {
	if a.tag() != Integer || b.tag() != Integer {
		return cmp.Compare(a.Float(), b.Float())
	}
	x, y := a.Content(), b.Content()
	switch {
	case x[0] == '-' && y[0] == '-':
		x, y = y, x
	case x[0] == '-':
		return -1
	case y[0] == '-':
		return 1
	}
	return cmp.Or(cmp.Compare(len(x), len(y)), bytes.Compare(x, y))
}

// AppendInt appends an Integer.
func AppendInt(b []byte, n int64) Value {
	var buf [20]byte
	return Append(b, Integer, strconv.AppendInt(buf[:0], n, 10))
}

// AppendFloat appends a finite Float, with the fewest digits that identify it among floats of bitSize bits. As
// in Redis, the text always has a fraction or an exponent.
func AppendFloat(b []byte, f float64, bitSize int) Value {
	var buf [32]byte
	if abs := math.Abs(f); abs == 0 || abs >= 1e-5 && abs < 1e16 {
		text := strconv.AppendFloat(buf[:0], f, 'f', -1, bitSize)
		if bytes.IndexByte(text, '.') < 0 {
			text = append(text, ".0"...)
		}
		return Append(b, Float, text)
	}
	text := strconv.AppendFloat(buf[:0], f, 'e', -1, bitSize)
	at := bytes.IndexByte(text, 'e') + 1
	exponent, _ := strconv.Atoi(string(text[at:])) // drops a plus sign and leading zeros
	return Append(b, Float, strconv.AppendInt(text[:at], int64(exponent), 10))
}

// Operator is an arithmetic operation.
type Operator int

// The operators of Calculate.
const (
	Add Operator = iota
	Multiply
	Power
)

// Calculate returns the result of an operation on two numbers, or nil if it is not finite. The result is an
// Integer if the operands are and it fits, and a Float otherwise.
func (d *Doc) Calculate(op Operator, a, b Value) Value {
	out := d.alloc(32)
	integers := a.tag() == Integer && b.tag() == Integer
	if integers && d.Dialect != dialect.Original {
		integers = a.IsInt64() && b.IsInt64()
	}
	if integers {
		if v := calculateIntegers(out, op, a, b); v != nil && (d.Dialect != dialect.Valkey || v.IsInt64()) {
			return v
		}
	}
	x, y := a.Float(), b.Float()
	switch op {
	case Add:
		x += y
	case Multiply:
		x *= y
	case Power:
		if d.Dialect.LikeRedis() {
			x = d.roundedPower(x, y)
		} else {
			x = math.Pow(x, y)
		}
	}
	if math.IsInf(x, 0) || math.IsNaN(x) {
		return nil
	}
	if d.Dialect == dialect.Valkey && x == math.Trunc(x) && math.Abs(x) < 1e17 { // Valkey prints no fraction then
		return AppendInt(out, int64(x))
	}
	return AppendFloat(out, x, 64)
}

func calculateIntegers(out []byte, op Operator, a, b Value) Value {
	if digits := len(a.Content()) + len(b.Content()); op != Power && digits <= 18 { // no overflow
		x, _ := a.Int()
		y, _ := b.Int()
		if op == Add {
			return AppendInt(out, x+y)
		}
		return AppendInt(out, x*y)
	}
	x, _ := new(big.Int).SetString(string(a.Content()), 10)
	y, _ := new(big.Int).SetString(string(b.Content()), 10)
	switch {
	case op == Add:
		x.Add(x, y)
	case op == Multiply:
		x.Mul(x, y)
	case y.Sign() < 0 || x.BitLen() > 1 && y.BitLen() > 6:
		return nil
	default:
		x.Exp(x, y, nil)
	}
	if !x.IsInt64() && !x.IsUint64() {
		return nil
	}
	return Append(out, Integer, x.Append(nil, 10))
}
