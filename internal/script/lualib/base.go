package lualib

import (
	"strings"

	"clusternode/internal/script/lua"
	"clusternode/internal/script/luanum"
)

var (
	keyMetatable = lua.Key("__metatable")
	keyToString  = lua.Key("__tostring")
)

func baseFunctions() []lua.Field {
	return []lua.Field{
		Function("assert", baseAssert),
		Function("collectgarbage", baseCollectGarbage),
		Function("gcinfo", func(L *lua.State) int { return L.Return(lua.Int(L.Usage() / 1024)) }),
		Function("getmetatable", baseGetMetatable),
		Function("ipairs", iterator(lua.Iterator(nextElement, lua.Sequence), lua.Int(0))),
		{Name: "next", Value: lua.Iterator(baseNext, lua.AllEntries)},
		Function("pairs", iterator(lua.Iterator(baseNext, lua.AllEntries), lua.Nil)),
		Function("rawequal", baseRawEqual),
		Function("rawget", baseRawGet),
		Function("rawset", baseRawSet),
		Function("select", baseSelect),
		Function("setmetatable", baseSetMetatable),
		Function("tonumber", baseToNumber),
		Function("tostring", baseToString),
		Function("type", baseType),
		Function("unpack", baseUnpack),
	}
}

func baseAssert(L *lua.State) int {
	if !CheckAny(L, 1).IsTrue() {
		message := OptString(L, 2, "assertion failed!")
		L.Reserve(len(message))
		L.Errorf("%s", luanum.BeforeNUL(message))
	}
	return L.Top()
}

// baseCollectGarbage can report memory use. Its other options free nothing,
// because a script must not control the collector of the whole process.
func baseCollectGarbage(L *lua.State) int {
	switch option := OptString(L, 1, "collect"); option {
	case "count":
		return L.Return(lua.Number(float64(L.Usage()) / 1024))
	case "step":
		return L.Return(lua.True)
	case "setpause", "setstepmul":
		return L.Return(lua.Int(200)) // Lua's default for both
	case "collect":
		L.ForgetGarbage()
	case "stop", "restart":
	default:
		ArgError(L, 1, "invalid option '"+option+"'")
	}
	return L.Return(lua.Int(0))
}

var typeNames = func() (names [lua.TypeNumber + 1]lua.Value) {
	for t := range names {
		names[t] = lua.Key(lua.Type(t).String())
	}
	return names
}()

func baseType(L *lua.State) int { return L.Return(typeNames[CheckAny(L, 1).Type()]) }

func baseGetMetatable(L *lua.State) int {
	meta := L.Metatable(CheckAny(L, 1))
	if meta == nil {
		return L.Return(lua.Nil)
	}
	if substitute := meta.Get(keyMetatable); !substitute.IsNil() {
		return L.Return(substitute)
	}
	return L.Return(meta.Value())
}

func baseSetMetatable(L *lua.State) int {
	t, meta := CheckTable(L, 1), L.Get(2)
	if L.Top() < 2 || !meta.IsNil() && meta.Table() == nil {
		ArgError(L, 2, "nil or table expected")
	}
	if !L.Metafield(t.Value(), keyMetatable).IsNil() {
		L.Errorf("cannot change a protected metatable")
	}
	t.SetMeta(L, meta.Table())
	return L.Return(t.Value())
}

func baseRawEqual(L *lua.State) int {
	L.WorkOn(L.Get(1))
	return L.Return(lua.Bool(lua.RawEqual(CheckAny(L, 1), CheckAny(L, 2))))
}

func baseRawGet(L *lua.State) int {
	L.WorkOn(L.Get(2))
	return L.Return(CheckTable(L, 1).Get(CheckAny(L, 2)))
}

func baseRawSet(L *lua.State) int {
	t, key, value := CheckTable(L, 1), CheckAny(L, 2), CheckAny(L, 3)
	L.WorkOn(key)
	t.Set(L, key, value)
	return L.Return(t.Value())
}

// iterator returns a function that starts a generic for loop over a table.
func iterator(step, first lua.Value) lua.GoFunction {
	return func(L *lua.State) int { return results(L, step, CheckTable(L, 1).Value(), first) }
}

func nextElement(L *lua.State) int {
	i := checkInt32(L, 2) + 1
	if v := CheckTable(L, 1).GetInt(i); !v.IsNil() {
		return results(L, lua.Int(i), v)
	}
	return 0
}

func baseNext(L *lua.State) int {
	key, value := CheckTable(L, 1).Next(L, L.Get(2))
	if key.IsNil() {
		return L.Return(lua.Nil)
	}
	return results(L, key, value)
}

func baseSelect(L *lua.State) int {
	count := L.Top() - 1
	if s, _ := L.Get(1).Text(); strings.HasPrefix(s, "#") {
		return L.Return(lua.Int(count))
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

func baseUnpack(L *lua.State) int {
	t := CheckTable(L, 1)
	first, last := optInt32(L, 2, 1), optInt32(L, 3, t.Len(L))
	count := max(last-first+1, 0)
	if count+L.Top() > maxStack {
		L.Errorf("too many results to unpack")
	}
	L.Work(count)
	for i := first; i <= last; i++ {
		L.Push(t.GetInt(i))
	}
	return count
}

func baseToNumber(L *lua.State) int {
	if base := optInt32(L, 2, 10); base != 10 {
		s := CheckString(L, 1)
		if base < 2 || base > 36 {
			ArgError(L, 2, "base out of range")
		}
		L.Work(len(s))
		return L.Return(numberOrNil(luanum.ParseInBase(s, base)))
	}
	return L.Return(numberOrNil(L.ToNumber(CheckAny(L, 1))))
}

func numberOrNil(f float64, ok bool) lua.Value {
	if !ok {
		return lua.Nil
	}
	return lua.Number(f)
}

func baseToString(L *lua.State) int {
	arg := CheckAny(L, 1)
	if f, ok := arg.Number(); ok {
		var digits [24]byte
		return L.Return(L.NewString(luanum.Append(digits[:0], f)))
	}
	if arg.Type() == lua.TypeString {
		return L.Return(arg)
	}
	if method := L.Metafield(arg, keyToString); !method.IsNil() {
		results(L, method, arg)
		L.Call(1, 1)
		return 1
	}
	return L.Return(L.Copy(arg.String()))
}
