package lualib

import (
	"math"
	"math/rand/v2"
	"sync/atomic"

	"clusternode/internal/script/lua"
)

// sharedRandom is the state of the sequence that all scripts draw from, as in
// Redis. With one sequence per runtime, scripts would get the same numbers.
var sharedRandom atomic.Uint64

func init() { sharedRandom.Store(seededState(0x1234ABCD)) }

// generator is POSIX lrand48. A script that sets a seed has a private sequence
// until it ends, so that concurrent scripts cannot take numbers out of it.
type generator struct {
	private  bool
	isolated bool // it neither reads nor continues the shared sequence
	state    uint64
}

func seededState(seed uint32) uint64 { return uint64(seed)<<16 | 0x330E }
func nextState(state uint64) uint64  { return (state*0x5DEECE66D + 0xB) & (1<<48 - 1) }

// next returns 31 random bits.
func (g *generator) next() uint64 {
	if g.isolated && !g.private {
		return uint64(rand.Int32())
	}
	if g.private {
		g.state = nextState(g.state)
		return g.state >> 17
	}
	for {
		old := sharedRandom.Load()
		if state := nextState(old); sharedRandom.CompareAndSwap(old, state) {
			return state >> 17
		}
	}
}

// release lets later scripts continue a private sequence.
func (g *generator) release() {
	if g.private && !g.isolated {
		sharedRandom.Store(g.state)
	}
	*g = generator{}
}

func mathRandomSeed(L *lua.State) int {
	g := &envOf(L).random
	g.state, g.private = seededState(uint32(CheckInt(L, 1))), true
	return 0
}

func mathRandom(L *lua.State) int {
	fraction := float64(envOf(L).random.next()%math.MaxInt32) / math.MaxInt32
	count, low := L.Top(), 1
	switch {
	case count == 0:
		return L.Return(lua.Number(fraction))
	case count == 2:
		low = checkInt32(L, 1)
	case count > 2:
		L.Errorf("wrong number of arguments")
	}
	high := checkInt32(L, count)
	if low > high {
		ArgError(L, count, "interval is empty")
	}
	width := int32(high - low + 1) // It overflows in Redis too.
	return L.Return(lua.Number(math.Floor(fraction*float64(width)) + float64(low)))
}
