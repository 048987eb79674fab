package script

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/internal/testing/testrun"
)

// killedAfter returns a host that reports an abort once, at the given poll.
func killedAfter(polls int) *fakeHost {
	return &fakeHost{
		call: func([][]byte) ([]byte, error) { return nil, errors.New("ERR killed") },
		poll: func() error {
			if polls--; polls == 0 {
				return errors.New("ERR killed")
			}
			return nil
		},
	}
}

func TestAbortCannotBeCaught(t *testing.T) {
	for _, body := range []string{
		`spin()`,
		`local function f() return f() end f()`,
		`pcall(pcall, spin)`,
		`xpcall(spin, spin)`,
		`xpcall(error, spin)`,
		`coroutine.resume(coroutine.create(spin))`,
		`pcall(coroutine.wrap(function() pcall(spin) end))`,
		`load(spin)`,
		`load(math.random)`,
		`loadstring(('x=1 '):rep(1e4))`,
		`pcall(table.sort, {1, 2}, spin)`,
		`pcall(string.find, ('a'):rep(100), ('a-'):rep(20) .. 'b')`,
		`pcall(redis.pcall, 'a')`,
		`local t = {} t[1], t[2] = t, t return t`,
	} {
		reply := evalOn(killedAfter(8), 2, `local function spin() while true do end end `+body)
		assert.Regexp(t, `^-ERR killed script: SHA[^\r]*\r\n$`, reply, body)
		assert.Equal(t, ":1\r\n", evalText(`return pcall(type, 1)`))
	}
}

func TestLongArgumentsCountAsWork(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for _, call := range []string{
		`pcall(struct.pack, s)`, `pcall(struct.unpack, s, '')`, `loadstring('', s)`, `pcall(collectgarbage, s)`, `pcall(cjson.decode, s)`,
		`gcinfo()`,
	} {
		polls := -1
		h := &fakeHost{poll: func() error { polls++; return nil }, call: func([][]byte) ([]byte, error) { polls = 0; return []byte(":1\r\n"), nil }}
		assert.Equal(t, ":1\r\n", evalOn(h, 2, `
			local s = ('1'):rep(1e6)
			local function deep(n, ...) return n > 0 and not deep(n - 1, ...) end
			deep(20, unpack({}, 1, 7000))
			redis.call('a') for i = 1, 20 do `+call+` end return 1`), call)
		assert.GreaterOrEqual(t, polls, 1, call)
	}
}

func TestRecursionEndsInAnError(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for _, body := range []string{
		`local function f() error(select(2, pcall(f)), 0) end f()`,
		`local function f() coroutine.wrap(f)() end f()`,
		`local function f() for _ in f do end end f()`,
		`local function f() ('a'):gsub('a', f) end f()`,
		`local function f(...) return 1 + f(1, ...) end coroutine.wrap(f)()`,
		`return setmetatable({}, {__concat = function(a, b) return a .. b end}) .. ''`,
		`return tostring(setmetatable({}, {__tostring = tostring}))`,
		`local t = setmetatable({}, {__call = pcall}) return select(-1, t())`,
	} {
		assert.Contains(t, evalText(body), "stack overflow", body)
	}
	assert.Equal(t, strings.Repeat("*1\r\n", 7995)+"-ERR reached lua stack limit\r\n", evalText(`local t = {} t[1] = t return t`))
}

func setMemoryLimit(t *testing.T, bytes int) {
	old := memoryLimit
	memoryLimit = bytes
	t.Cleanup(func() { memoryLimit = old })
}

