package lualib

import (
	"math"

	lua "github.com/yuin/gopher-lua"
)

const radiansPerDegree = math.Pi / 180

// negativeNaN is the result of most invalid operations in Redis on x86-64.
// The sign is visible: it prints as "-nan".
var negativeNaN = math.Float64frombits(0xFFF8 << 48)

func (e *Env) openMath(L *lua.LState) {
	t := newModule(L, "math", []function{
		{"abs", unary(math.Abs)},
		{"acos", partial(math.Acos, math.NaN())},
		{"asin", partial(math.Asin, math.NaN())},
		{"atan", unary(math.Atan)},
		{"atan2", binary(math.Atan2)},
		{"ceil", unary(math.Ceil)},
		{"cos", partial(math.Cos, negativeNaN)},
		{"cosh", unary(math.Cosh)},
		{"deg", unary(func(x float64) float64 { return x / radiansPerDegree })},
		{"exp", unary(exp)},
		{"floor", unary(math.Floor)},
		{"fmod", binary(fmod)},
		{"frexp", mathFrexp},
		{"ldexp", mathLdexp},
		{"log", partial(log, math.NaN())},
		{"log10", partial(log10, math.NaN())},
		{"max", extreme(1)},
		{"min", extreme(-1)},
		{"modf", mathModf},
		{"pow", binary(Pow)},
		{"rad", unary(func(x float64) float64 { return x * radiansPerDegree })},
		{"random", e.mathRandom},
		{"randomseed", e.mathRandomSeed},
		{"sin", partial(math.Sin, negativeNaN)},
		{"sinh", unary(math.Sinh)},
		{"sqrt", partial(math.Sqrt, negativeNaN)},
		{"tan", partial(math.Tan, negativeNaN)},
		{"tanh", unary(math.Tanh)},
	})
	t.RawSetString("mod", t.RawGetString("fmod"))
	t.RawSetString("huge", lua.LNumber(math.Inf(1)))
	t.RawSetString("pi", lua.LNumber(math.Pi))
}

func unary(f func(float64) float64) lua.LGFunction {
	return func(L *lua.LState) int { return results(L, numberValue(f(CheckNumber(L, 1)))) }
}

// partial is unary for a function that returns invalid outside its domain.
func partial(f func(float64) float64, invalid float64) lua.LGFunction {
	return unary(func(x float64) float64 {
		if math.IsNaN(x) {
			return x
		}
		if y := f(x); !math.IsNaN(y) {
			return y
		}
		return invalid
	})
}

func binary(f func(x, y float64) float64) lua.LGFunction {
	return func(L *lua.LState) int {
		y := CheckNumber(L, 2) // If both arguments are bad, Redis reports the second.
		return results(L, numberValue(f(CheckNumber(L, 1), y)))
	}
}

// extreme returns math.max for the direction 1 and math.min for -1.
func extreme(direction float64) lua.LGFunction {
	return func(L *lua.LState) int {
		best, at := CheckNumber(L, 1), 1
		for i := 2; i <= L.GetTop(); i++ {
			if x := CheckNumber(L, i); x*direction > best*direction {
				best, at = x, i
			}
		}
		if arg := L.Get(at); arg.Type() == lua.LTNumber {
			return results(L, arg) // Saves an allocation.
		}
		return results(L, numberValue(best))
	}
}

func fmod(x, y float64) float64 {
	// math.Mod takes one iteration for each bit of the quotient.
	if a, b := ToInt64(x), ToInt64(y); a > 0 && b > 0 && float64(a) == x && float64(b) == y {
		return float64(a % b)
	}
	return signNaN(math.Mod(x, y), x, y)
}

// signNaN returns the result of an operation on x and y. If that is NaN, it has
// the sign that it has in Redis.
func signNaN(result, x, y float64) float64 {
	switch {
	case !math.IsNaN(result):
		return result
	case math.IsNaN(x):
		return x
	case math.IsNaN(y):
		return y
	}
	return negativeNaN
}

func mathFrexp(L *lua.LState) int {
	fraction, exponent := math.Frexp(CheckNumber(L, 1))
	return results(L, lua.LNumber(fraction), intValue(exponent))
}

func mathLdexp(L *lua.LState) int {
	exponent := checkInt32(L, 2)
	return results(L, numberValue(math.Ldexp(CheckNumber(L, 1), exponent)))
}

func mathModf(L *lua.LState) int {
	x := CheckNumber(L, 1)
	whole, fraction := math.Modf(x)
	if math.IsInf(x, 0) {
		fraction = 0
	}
	return results(L, numberValue(whole), lua.LNumber(math.Copysign(fraction, x)))
}
