package appgen

import (
	"math"
	"math/rand/v2"
	"strconv"
	"sync"
)

const maxValue = mib

// sizes is a log-normal distribution of value sizes. With a sigma of 0, all values have the same size.
type sizes struct {
	median int
	sigma  float64
}

func (s sizes) mean() float64 { return float64(s.median) * math.Exp(s.sigma*s.sigma/2) }

// value returns the value that a uniformly random number selects, with its size multiplied by scale.
func (s sizes) value(random uint64, scale float64) []byte {
	quantile := (float64(random>>32) + 0.5) / (1 << 32)
	factor := math.Exp(s.sigma * math.Sqrt2 * math.Erfinv(2*quantile-1))
	size := min(max(int(float64(s.median)*scale*factor), 1), maxValue)
	return Letters(random, size)
}

// Letters returns the text of up to 1 MiB that a random number selects. The caller must not change it.
func Letters(random uint64, size int) []byte { return letters()[random%maxValue:][:size] }

// letters is the random text from which all values are cut.
var letters = sync.OnceValue(func() []byte {
	rng := rand.New(rand.NewPCG(0, 0))
	text := make([]byte, 2*maxValue)
	for i := range text {
		text[i] = 'a' + byte(rng.IntN(26))
	}
	return text
})

// scramble maps a number to a fixed pseudo-random one.
func scramble(n int) uint64 { return rand.NewPCG(uint64(n), uint64(n)).Uint64() }

// encoder appends RESP requests to a buffer without allocating.
type encoder struct {
	buf      []byte
	requests int
}

// command begins a request with that many arguments after the name.
func (e *encoder) command(name string, args int) {
	e.requests++
	e.header('*', args+1)
	e.word(name)
}

func (e *encoder) header(mark byte, n int) {
	e.buf = append(strconv.AppendInt(append(e.buf, mark), int64(n), 10), "\r\n"...)
}

func (e *encoder) bulk(b []byte) {
	e.header('$', len(b))
	e.buf = append(append(e.buf, b...), "\r\n"...)
}

func (e *encoder) word(s string) { e.bulk([]byte(s)) }

func (e *encoder) number(prefix string, n int) { e.bulk(appendNumber(make([]byte, 0, 32), prefix, n)) }

func appendNumber(dst []byte, prefix string, n int) []byte {
	return strconv.AppendInt(append(dst, prefix...), int64(n), 10)
}
