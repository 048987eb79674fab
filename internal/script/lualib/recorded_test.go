package lualib

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	lua "github.com/yuin/gopher-lua"
)

// recordingFile has one script per line, then a tab and Redis 7.2's answer. To
// add a case, append the script and run TestOracleRecording with -record.
const recordingFile = "testdata/redis72.tsv"

type recordedCase struct{ script, answer string }

func readRecording(t *testing.T) []recordedCase {
	data, err := os.ReadFile(recordingFile)
	require.NoError(t, err)
	var cases []recordedCase
	for line := range strings.Lines(string(data)) {
		script, answer, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		cases = append(cases, recordedCase{script, answer})
	}
	require.NotEmpty(t, cases)
	return cases
}

// newState returns a state with this library and gopher-lua's pcall.
func newState(t testing.TB) (*lua.LState, *Env) {
	L := lua.NewState(lua.Options{SkipOpenLibs: true, CallStackSize: 1000, RegistrySize: 2 * maxStack})
	t.Cleanup(L.Close)
	L.Pop(lua.OpenBase(L))
	env := &Env{Poll: func() {}, Reserve: func(bytes int) {
		if bytes > 4<<20 {
			raise(L, "not enough memory")
		}
	}}
	Open(L, env)
	for _, name := range []string{"string", "table", "math", "os"} {
		Protect(L, L.GetGlobal(name).(*lua.LTable))
	}
	return L, env
}

// describing wraps a script so that it returns its results or its error as text.
func describing(script string) string {
	return "local function script() " + script + ` end
	local function describe(ok, ...)
		if not ok then return 'error: ' .. (...) end
		local parts = {}
		for i = 1, select('#', ...) do
			local v = select(i, ...)
			if type(v) == 'string' then parts[i] = "'" .. v .. "'"
			elseif type(v) == 'table' or type(v) == 'function' then parts[i] = type(v)
			else parts[i] = tostring(v) end
		end
		return table.concat(parts, ', ')
	end
	return (describe(pcall(script)))`
}

func evaluate(t *testing.T, L *lua.LState, script string) string {
	t.Helper()
	fn, err := L.Load(strings.NewReader(describing(script)), "user_script")
	require.NoError(t, err, script)
	require.NoError(t, L.CallByParam(lua.P{Fn: fn, NRet: 1, Protect: true}), script)
	defer L.Pop(1)
	return L.Get(-1).String()
}

func TestRecordedAnswers(t *testing.T) {
	L, _ := newState(t)
	for _, c := range readRecording(t) {
		assert.Equal(t, c.answer, strconv.QuoteToASCII(evaluate(t, L, c.script)), c.script)
	}
}
