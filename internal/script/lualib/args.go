package lualib

import (
	"fmt"
	"math"

	lua "github.com/yuin/gopher-lua"
)

// raise raises message without a position.
func raise(L *lua.LState, message string) { L.Error(lua.LString(message), 0) }

// Errorf raises an error. The message starts with the position of the call if
// the running Go function was called from Lua code.
func Errorf(L *lua.LState, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	if site, ok := findCallSite(L); ok {
		message = fmt.Sprintf("%s:%d: %s", site.proto.SourceName, site.proto.DbgSourcePositions[site.pc], message)
	}
	raise(L, message)
}

// ArgError raises "bad argument #n to 'name' (reason)".
func ArgError(L *lua.LState, n int, reason string) {
	name, method := "?", false
	if site, ok := findCallSite(L); ok {
		name, method = site.callee()
	}
	if method {
		if n--; n == 0 {
			Errorf(L, "calling '%s' on bad self (%s)", name, reason)
		}
	}
	Errorf(L, "bad argument #%d to '%s' (%s)", n, name, reason)
}

// TypeError raises the error for argument n not having the expected type.
func TypeError(L *lua.LState, n int, expected string) {
	got := "no value"
	if n <= L.GetTop() {
		got = L.Get(n).Type().String()
	}
	ArgError(L, n, expected+" expected, got "+got)
}

// CheckAny returns argument n, which may be nil but must be present.
func CheckAny(L *lua.LState, n int) lua.LValue {
	if n > L.GetTop() {
		ArgError(L, n, "value expected")
	}
	return L.Get(n)
}

// CheckTable returns argument n, which must be a table. It may be read-only:
// see Contents and CheckWritable.
func CheckTable(L *lua.LState, n int) *lua.LTable {
	t, ok := L.Get(n).(*lua.LTable)
	if !ok {
		TypeError(L, n, "table")
	}
	return t
}

// CheckFunction returns argument n, which must be a function.
func CheckFunction(L *lua.LState, n int) *lua.LFunction {
	f, ok := L.Get(n).(*lua.LFunction)
	if !ok {
		TypeError(L, n, "function")
	}
	return f
}

// CheckString returns argument n, which must be a string or a number.
func CheckString(L *lua.LState, n int) string {
	s, ok := ToString(L.Get(n))
	if !ok {
		TypeError(L, n, "string")
	}
	return s
}

// CheckNumber returns argument n, which must be a number or a numeric string.
func CheckNumber(L *lua.LState, n int) float64 {
	f, ok := ToNumber(L.Get(n))
	if !ok {
		TypeError(L, n, "number")
	}
	return f
}

// CheckInt is CheckNumber followed by ToInt64.
func CheckInt(L *lua.LState, n int) int { return int(ToInt64(CheckNumber(L, n))) }

// OptInt is like CheckInt, but returns fallback for a nil or absent argument.
func OptInt(L *lua.LState, n, fallback int) int {
	if L.Get(n) == lua.LNil {
		return fallback
	}
	return CheckInt(L, n)
}

// checkInt32 and optInt32 are for the arguments that Lua truncates to a C int.
func checkInt32(L *lua.LState, n int) int         { return int(int32(CheckInt(L, n))) }
func optInt32(L *lua.LState, n, fallback int) int { return int(int32(OptInt(L, n, fallback))) }

// OptString is like CheckString, but returns fallback for a nil or absent argument.
func OptString(L *lua.LState, n int, fallback string) string {
	if L.Get(n) == lua.LNil {
		return fallback
	}
	return CheckString(L, n)
}

// ToString converts a string or a number to a string.
func ToString(v lua.LValue) (string, bool) {
	switch v := v.(type) {
	case lua.LString:
		return string(v), true
	case lua.LNumber:
		return FormatNumber(float64(v)), true
	}
	return "", false
}

// ToNumber converts a number or a numeric string to a number.
func ToNumber(v lua.LValue) (float64, bool) {
	switch v := v.(type) {
	case lua.LNumber:
		return float64(v), true
	case lua.LString:
		return ParseNumber(string(v))
	}
	return 0, false
}

// ToInt64 truncates f. On every platform, NaN and numbers out of range give
// math.MinInt64, as they do in Redis on x86-64.
func ToInt64(f float64) int64 {
	if f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return math.MinInt64
}