func TestMemoryLimit(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	setMemoryLimit(t, 4<<20)
	for _, step := range []string{
		`t[i] = i`,
		`t[-i] = tostring(i)`,
		`t[i] = select(2, pcall(cjson.encode_keep_buffer, big))`,
		`t[i] = big:gmatch(big .. i)`,
		`t[i] = cjson.new().encode`,
		`t = {t}`,
		`t = setmetatable({}, t)`,
		`t[{}] = true`,
		`t[i] = {[5000] = 1}`,
		`ARGV[i] = big .. i`,
		`local previous = t t = function() return previous end`,
		`t[i] = coroutine.wrap(function(...) coroutine.yield() end) t[i](big .. i)`,
		`t[i] = coroutine.wrap(function(x) coroutine.yield(function() return x end) end)() assert(i < 1e4)`,
		`t[i] = loadstring('return 1')`,
		`pcall(function() t[i] = big .. i end)`,
	} {
		reply := evalText(`local t, big = {}, ('x'):rep(1e4) for i = 1, 1e6 do ` + step + ` end`)
		assert.Contains(t, reply, "-ERR Script exceeded the memory limit of 4 MB", step)
	}
	assert.Contains(t, evalText(`local s = 'x' while true do s = s .. s end`), "-ERR not enough memory")
	assert.Contains(t, evalText(`return ('x'):rep(1e9)`), "-ERR not enough memory")
	assert.Contains(t, evalText(`local t = {} for i = 1, 60 do t = {t, t} end return t`), "-ERR Script reply exceeds the limit of 2 MB")
}

// The closures of the main function use memory that the next script reuses.
func TestClosuresOfTheMainFunction(t *testing.T) {
	setMemoryLimit(t, 4<<20)
	var many, sum strings.Builder
	for i := range 90 {
		fmt.Fprintf(&many, "local v%d = %d local function f%d() v%d = v%d + 1 return v%d end ", i, i, i, i, i, i)
		fmt.Fprintf(&sum, "+ f%d() ", i)
	}
	for range 3 {
		assert.Equal(t, ":4095\r\n", evalText(many.String()+"return 0 "+sum.String()))
		assert.Equal(t, ":6\r\n", evalText(`local t = {} for i = 1, 3 do t[i] = function() return i end end return t[1]() + t[2]() + t[3]()`))
	}
	assert.Equal(t, ":1\r\n", evalText(`for i = 1, 50 do local big = ('x'):rep(5e5) .. i local function f() return big end end return 1`))
	blocks := strings.Repeat(`do local big = ('x'):rep(5e5) .. 1 pcall(function() return #big end) end `, 20)
	assert.Equal(t, ":1\r\n", evalText(blocks+"return 1"))
	setters := "local t = {} " + strings.Repeat(`local big t[#t+1] = function() big = ('x'):rep(5e5) .. 1 end `, 20)
	assert.Contains(t, evalText(setters+`return (function() for i = 1, 20 do t[i]() t[i] = nil end end)()`), "memory limit")
}

func TestMemoryLimitCountsOnlyReachableData(t *testing.T) {
	setMemoryLimit(t, 4<<20)
	var otherClients [][]byte
	h := &fakeHost{call: func([][]byte) ([]byte, error) {
		otherClients = append(otherClients, make([]byte, 100_000))
		return []byte(":1\r\n"), nil
	}}
	assert.Equal(t, ":300\r\n", evalOn(h, 2, `
		local t, big = {}, ('x'):rep(1e5)
		for i = 1, 300 do
			local garbage = big .. redis.call('a')
			t[i] = big
		end
		return #t`))
}

func TestCompilationLimits(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	numbered := func(format string, n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, i+1)
		}
		return b.String()
	}
	for _, c := range [][2]string{
		{"return " + strings.Repeat("(", 1e6), "too many syntax levels"},
		{strings.Repeat("do ", 1e5), "too many syntax levels"},
		{numbered("local a%d ", 201), "main function has more than 200 local variables"},
		{numbered("local a%d ", 61) + "return function() " + numbered("a%d() ", 61) + "end", "more than 60 upvalues"},
		{"f(" + strings.Repeat("1,", 600) + "1)", "too complex"},
		{"local a " + strings.Repeat("a,", 300) + "a = 1", "variables in assignment"},
		{"local t = {} t.y = t return t" + strings.Repeat(".y", many) + " == t", ":1\r\n"},
		{"local x = 7 if not x then " + strings.Repeat("elseif x == 1 then ", many) + "else return x end", ":7\r\n"},
		{"local a = 1 return a" + strings.Repeat("+a", many), ":30001\r\n"},
		{"local a return " + strings.Repeat("a or a == 1 or ", many) + "2", ":2\r\n"},
		{"if false then " + numbered("f%d() ", many) + "end return 1", ":1\r\n"},
		{"local t = {" + strings.Repeat("function() return 3 end,", many) + "} return t[#t]()", ":3\r\n"},
		{"local n = 0 while n < 6e4 do " + strings.Repeat("n = n + 1 ", many) + "end return n", ":60000\r\n"},
		{"local t = {" + numbered("'%d',", many) + "} t.x = ('a'):len() return t[#t] + t.x", ":30001\r\n"},
	} {
		assert.Contains(t, evalText(c[0]), c[1], c[0][:40])
	}
}

