package lualib

import (
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (e *Env) openBase(L *lua.LState) {
	register(L, L.G.Global, []function{
		{"assert", baseAssert},
		{"getmetatable", baseGetMetatable},
		{"ipairs", iterator(L.NewFunction(nextElement), intValue(0))},
		{"next", e.baseNext},
		{"pairs", iterator(L.NewFunction(e.baseNext), lua.LNil)},
		{"rawequal", baseRawEqual},
		{"rawget", baseRawGet},
		{"rawset", baseRawSet},
		{"select", baseSelect},
		{"setmetatable", baseSetMetatable},
		{"tonumber", e.baseToNumber},
		{"tostring", e.baseToString},
		{"type", baseType},
		{"unpack", e.baseUnpack},
	})
}

func baseAssert(L *lua.LState) int {
	if lua.LVIsFalse(CheckAny(L, 1)) {
		Errorf(L, "%s", beforeNUL(OptString(L, 2, "assertion failed!")))
	}
	return L.GetTop()
}

func baseType(L *lua.LState) int { return results(L, typeNames[CheckAny(L, 1).Type()]) }

func baseGetMetatable(L *lua.LState) int {
	v := CheckAny(L, 1)
	if t, ok := v.(*lua.LTable); ok {
		v = Contents(t)
	}
	return results(L, L.GetMetatable(v))
}

func baseSetMetatable(L *lua.LState) int {
	t, meta := CheckTable(L, 1), L.Get(2)
	if L.GetTop() < 2 || meta != lua.LNil && meta.Type() != lua.LTTable {
		ArgError(L, 2, "nil or table expected")
	}
	CheckWritable(L, t)
	if L.GetMetaField(t, "__metatable") != lua.LNil {
		Errorf(L, "cannot change a protected metatable")
	}
	t.Metatable = meta
	return results(L, t)
}

func baseRawEqual(L *lua.LState) int {
	return results(L, lua.LBool(CheckAny(L, 1) == CheckAny(L, 2)))
}

func baseRawGet(L *lua.LState) int {
	return results(L, Contents(CheckTable(L, 1)).RawGet(CheckAny(L, 2)))
}

func baseRawSet(L *lua.LState) int {
	t, key, value := CheckTable(L, 1), CheckAny(L, 2), CheckAny(L, 3)
	CheckWritable(L, t)
	if key == lua.LNil {
		raise(L, "table index is nil")
	}
	if n, ok := key.(lua.LNumber); ok && math.IsNaN(float64(n)) {
		raise(L, "table index is NaN")
	}
	t.RawSet(key, value)
	return results(L, t)
}

// iterator returns a function that starts a generic for loop over a table.
func iterator(step *lua.LFunction, first lua.LValue) lua.LGFunction {
	return func(L *lua.LState) int { return results(L, step, CheckTable(L, 1), first) }
}

func nextElement(L *lua.LState) int {
	i := checkInt32(L, 2) + 1
	if v := GetInt(Contents(CheckTable(L, 1)), i); v != lua.LNil {
		return results(L, intValue(i), v)
	}
	return 0
}

func (e *Env) baseNext(L *lua.LState) int {
	t, key := Contents(CheckTable(L, 1)), L.Get(2)
	if key != lua.LNil && t.RawGet(key) == lua.LNil && !hasSlot(t, key) {
		raise(L, "invalid key to 'next'")
	}
	key, value := e.Next(t, key)
	if key == lua.LNil {
		return results(L, lua.LNil)
	}
	return results(L, key, value)
}

// Next is t.Next with polling. Even an empty table can be slow to traverse.
func (e *Env) Next(t *lua.LTable, key lua.LValue) (lua.LValue, lua.LValue) {
	if key == lua.LNil {
		e.charge(removedKeys(t))
	}
	e.charge(1)
	return t.Next(key)
}

func baseSelect(L *lua.LState) int {
	count := L.GetTop() - 1
	if s, ok := L.Get(1).(lua.LString); ok && strings.HasPrefix(string(s), "#") {
		return results(L, intValue(count))
	}
	i := checkInt32(L, 1)
	if i == 0 || i < -count {
		ArgError(L, 1, "index out of range")
	}
	if i < 0 {
		return -i
	}
	return max(count-i+1, 0)
}

func (e *Env) baseUnpack(L *lua.LState) int {
	t := Contents(CheckTable(L, 1))
	first, last := optInt32(L, 2, 1), optInt32(L, 3, Len(t))
	count := max(last-first+1, 0)
	if count+L.GetTop() > maxStack {
		Errorf(L, "too many results to unpack")
	}
	e.charge(count)
	for i := first; i <= last; i++ {
		L.Push(GetInt(t, i))
	}
	return count
}

func (e *Env) baseToNumber(L *lua.LState) int {
	if base := optInt32(L, 2, 10); base != 10 {
		s := CheckString(L, 1)
		if base < 2 || base > 36 {
			ArgError(L, 2, "base out of range")
		}
		e.charge(len(s))
		return results(L, numberOrNil(parseInBase(s, base)))
	}
	switch v := CheckAny(L, 1).(type) {
	case lua.LNumber:
		return results(L, L.Get(1))
	case lua.LString:
		e.charge(len(v))
		return results(L, numberOrNil(ParseNumber(string(v))))
	}
	return results(L, lua.LNil)
}

func numberOrNil(f float64, ok bool) lua.LValue {
	if !ok {
		return lua.LNil
	}
	return numberValue(f)
}

func (e *Env) baseToString(L *lua.LState) int {
	arg := CheckAny(L, 1)
	switch v := arg.(type) {
	case lua.LString:
		return results(L, arg)
	case lua.LNumber:
		return results(L, stringValue(FormatNumber(float64(v))))
	case *lua.LUserData:
		if v.Value == nil { // cjson.null is a null pointer in Redis.
			return results(L, lua.LString("userdata: (nil)"))
		}
	}
	if method := L.GetMetaField(arg, "__tostring"); method != lua.LNil {
		return results(L, e.call(L, method, arg))
	}
	return results(L, lua.LString(arg.String()))
}
