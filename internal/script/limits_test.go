package script

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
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

func TestRecursionEndsInAnError(t *testing.T) {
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
	setMemoryLimit(t, 4<<20)
	for _, step := range []string{
		`t[i] = i`,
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
		{"return x" + strings.Repeat(".y", 1e4), "too many syntax levels"},
		{"if x then " + strings.Repeat("elseif x then ", 1e4) + "end", "too many syntax levels"},
		{numbered("local a%d ", 201), "main function has more than 200 local variables"},
		{numbered("local a%d ", 61) + "return function() " + numbered("a%d() ", 61) + "end", "more than 60 upvalues"},
		{"f(" + strings.Repeat("1,", 600) + "1)", "too complex"},
		{strings.Repeat("a = a"+strings.Repeat("+a", 1900)+" ", 20), "too complex"},
		{numbered("f%d() ", maxTestItems), "global and method names"},
		{strings.Repeat("f(function() end) ", 10_001), "more than 10000 functions"},
		{"while x do " + strings.Repeat("f() ", maxTestItems) + "end", "control structure too long"},
		{"local t = {" + numbered("'%d',", maxTestItems) + "} t.x = ('a'):len() return t[#t] + t.x", ":30001\r\n"},
	} {
		assert.Contains(t, evalText(c[0]), c[1], c[0][:40])
	}
}

// maxTestItems is more than gopher-lua can put in a table constructor.
const maxTestItems = 30_000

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
