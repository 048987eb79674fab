package lualib

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// Converting a number or a string to lua.LValue allocates, so the most frequent
// values are converted once.
var (
	smallIntegers [1024]lua.LValue
	singleBytes   [256]lua.LValue
	typeNames     [lua.LTChannel + 1]lua.LValue
)

func init() {
	for i := range smallIntegers {
		smallIntegers[i] = lua.LNumber(i)
	}
	for i := range singleBytes {
		singleBytes[i] = lua.LString([]byte{byte(i)})
	}
	for i := range typeNames {
		typeNames[i] = lua.LString(lua.LValueType(i).String())
	}
}

func intValue(i int) lua.LValue {
	if i >= 0 && i < len(smallIntegers) {
		return smallIntegers[i]
	}
	return lua.LNumber(i)
}

func numberValue(f float64) lua.LValue {
	if f > 0 && f < float64(len(smallIntegers)) && f == float64(int(f)) {
		return smallIntegers[int(f)]
	}
	return lua.LNumber(f)
}

func stringValue(s string) lua.LValue {
	if len(s) == 1 {
		return singleBytes[s[0]]
	}
	return lua.LString(s)
}

// Substring returns part, a slice of whole, as a Lua string. It copies the part
// of a long string, which would otherwise keep all of it in memory.
func (e *Env) Substring(whole, part string) lua.LValue {
	const maxShared = 64
	if len(whole) > maxShared && len(part) > 1 && len(part) < len(whole) {
		e.allocate(len(part))
		part = strings.Clone(part)
	}
	return stringValue(part)
}

// results pushes values and returns their count, as a library function must.
func results(L *lua.LState, values ...lua.LValue) int {
	for _, v := range values {
		L.Push(v)
	}
	return len(values)
}