const many = 30_000

func TestCodeCountsAsMemory(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	setMemoryLimit(t, 4<<20)
	assert.Contains(t, evalText(strings.Repeat("f()", 1e6)), "chunk is too large")
	assert.Contains(t, evalText(`return loadstring(('f()'):rep(5e5))`), "exceeded the memory limit")
}

// Each script would keep 40 MB or more alive, in stack slots that it can no longer read or behind the end of strings.
func TestScriptsKeepNoUncountedMemory(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	setMemoryLimit(t, 4<<20)
	for _, body := range []string{
		`for depth = 500, 1, -10 do descend(depth) end`,
		`for i = 1, 50 do kept[i] = coroutine.wrap(function() descend(10) coroutine.yield() end) kept[i]() end`,
		`local s = ('x'):rep(4000) for i = 1, 1e4 do kept[i] = s:gsub('.+', 'yy') end`,
		`local format = ('%.0s'):rep(20) .. ('%%'):rep(2) .. '%.0s' local pad = {} for i = 1, 500 do pad[i] = '' end
			for i = 1, 1e4 do kept[i] = format:format(unpack(pad)) end`,
		`local f = loadstring('local a = 1 return a' .. ('..a'):rep(63)) for i = 1, 2e4 do kept[i] = f() end`,
	} {
		var heap []uint64
		h := &fakeHost{call: func([][]byte) ([]byte, error) {
			var stats runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&stats)
			heap = append(heap, stats.HeapAlloc)
			return []byte(":1\r\n"), nil
		}}
		assert.Equal(t, ":1\r\n", evalOn(h, 2, `
			local kept = {}
			local function descend(depth) if depth == 0 then local a, b, c, d, s = 1, 2, 3, 4, ('x'):rep(1e6) else descend(depth - 1) end end
			redis.call('a') `+body+` return (redis.call('a'))`), body)
		assert.Less(t, heap[1], heap[0]+16<<20, body)
	}
}

// A measurement visits every object, so a script near its limit must not be measured at every poll.
func TestScriptNearItsLimitMakesProgress(t *testing.T) {
	setMemoryLimit(t, 4<<20)
	polls := 0
	h := &fakeHost{poll: func() error { polls++; return nil }}
	assert.Equal(t, ":1\r\n", evalOn(h, 2, `
		local t
		repeat for i = 1, 500 do t = {t} end collectgarbage() until collectgarbage('count') > 3900
		for i = 1, 1e5 do local garbage = {} end
		return 1`))
	assert.Less(t, polls, 2000)
}

// Polls count the work. Without shortcuts, each of these scripts would take thousands.
func TestRepeatedOperationsAreCheap(t *testing.T) {
	for _, body := range []string{
		`local t = {} for i = 1, 1e4 do t[i] = {} collectgarbage('count') gcinfo() end return gcinfo() > 500`,
		`local a, b = ('x'):rep(1e5), ('x'):rep(1e5) for i = 1, 1e4 do assert(a == b) end return 1`,
	} {
		assert.Equal(t, ":1\r\n", evalOn(killedAfter(200), 2, body), body)
	}
}

func TestIndexOfAnErrorTableMayFail(t *testing.T) {
	run := func(index string) string {
		return evalOn(killedAfter(5), 2, `error(setmetatable({}, {__index = function(t) `+index+` end}))`)
	}
	assert.Contains(t, run(`error(t)`), "-ERR unknown error")
	killed, _, _ := strings.Cut(evalOn(killedAfter(5), 2, `while true do end`), " script:")
	assert.Contains(t, run(`while true do end`), killed)
}

func FuzzScript(f *testing.F) {
	for _, c := range languageCases(f) {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, body string) {
		setMemoryLimit(t, 4<<20)
		reply := evalOn(killedAfter(5), 3, body)
		assert.True(t, strings.HasSuffix(reply, "\r\n"))
		assert.NotContains(t, reply, "runtime error")
		assert.NotContains(t, reply, "internal error")
	})
}
