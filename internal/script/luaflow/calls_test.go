package luaflow

import (
	"cmp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/script/luacompile"
)

// In the results, K is a declared key and ? anything. "unknown" means that the calls cannot be listed.
var cases = []struct{ source, want string }{
	{"return 1", ""},
	{"return redis.call('get', KEYS[1])", "get K"},
	{"server.pcall('set', KEYS[#KEYS], ARGV[1] or 'x', 1)", "set K ? ?"},
	{"local call, k = redis.call, KEYS[1] local function f() return function() call('del', k) end end f()()", "del K"},
	{"for i = 1, #KEYS do redis.call('del', KEYS[i]) end", "del K"},
	{"for i, k in ipairs(KEYS) do redis.call('mset', k, i) end", "mset K ?"},
	{"for i, k in ipairs(ARGV) do redis.call('del', k) end", "del ?"},
	{"redis.call('del', unpack(KEYS)) redis.call('rpush', KEYS[1], unpack(ARGV))", "del K...; rpush K ?..."},
	{"redis.call('get', ARGV[1] == 'a' and KEYS[1] or KEYS[2])", "get K"},
	{"local n = 0 local function f() n = n + 1 end redis.log(redis.LOG_DEBUG, 'x') redis.call('get', KEYS[n])", "get K"},
	{"local function f(...) return redis.call(...) end", "?..."},

	{"redis.call('get', KEYS[1] .. ':x')", "get ?"},
	{"redis.call('get', KEYS[1] or ARGV[1])", "get ?"},
	{"redis.call(ARGV[1] and 'get' or 'keys', KEYS[1])", "? K"},
	{"local k = KEYS[1] while true do redis.call('get', k) k = ARGV[1] end", "get ?"},
	{"local k = KEYS[1] repeat redis.call('get', k) k = ARGV[1] until k", "get ?"},
	{"local k = KEYS[1] local function f() redis.call('get', k) end k = ARGV[1] f()", "get ?"},
	{"local k = KEYS[1] local function f() return function() k = 'x' end end k = KEYS[2] f()() redis.call('get', k)",
		"get ?"},
	{"local c = 'get' local function f() redis.call(c) end local function g() c = 'keys' end", "?"},
	{"for _, k in ipairs(KEYS) do k = 'x' redis.call('get', k) end", "get x"},
	{"local function unpack() return 'x' end redis.call('del', unpack(KEYS))", "del ?..."},
	{"redis.call('get', KEYS[1]) KEYS[1] = 'x'", "get ?"},
	{"table.insert(KEYS, 'x') redis.call('del', unpack(KEYS))", "del ?..."},
	{"local t = {KEYS} redis.call('get', KEYS[1])", "get ?"},
	{"local _, t = ipairs(KEYS) t[1] = 'x' redis.call('get', KEYS[1])", "get ?"},
	{"local t = select(2, ipairs(KEYS)) redis.call('get', KEYS[1])", "get ?"},
	{"local function f() return KEYS end redis.call('get', KEYS[1])", "get ?"},
	{"for _ in rawset, KEYS, 1 do end redis.call('get', KEYS[1])", "get ?"},
	{"local _ = ARGV .. KEYS redis.call('get', KEYS[1])", "get ?"},

	{"pcall(redis.call, 'keys', '*')", "unknown"},
	{"local t = {f = redis.call}", "unknown"},
	{"redis[ARGV[1]]('keys')", "unknown"},
	{"redis:call()", "unknown"},
	{"for _, f in pairs(redis) do f() end", "unknown"},
	{"for _ in redis.call, 'keys', '*' do end", "unknown"},
	{"local f local function g() f('keys') end f = redis.call", "unknown"},
	{"local f local function g() f = redis.call end", "unknown"},
	{"_G.redis.call('keys')", "unknown"},
	{"loadstring(ARGV[1])()", "unknown"},
	{"load(function() end)()", "unknown"},
}

func (a Arg) word() string {
	if a.Declared {
		return "K"
	}
	return cmp.Or(a.Literal, "?")
}

func TestCalls(t *testing.T) {
	for _, tc := range cases {
		main, err := luacompile.Compile(tc.source, luacompile.Options{MaxSize: 1 << 20})
		require.NoError(t, err, tc.source)
		calls, ok := Calls(main)
		var lines []string
		if !ok {
			lines = append(lines, "unknown")
		}
		for _, call := range calls {
			var words []string
			for _, arg := range call.Args {
				words = append(words, arg.word())
			}
			if call.Rest != nil {
				words = append(words, call.Rest.word()+"...")
			}
			lines = append(lines, strings.Join(words, " "))
		}
		require.Equal(t, tc.want, strings.Join(lines, "; "), tc.source)
	}
}

// The analysis must end, and stay within the registers, for everything that compiles.
func FuzzCalls(f *testing.F) {
	for _, tc := range cases {
		f.Add(tc.source)
	}
	f.Fuzz(func(t *testing.T, source string) {
		if main, err := luacompile.Compile(source, luacompile.Options{MaxSize: 1 << 20}); err == nil {
			calls, ok := Calls(main)
			require.True(t, ok || calls == nil)
		}
	})
}
