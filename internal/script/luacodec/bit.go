package luacodec

import (
	"math"
	"math/bits"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

func bitLibrary(L *lua.LState) *lua.LTable {
	return newLibrary(L, []function{
		{"tobit", bitUnary(func(x uint32) uint32 { return x })},
		{"bnot", bitUnary(func(x uint32) uint32 { return ^x })},
		{"bswap", bitUnary(bits.ReverseBytes32)},
		{"band", bitFold(func(x, y uint32) uint32 { return x & y })},
		{"bor", bitFold(func(x, y uint32) uint32 { return x | y })},
		{"bxor", bitFold(func(x, y uint32) uint32 { return x ^ y })},
		{"lshift", bitShift(func(x uint32, n int) uint32 { return x << n })},
		{"rshift", bitShift(func(x uint32, n int) uint32 { return x >> n })},
		{"arshift", bitShift(func(x uint32, n int) uint32 { return uint32(int32(x) >> n) })},
		{"rol", bitShift(bits.RotateLeft32)},
		{"ror", bitShift(func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) })},
		{"tohex", bitToHex},
	})
}

// checkBits returns argument n, rounded to even, modulo 2^32. The addition
// moves the integer part into the low bits of the mantissa. It also reproduces
// the results of Redis beyond 2^51.
func checkBits(L *lua.LState, n int) uint32 {
	return uint32(math.Float64bits(lualib.CheckNumber(L, n) + (1<<52 + 1<<51)))
}

func pushBits(L *lua.LState, x uint32) int {
	L.Push(lua.LNumber(int32(x)))
	return 1
}

func bitUnary(op func(uint32) uint32) lua.LGFunction {
	return func(L *lua.LState) int { return pushBits(L, op(checkBits(L, 1))) }
}

func bitShift(op func(x uint32, n int) uint32) lua.LGFunction {
	return func(L *lua.LState) int { return pushBits(L, op(checkBits(L, 1), int(checkBits(L, 2)%32))) }
}

func bitFold(op func(x, y uint32) uint32) lua.LGFunction {
	return func(L *lua.LState) int {
		x := checkBits(L, 1)
		// Backwards, so that an error names the same argument as in Redis.
		for n := L.GetTop(); n > 1; n-- {
			x = op(x, checkBits(L, n))
		}
		return pushBits(L, x)
	}
}

func bitToHex(L *lua.LState) int {
	var text [8]byte
	x, width, digits := checkBits(L, 1), len(text), "0123456789abcdef"
	if L.GetTop() > 1 {
		width = int(int32(checkBits(L, 2)))
	}
	if width < 0 {
		width, digits = -width, "0123456789ABCDEF"
	}
	for i := range text {
		text[i] = digits[x>>(28-4*i)&0xf]
	}
	L.Push(lua.LString(text[max(0, len(text)-width):]))
	return 1
}
