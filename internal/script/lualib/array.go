package lualib

import (
	"math"

	lua "github.com/yuin/gopher-lua"
)

// MaxArrayIndex is the first index that a table stores in its hash part.
// gopher-lua fills the array part with nil up to any index that is assigned,
// so its default would let t[1e7]=1 allocate 160 MB.
const MaxArrayIndex = 1 << 16

func init() { lua.MaxArrayIndex = MaxArrayIndex }

// GetInt returns t[i] without calling metamethods.
func GetInt(t *lua.LTable, i int) lua.LValue {
	if i >= 1 && i < MaxArrayIndex {
		return t.RawGetInt(i)
	}
	return t.RawGetH(lua.LNumber(i))
}

// SetInt assigns t[i] without calling metamethods. t must not be read-only.
func SetInt(t *lua.LTable, i int, v lua.LValue) { t.RawSetInt(i, v) }

// Len returns #t: a border, that is an index n such that t[n+1] is nil and t[n]
// is not, or 0. A table with holes has several borders. Lua's choice depends on
// the table's allocation history, and Len agrees with it in the common cases.
func Len(t *lua.LTable) int {
	size := arraySize(t)
	switch {
	case size == 0:
		return 0
	case !has(t, size):
		return borderBetween(t, 0, size)
	case isIsolated(t, size):
		return borderFrom(t, 0)
	case size < MaxArrayIndex-1:
		return size
	}
	if n := size + nonStringHashSize(t); has(t, n) && !has(t, n+1) {
		return n
	}
	return borderFrom(t, size)
}

func has(t *lua.LTable, i int) bool { return GetInt(t, i) != lua.LNil }

// isIsolated reports whether a long gap precedes t[i]. Lua would keep such an
// element in the hash part, where it does not count towards the length.
func isIsolated(t *lua.LTable, i int) bool {
	const gap = 8
	for j := i - 1; j >= i-gap; j-- {
		if j < 1 || has(t, j) {
			return false
		}
	}
	return true
}

// borderFrom finds a border at or after present, which is 0 or an index in use.
func borderFrom(t *lua.LTable, present int) int {
	for probe := present + 1; probe < math.MaxInt32; probe *= 2 {
		if !has(t, probe) {
			return borderBetween(t, present, probe)
		}
		present = probe
	}
	// The keys are powers of two, not a sequence of that length.
	n := 0
	for has(t, n+1) {
		n++
	}
	return n
}

func borderBetween(t *lua.LTable, present, absent int) int {
	for present+1 < absent {
		if middle := (present + absent) / 2; has(t, middle) {
			present = middle
		} else {
			absent = middle
		}
	}
	return present
}
