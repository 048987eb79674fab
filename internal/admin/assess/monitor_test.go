package assess

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
		"c eval x 0; lua keys *":                                      {"eval": 1},
		"c multi; c incr a; c fcall f 0; lua get b; c exec":           {"exec": 1},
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
		seen.add(line)
		require.LessOrEqual(t, int64(len(seen.crossSlot)), seen.lines)
	})
}
