package lualib

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/assert"
	lua "github.com/yuin/gopher-lua"
)

func TestSlowFunctionsPoll(t *testing.T) {
	L, env := newState(t)
	evaluate(t, L, `s, list, emptied = ('a'):rep(20000), {}, {}
		for i = 1, 20000 do list[i] = i emptied[-i] = i emptied[-i] = nil end`)
	env.Poll = func() { raise(L, "killed") }
	for _, script := range []string{
		"s:find('.-.-.-b')", "s:find('b',1,true)", "s:gmatch('%bab')()", "s:gsub('a','')", "s:upper()", "s:reverse()",
		"string.format('%q',s)", "tonumber(s)", "next(emptied)", "table.sort(list)", "table.concat(list)", "table.maxn(list)",
		"table.foreachi(list,getmetatable)", "table.insert({},-2^31,1)", "table.remove(list,1)",
	} {
		assert.Equal(t, "error: killed", evaluate(t, L, script), script)
	}
}

func TestLargeResultsAreReserved(t *testing.T) {
	L, _ := newState(t)
	evaluate(t, L, "s = ('a'):rep(2^21)")
	for _, script := range []string{
		"s:rep(2^31-1)", "table.concat({s,s,s})", "table.concat({1,2,3,4},s)", "s:gsub('',s)", "s:gsub('.+','%0%0%0')",
		"s:gsub('.',{a=s})", "string.format('%s%s%s',s,s,s)", "s:match(s)",
	} {
		assert.Equal(t, "error: not enough memory", evaluate(t, L, script), script)
	}
}

func TestPartsDoNotRetainLongStrings(t *testing.T) {
	L, _ := newState(t)
	data := func(name string) *byte { return unsafe.StringData(L.GetGlobal(name).String()) }
	for _, part := range []string{"s:sub(1,2)", "s:match('..')", "s:gmatch('(..)')()"} {
		assert.Equal(t, "'aa'", evaluate(t, L, "s = ('a'):rep(1000) part = "+part+" return part"))
		assert.NotSame(t, data("s"), data("part"), part)
	}
}

func TestHeldCountsBuffersDuringCallbacks(t *testing.T) {
	L, env := newState(t)
	L.Register("held", func(L *lua.LState) int { return results(L, intValue(env.Held())) })
	evaluate(t, L, "s = ('a'):rep(5000) function check() assert(held() < 5000, 'counted') end")
	for _, script := range []string{"s:gsub('$',check)", "table.sort({s:byte(1,-1)},check)"} {
		assert.Contains(t, evaluate(t, L, script), "counted", script)
		assert.Zero(t, env.Held(), script)
	}
}

func TestMatchStepLimit(t *testing.T) {
	L, env := newState(t)
	env.maxMatchSteps = 1000
	assert.Equal(t, "error: user_script:1: pattern too complex", evaluate(t, L, "('a'):rep(50):find(('a*'):rep(50)..'b')"))
	assert.Equal(t, "'', 10000", evaluate(t, L, "return ('k=v;'):rep(10000):gsub('(%w+)=(.-);','')"), "linear work has no limit")
}

func TestPatternCacheIsBounded(t *testing.T) {
	L, env := newState(t)
	assert.Empty(t, evaluate(t, L, "for i=1,1000 do assert(string.match(i,i)==tostring(i)) end"))
	assert.LessOrEqual(t, len(env.patterns), maxCachedPatterns)
}

func TestRandomSequenceAcrossStates(t *testing.T) {
	const draw = "return math.random(1e9)"
	a, env := newState(t)
	b, _ := newState(t)
	assert.NotEqual(t, evaluate(t, a, draw), evaluate(t, b, draw))

	first, second := evaluate(t, a, "math.randomseed(7) "+draw), evaluate(t, a, draw)
	evaluate(t, a, "math.randomseed(7)")
	evaluate(t, b, draw)
	assert.Equal(t, first, evaluate(t, a, draw), "a concurrent script must not disturb a seeded one")
	env.Reset()
	assert.Equal(t, second, evaluate(t, b, draw), "the next script continues the sequence")
}

func TestProtectKeepsAndProtectsMetatable(t *testing.T) {
	L, _ := newState(t)
	evaluate(t, L, "t = setmetatable({2,1}, {__index=function(_, k) return k end})")
	Protect(L, L.GetGlobal("t").(*lua.LTable))
	assert.Equal(t, "'x', 2, 1", evaluate(t, L, "return t.x, unpack(t)"))
	for _, script := range []string{"t[1]=0", "table.sort(t)", "table.remove(t)", "getmetatable(t).__index=nil", "select(2,pairs(t)).x=1"} {
		assert.Contains(t, evaluate(t, L, script), readOnlyMessage, script)
	}
}

func TestLenIgnoresScatteredKeys(t *testing.T) {
	L, _ := newState(t)
	assert.Equal(t, "2", evaluate(t, L, "local t={} for i=0,60 do t[2^i]=1 end return table.getn(t)"))
}

func TestClockAdvances(t *testing.T) {
	L, _ := newState(t)
	assert.Equal(t, "true", evaluate(t, L, "local start=os.clock() for i=1,1e7 do if os.clock()>start then return true end end"))
}

func TestNullUserDataToString(t *testing.T) {
	L, _ := newState(t)
	L.SetGlobal("null", L.NewUserData())
	assert.Equal(t, "'userdata: (nil)'", evaluate(t, L, "return tostring(null)"))
}
