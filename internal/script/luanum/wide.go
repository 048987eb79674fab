package luanum

import "math"

// wide is the unevaluated sum of a float64 and its rounding error.
type wide struct{ high, low float64 }

var (
	wideLn2    = wide{math.Ln2, 2.3190468138462996e-17}
	wideLog10E = wide{math.Log10E, 1.098319650216765e-17}
)

func exactSum(a, b float64) wide {
	sum := a + b
	partOfB := sum - a
	return wide{sum, (a - (sum - partOfB)) + (b - partOfB)}
}

func (a wide) add(b wide) wide {
	sum := exactSum(a.high, b.high)
	return exactSum(sum.high, sum.low+a.low+b.low)
}

func (a wide) mul(b wide) wide {
	product := float64(a.high * b.high) // The conversion keeps the compiler from fusing it.
	return exactSum(product, math.FMA(a.high, b.high, -product)+a.high*b.low+a.low*b.high)
}

// expm1 returns e^a - 1 for |a| up to about ln(2)/2. It evaluates the Taylor
// series at a small fraction of a, then doubles the argument repeatedly.
// That is slow, so only the tables use it.
func (a wide) expm1() wide {
	const halvings = 6
	a = wide{a.high / (1 << halvings), a.low / (1 << halvings)}
	x := a.high
	tail := x * (1.0/6 + x*(1.0/24+x*(1.0/120+x*(1.0/720+x*(1.0/5040+x/40320)))))
	result := a.add(a.mul(a).mul(exactSum(0.5, tail)))
	for range halvings {
		result = result.mul(result.add(wide{high: 2}))
	}
	return result
}

// expSteps is the number of entries of expTable.
const expSteps = 64

// expTable has 2^(i/expSteps - 1/2).
var expTable = func() (table [expSteps]wide) {
	for i := range table {
		table[i] = wideLn2.mul(wide{high: float64(i)/expSteps - 0.5}).expm1().add(wide{high: 1})
	}
	return table
}()

// exp returns e^a for |a| below maxExponent, as a power of two times an entry of expTable times e^r for a small r.
func (a wide) exp() float64 {
	steps := math.Floor(a.high*(expSteps/math.Ln2) + 0.5)
	multiple := float64(steps * (math.Ln2 / expSteps))
	rest := exactSum(a.high-multiple, a.low-math.FMA(steps, math.Ln2/expSteps, -multiple)-steps*(wideLn2.low/expSteps))
	r := rest.high
	tail := rest.low + r*r*(0.5+r*(1.0/6+r*(1.0/24+r*(1.0/120+r*(1.0/720+r*(1.0/5040))))))

	index := int(steps) + expSteps/2
	t := expTable[index&(expSteps-1)]
	linear := float64(t.high * r)
	sum := exactSum(t.high, linear)
	result := sum.high + (sum.low + math.FMA(t.high, r, -linear) + t.low + t.low*r + t.high*tail)
	return math.Ldexp(result, (index-index&(expSteps-1))/expSteps)
}

// logTable covers mantissas from sqrt(1/2) to sqrt(2) in steps of 1/logSteps.
const (
	logSteps = 128
	logFirst = 90
	logLast  = 182
)

// logEntry is a factor that brings a mantissa close to 1, and the negated logarithm of that factor.
type logEntry struct {
	factor float64
	log    wide
}

var logTable = func() (table [logLast - logFirst + 1]logEntry) {
	for i := range table {
		factor := logSteps / float64(logFirst+i)
		estimate := -math.Log(factor) // One Newton step refines it.
		excess := wide{high: estimate}.expm1().mul(wide{high: factor}).add(wide{high: factor - 1})
		table[i] = logEntry{factor, exactSum(estimate, -excess.high)}
	}
	return table
}()

// wideLog returns the logarithm of x, which must be positive and finite.
func wideLog(x float64) wide {
	m, twos := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, twos = m*2, twos-1
	}
	entry := &logTable[int(m*logSteps+0.5)-logFirst]
	product := float64(m * entry.factor)
	r, rLow := product-1, math.FMA(m, entry.factor, -product)

	// log(1+r) is r - r^2/2 + tail.
	square := float64(r * r)
	tail := square * r * (1.0/3 - r*0.25 + square*(0.2-r*(1.0/6)+square*(1.0/7-r*0.125+square*(1.0/9))))
	series := exactSum(r, -square/2)
	series.low += tail - math.FMA(r, r, -square)/2 + rLow*(1-r+square)

	octaves := float64(float64(twos) * math.Ln2)
	octavesLow := math.FMA(float64(twos), math.Ln2, -octaves) + float64(twos)*wideLn2.low
	return wide{octaves, octavesLow}.add(entry.log).add(series)
}
