package luacodec

import (
	"math"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// arrayShape reports whether all keys of t are positive 32-bit integers. If so,
// it returns their number and the largest one.
func (c *Codecs) arrayShape(t *lua.LTable) (count, last int, ok bool) {
	// Next allocates each numeric key, so skip the leading sequence without it.
	for t.RawGetInt(count+1) != lua.LNil {
		count++
	}
	last = count
	key := lua.LNil
	if count > 0 {
		key = lua.LNumber(count)
	}
	for key, _ = c.env.Next(t, key); key != lua.LNil; key, _ = c.env.Next(t, key) {
		c.spend(valueCost)
		n, isNumber := key.(lua.LNumber)
		if !isNumber || n < 1 || n > math.MaxInt32 || n != lua.LNumber(int(n)) {
			return 0, 0, false
		}
		count, last = count+1, max(last, int(n))
	}
	return count, last, true
}

// pushTable creates a table on the stack, where the memory limit sees it while
// it is being filled. With a capacity of 0, the first write makes room for 32.
func (c *Codecs) pushTable(L *lua.LState, elements, fields int) *lua.LTable {
	t := c.env.CreateTable(elements, fields)
	L.Push(t)
	return t
}

// popTable removes the finished table from the stack.
func popTable(L *lua.LState) *lua.LTable {
	t := L.Get(-1).(*lua.LTable)
	L.Pop(1)
	return t
}

// setField assigns t[key] for a key of any type that came from the input.
func (c *Codecs) setField(L *lua.LState, t *lua.LTable, key, value lua.LValue) {
	switch key := key.(type) {
	case *lua.LNilType:
		L.Error(lua.LString("table index is nil"), 0)
	case lua.LNumber:
		if math.IsNaN(float64(key)) {
			L.Error(lua.LString("table index is NaN"), 0)
		}
		// gopher-lua fills the array part up to such a key: a few bytes of
		// input can allocate a megabyte, which the next poll must notice soon.
		if key > 1 && key < lualib.MaxArrayIndex && t.RawGetInt(int(key)-1) == lua.LNil {
			c.spend(int(key))
		}
	}
	t.RawSet(key, value)
}
