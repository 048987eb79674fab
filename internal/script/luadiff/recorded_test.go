package luadiff

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// A probe runs a piece of Lua and describes the outcome.
type probe func(eval evaluator, code string) string

// suites maps the files of recorded cases to the way their code is run.
var suites = map[string]probe{
	"language.tsv": values,
	"codecs.tsv":   values,
	"api.tsv":      values,
	"replies.tsv":  replies,
}

// showValues defines show(...), which prints values without addresses and with
// sorted fields. It takes one line, so that errors keep their line numbers.
var showValues = strings.Join(strings.Fields(`
	local function show(...)
		local parts = {}
		for i = 1, select('#', ...) do
			local v = select(i, ...)
			local kind = type(v)
			if kind == 'table' then
				local fields = {}
				for k, e in pairs(v) do fields[#fields+1] = show(k) .. '=' .. show(e) end
				table.sort(fields)
				parts[i] = '{' .. table.concat(fields, ' ') .. '}'
			elseif kind == 'string' then parts[i] = "'" .. v .. "'"
			elseif kind == 'number' or kind == 'boolean' then parts[i] = tostring(v)
			else parts[i] = kind end
		end
		return table.concat(parts, ', ')
	end`), " ")

// values describes the Lua values of an expression list or of a block with a return.
func values(eval evaluator, code string) string {
	if !strings.Contains(code, "return ") {
		code = "return " + code
	}
	return eval(showValues+" return show((function() "+code+" end)())", 2)
}

// replies describes the RESP2 reply of a script, and its RESP3 reply if that
// differs. In the code, <LF> stands for a line break.
func replies(eval evaluator, code string) string {
	code = strings.ReplaceAll(code, "<LF>", "\n")
	resp2, resp3 := eval(code, 2), eval(code, 3)
	if resp2 == resp3 {
		return resp2
	}
	return resp2 + " RESP3: " + resp3
}

func readLines(t *testing.T, file string) []string {
	data, err := os.ReadFile(filepath.Join("testdata", file))
	require.NoError(t, err)
	return strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
}

// parseCase splits a line of a file in testdata. ok is false for a comment.
func parseCase(line string) (code, reply string, ok bool) {
	code, reply, _ = strings.Cut(line, "\t")
	return code, reply, !strings.HasPrefix(line, "--")
}

func TestRecordedCases(t *testing.T) {
	testrun.Tier2(t)
	known := map[string]string{}
	for _, line := range readLines(t, "differences.tsv") {
		if code, reply, ok := parseCase(line); ok {
			known[code] = reply
		}
	}
	for file, run := range suites {
		for i, line := range readLines(t, file) {
			code, redis, ok := parseCase(line)
			if !ok {
				continue
			}
			listed, isKnown := known[code]
			delete(known, code)
			switch ours := run(evalOurs, code); {
			case isKnown && ours == redis:
				t.Errorf("%s:%d: %s\nno longer differs: remove it from differences.tsv and the docs", file, i+1, code)
			case isKnown && ours != listed:
				t.Errorf("%s:%d: %s\nlisted: %s\nours:   %s", file, i+1, code, listed, ours)
			case runtime.GOARCH != "amd64" && redis == "$-nan" && ours == "$nan":
				// The processor chooses the sign of a NaN, and the cases were recorded on amd64.
			case !isKnown && ours != redis:
				t.Errorf("%s:%d: %s\nRedis: %s\nours:  %s", file, i+1, code, redis, ours)
			}
		}
	}
	require.Empty(t, known, "differences.tsv lists cases that no other file has")
}
