package lualib

import (
	"math"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	lua "github.com/yuin/gopher-lua"
)

// callString returns the first result of a string function, or nil after a Lua
// error. A Go panic fails the test.
func callString(t *testing.T, L *lua.LState, name string, args ...lua.LValue) lua.LValue {
	err := L.CallByParam(lua.P{Fn: L.GetField(L.GetGlobal("string"), name), NRet: 1, Protect: true}, args...)
	if err != nil {
		require.Equal(t, lua.ApiErrorRun, err.(*lua.ApiError).Type, err)
		return nil
	}
	defer L.Pop(1)
	return L.Get(-1)
}

func FuzzPattern(f *testing.F) {
	f.Add("key = (a(b))", "^(%w+)%s*=.-()%b()$", "%2%1", 1)
	f.Add("abab]", "%f[%a](.+)%1[^a-%%]?", "%", -3)
	L, env := newState(f)
	env.maxMatchSteps = 10000
	f.Fuzz(func(t *testing.T, subject, pattern, template string, from int) {
		s, p := lua.LString(subject), lua.LString(pattern)
		callString(t, L, "find", s, p, lua.LNumber(from))
		callString(t, L, "gsub", s, p, lua.LString(template))
		if same := callString(t, L, "gsub", s, p, lua.LString("%0")); same != nil {
			require.Equal(t, s, same)
		}
	})
}

func FuzzFormat(f *testing.F) {
	f.Add("%-+5.3d %#.0g %% %10.2s", 1.5, "a\x00\r\n\"\\\xff")
	f.Add("%#099.99f%c%q", -1e308, "")
	L, _ := newState(f)
	f.Fuzz(func(t *testing.T, format string, n float64, s string) {
		callString(t, L, "format", lua.LString(format), lua.LNumber(n), lua.LNumber(-n), lua.LString(s))
		quoted := callString(t, L, "format", lua.LString("return %q"), lua.LString(s))
		require.NoError(t, L.DoString(quoted.String()))
		defer L.Pop(1)
		require.Equal(t, lua.LString(s), L.Get(-1))
	})
}

func FuzzParseNumber(f *testing.F) {
	for _, s := range []string{"123456789012345678", " -1.5e3\n", "0x.8p1", "nan(1)", "Infinity"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		parseInBase(s, 16)
		n, ok := ParseNumber(s)
		if !ok || math.IsNaN(n) {
			return
		}
		if want, err := strconv.ParseFloat(s, 64); err == nil {
			require.Equal(t, want, n)
		}
		again, ok := ParseNumber(FormatNumber(n))
		require.True(t, ok)
		require.Equal(t, FormatNumber(n), FormatNumber(again))
	})
}
