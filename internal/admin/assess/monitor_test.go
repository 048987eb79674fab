package assess

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestCrossSlotCalls(t *testing.T) {
	for script, want := range map[string]map[string]int64{
		"c rename a b":                        {"rename": 1},
		"c rename {t}a {t}b":                  {},
		"c mset a 1 b 2; c del a b":           {},
		"c sort a by w_*":                     {"sort": 1},
		"c xread streams a b 0 0":             {"xread": 1},
		"c multi; c incr a; d incr b; c exec": {},
		"c multi; c incr a; c incr b; c incr c; c exec; c incr d":     {"exec": 1},
		"c watch a; c get b; c multi; c incr a; c exec":               {},
		"c watch a; c multi; c incr b; c exec":                        {"exec": 1},
		"c watch a; c unwatch; c multi; c incr b; c exec":             {},
		"c multi; c mset a 1 b 2; c exec":                             {"exec": 1},
		"c multi; c incr a; c publish b m; c exec":                    {},
		"c evalsha x 1 a; lua get a; c get b":                         {},
		"c evalsha x 1 a; lua get b":                                  {"evalsha": 1},
		"c eval x 0; lua incr a":                                      {"eval": 1},
		"c fcall_ro f 0; lua get a; lua get a":                        {"fcall_ro": 1},
		"c eval x 0; lua time; lua publish a m":                       {},
		"c eval x 0; lua keys *":                                      {"eval": 1},
		"c multi; c incr a; c fcall f 1 b; lua get b; c exec":         {"exec": 1},
		"c rename a; c eval x 9 a; c unknown a b; lua get a; c xread": {},
	} {
		seen := newTraffic()
		for line := range strings.SplitSeq(script, ";") {
			words := strings.Fields(line)
			seen.add(fmt.Appendf(nil, `1.5 [0 %s] "%s"`, words[0], strings.Join(words[1:], `" "`)))
		}
		require.Equal(t, want, seen.crossSlot, script)
	}
}

func TestParseMonitorLine(t *testing.T) {
	sender, args := parseMonitorLine([]byte(`1.5 [0 [::1]:5000] "set" "a\"] \"\\\xff\n" "" "cut off`))
	require.Equal(t, "[::1]:5000", sender)
	require.Equal(t, [][]byte{[]byte("set"), []byte("a\"] \"\\\xff\n"), {}}, args)
}

func FuzzMonitorLine(f *testing.F) {
	f.Add([]byte(`1.5 [0 lua] "eval" "a\x00\\" "2" "a" "b"`))
	f.Add([]byte(`1.5 [0 c] "sort" "a" "by" "\`))
	f.Add([]byte(`1.5 [0 c] "xread" "streams" "a"`))
	f.Fuzz(func(t *testing.T, line []byte) {
		seen := newTraffic()
		_ = seen.read(t.Context(), bufio.NewReader(strings.NewReader(string(line)+"\n")), time.Second) // It ends with the input.
		require.LessOrEqual(t, int64(len(seen.crossSlot)), seen.lines)
	})
}

func TestVerdictAfterLongLines(t *testing.T) {
	testrun.Tier2(t)
	long := strings.Repeat(`x\"\xff\\`, 600_000)
	for args, want := range map[string]Need{
		`"a" "` + long + `" "b" "y"`:                              Needed,
		`"a" "` + long + `" "{a}b" "y"`:                           NotNeeded,
		`"a" "x" "` + long + `{a}" "y"`:                           ProbablyNeeded,
		strings.Repeat(`"a" "`+long[:900]+`" `, 5000) + `"b" "y"`: ProbablyNeeded,
	} {
		line := `+1.5 [0 c] "msetnx" ` + args + "\r\n"
		seen := newTraffic()
		in := io.MultiReader(strings.NewReader(line), iotest.ErrReader(os.ErrDeadlineExceeded))
		require.NoError(t, seen.read(t.Context(), bufio.NewReader(in), time.Second))
		require.Equal(t, want, fakeSource(statistics("msetnx")).placement(seen).Pinned)
		var n notes
		seen.reportGaps(&n)
		require.Equal(t, want == ProbablyNeeded, len(n.gaps) == 1)
	}
}

func TestEarlyEndOfMonitor(t *testing.T) {
	seen := newTraffic()
	seen.lines = maxMonitorLines - 1
	in := strings.NewReader(`+1.5 [0 c] "rename" "a" "{a}"` + "\r\n")
	require.NoError(t, seen.read(t.Context(), bufio.NewReader(in), time.Hour))
	all := newTraffic()
	all.merge(seen)
	require.Less(t, all.watched, time.Hour)
	require.Equal(t, ProbablyNeeded, fakeSource(statistics("rename")).placement(all).Pinned)
	var n notes
	all.reportGaps(&n)
	require.Contains(t, n.gaps[0].Reason, "MONITOR ended after")
}
