package lualib

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (e *Env) openString(L *lua.LState) {
	t := newModule(L, "string", []function{
		{"byte", e.stringByte},
		{"char", e.stringChar},
		{"dump", stringDump},
		{"find", e.stringFind},
		{"format", e.stringFormat},
		{"gmatch", e.stringGMatch},
		{"gsub", e.stringGSub},
		{"len", stringLen},
		{"lower", e.caseConverter('A')},
		{"match", e.stringMatch},
		{"rep", e.stringRep},
		{"reverse", e.stringReverse},
		{"sub", e.stringSub},
		{"upper", e.caseConverter('a')},
	})
	t.RawSetString("gfind", t.RawGetString("gmatch"))
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__index", t)
	protectMetatable(L, meta)
	L.SetMetatable(lua.LString(""), meta)
}

// absolute resolves a 1-based position that may count from the end of s.
func absolute(s string, position int) int {
	if position < 0 {
		return max(len(s)+position+1, 0)
	}
	return position
}

func substring(s string, first, last int) string {
	first, last = max(absolute(s, first), 1), min(absolute(s, last), len(s))
	if first > last {
		return ""
	}
	return s[first-1 : last]
}

func stringLen(L *lua.LState) int { return results(L, intValue(len(CheckString(L, 1)))) }

func (e *Env) stringSub(L *lua.LState) int {
	s := CheckString(L, 1)
	return results(L, e.Substring(s, substring(s, CheckInt(L, 2), OptInt(L, 3, -1))))
}

func (e *Env) stringByte(L *lua.LState) int {
	s, first := CheckString(L, 1), OptInt(L, 2, 1)
	s = substring(s, first, OptInt(L, 3, first))
	if len(s)+L.GetTop() > maxStack {
		Errorf(L, "stack overflow (string slice too long)")
	}
	e.charge(len(s))
	for i := range len(s) {
		L.Push(smallIntegers[s[i]])
	}
	return len(s)
}

func (e *Env) stringChar(L *lua.LState) int {
	e.allocate(L.GetTop())
	b := make([]byte, L.GetTop())
	for i := range b {
		code := checkInt32(L, i+1)
		if code < 0 || code > 255 {
			ArgError(L, i+1, "invalid value")
		}
		b[i] = byte(code)
	}
	return results(L, stringValue(string(b)))
}

// stringDump always fails, because gopher-lua has no Lua 5.1 bytecode. Redis
// can dump a function but refuses to load the result.
func stringDump(L *lua.LState) int {
	CheckFunction(L, 1)
	Errorf(L, "unable to dump given function")
	return 0
}

// caseConverter returns a function that flips the case of the 26 ASCII letters
// that start at first.
func (e *Env) caseConverter(first byte) lua.LGFunction {
	return func(L *lua.LState) int {
		s := CheckString(L, 1)
		e.allocate(len(s))
		var b strings.Builder
		b.Grow(len(s))
		for _, c := range []byte(s) {
			e.charge(1)
			if c-first < 26 {
				c ^= 0x20
			}
			b.WriteByte(c)
		}
		return results(L, stringValue(b.String()))
	}
}

func (e *Env) stringReverse(L *lua.LState) int {
	s := CheckString(L, 1)
	e.allocate(len(s))
	var b strings.Builder
	b.Grow(len(s))
	for i := len(s) - 1; i >= 0; i-- {
		e.charge(1)
		b.WriteByte(s[i])
	}
	return results(L, stringValue(b.String()))
}

func (e *Env) stringRep(L *lua.LState) int {
	s, count := CheckString(L, 1), max(checkInt32(L, 2), 0)
	e.allocate(len(s) * count)
	return results(L, stringValue(strings.Repeat(s, count)))
}
