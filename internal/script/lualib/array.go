package lualib

import lua "github.com/yuin/gopher-lua"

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

// Len returns #t.
func Len(t *lua.LTable) int {
	n := t.Len()
	if n == MaxArrayIndex-1 {
		for GetInt(t, n+1) != lua.LNil {
			n++
		}
	}
	return n
}
