package geo

import "math"

// The functions here compute a result with about 64 bits and a bound of its error. If all
// values within the bound round to the same double, that is the result. Otherwise, in
// about one call in a thousand, they use the slow functions of trig.go. Source: Ziv, "Fast
// evaluation of elementary mathematical functions with correctly rounded last bit" (1991).

const (
	knotsPerRadian = 64
	maxKnot        = 3.25 // radians; above half a turn
)

// knots has the sine, the cosine and the negated sine at multiples of 1/knotsPerRadian.
// Each is the derivative of the one before.
var knots = func() (t [maxKnot*knotsPerRadian + 1][3]pair) {
	for k := range t {
		x := float64(k) / knotsPerRadian
		s := sine(x, 0)
		t[k] = [3]pair{s, sine(x, 1), {-s.hi, -s.lo}}
	}
	t[0][1] = pair{1, 0}
	return t
}()

// nearSine is sine(x, quarters) within ±bound, for 0 <= x <= maxKnot and 0 or 1 quarters.
func nearSine(x float64, quarters int) (hi, lo, bound float64) {
	k := int(x*knotsPerRadian + 0.5)
	r := x - float64(k)/knotsPerRadian // exact
	f, slope := knots[k][quarters], knots[k][quarters+1]
	// The result is f*cos(r) + slope*sin(r). Only f + slope*r needs more than a double.
	sq := r * r
	even := f.hi * sq * (-1.0/2 + sq*(1.0/24-sq*(1.0/720)))
	odd := slope.hi * r * sq * (-1.0/6 + sq*(1.0/120-sq*(1.0/5040)))
	linear := float64(slope.hi * r)
	sum := twoSum(f.hi, linear)
	lo = (sum.lo + math.FMA(slope.hi, r, -linear) + f.lo + slope.lo*r) + (even + odd)
	return sum.hi, lo, (math.Abs(even)+math.Abs(odd))*0x1p-49 + (math.Abs(f.hi)+math.Abs(linear))*0x1p-85
}

// rounded is hi+lo as a double; ok is false if an error of ±bound could change it.
func rounded(hi, lo, bound float64) (v float64, ok bool) {
	v = hi + (lo + bound)
	return v, v == hi+(lo-bound)
}

// maxSmall is the limit of the arguments of the short series.
const maxSmall = 1.0 / 128

func sin(x float64) float64 {
	if a := math.Abs(x); a < maxSmall {
		sq := x * x
		lo := x * sq * (-1.0/6 + sq*(1.0/120-sq*(1.0/5040)))
		if v, ok := rounded(x, lo, lo*0x1p-49); ok {
			return v
		}
	} else if a <= maxKnot {
		if v, ok := rounded(nearSine(a, 0)); ok {
			return v * math.Copysign(1, x)
		}
	}
	return sine(x, 0).hi
}

func cos(x float64) float64 {
	if a := math.Abs(x); a <= maxKnot {
		if v, ok := rounded(nearSine(a, 1)); ok {
			return v
		}
	}
	return sine(x, 1).hi
}

func asin(y float64) float64 {
	if math.Abs(y) < maxSmall {
		sq := y * y
		lo := y * sq * (1.0/6 + sq*(3.0/40+sq*(15.0/336+sq*(105.0/3456))))
		if v, ok := rounded(y, lo, lo*0x1p-49); ok {
			return v
		}
	} else if y > 0 && y < 0.999 {
		x, slope := math.Asin(y), math.Sqrt((1-y)*(1+y))
		hi, lo, bound := nearSine(x, 0)
		step := ((y - hi) - lo) / slope
		if v, ok := rounded(x, step, bound/slope+math.Abs(step)*0x1p-30); ok {
			return v
		}
	}
	return slowAsin(y)
}
