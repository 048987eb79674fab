//go:build oracle

package lualib

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

var (
	record = flag.Bool("record", false, "rewrite the answers in "+recordingFile)
	rounds = flag.Int("rounds", 3000, "generated scripts of each kind")
)

// startRedis returns the equivalent of evaluate on Redis 7.2.
func startRedis(t *testing.T) func(script string) string {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	conn, err := testserver.Dial(testserver.Start(t, bin, testserver.Options{}).Addr)
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return func(script string) string {
		reply, err := conn.Do("EVAL", describing(script), "0")
		require.NoError(t, err, script)
		require.False(t, reply.IsError(), "%s: %s", script, reply.Str)
		return reply.Str
	}
}

func TestOracleRecording(t *testing.T) {
	redis := startRedis(t)
	var recording []byte
	for _, c := range readRecording(t) {
		answer := strconv.QuoteToASCII(redis(c.script))
		recording = fmt.Appendf(recording, "%s\t%s\n", c.script, answer)
		if !*record {
			assert.Equal(t, answer, c.answer, c.script)
		}
	}
	if *record {
		require.NoError(t, os.WriteFile(recordingFile, recording, 0o644))
	}
}

func TestOracleGeneratedScripts(t *testing.T) {
	testrun.Tier3(t)
	for name, generate := range map[string]func(scriptSource) string{
		"pattern": scriptSource.pattern, "format": scriptSource.format, "tonumber": scriptSource.toNumber,
		"sort": scriptSource.sort, "math": scriptSource.math, "arguments": scriptSource.arguments,
	} {
		t.Run(name, func(t *testing.T) {
			redis := startRedis(t)
			L := newState()
			source := scriptSource{rand.New(rand.NewPCG(1, 2))}
			for round, failures := 0, 0; round < *rounds && failures < 10; round++ {
				script := generate(source)
				if want, got := redis(script), evaluate(t, L, script); want != got {
					t.Errorf("%s\nwant %q\n got %q", script, want, got)
					failures++
				}
			}
		})
	}
}

type scriptSource struct{ *rand.Rand }

// one picks one of the space-separated words.
func (s scriptSource) one(words string) string {
	list := strings.Fields(words)
	return list[s.IntN(len(list))]
}

// some joins up to limit of the space-separated words.
func (s scriptSource) some(limit int, words, separator string) string {
	parts := make([]string, s.IntN(limit+1))
	for i := range parts {
		parts[i] = s.one(words)
	}
	return strings.Join(parts, separator)
}

func (s scriptSource) number() string {
	if s.IntN(3) == 0 {
		return s.one("'0' '-0' 1 -1 2 0.5 2.5 10 255 1e5 1e-4 1e15 2^31 2^63 1e19 2^64 -1e19 1e308 '5e-324' 'inf' '-inf' 'nan'")
	}
	return fmt.Sprintf("'%.*fe%d'", s.IntN(17), s.NormFloat64(), s.IntN(20)-7)
}

func (s scriptSource) pattern() string {
	arguments := fmt.Sprintf("'%s','%s'", s.some(14, `a a a b b B 1 ( ) ] - ^ % \032 \n \000 \200`, ""),
		s.some(6, `a a b . . * + - ? .- .* a? ( ) () (.) (a*) (.-) [ [^ ] [a-b] [^a] [%w-] [a-%%] ^ $ % %a %A %c %d %l %p %s %S %u %w %x %z %1 %2 %b() %baa %b %f %f[%w] %f[%z] \000`, ""))
	switch s.IntN(3) {
	case 0:
		return fmt.Sprintf("return string.%s(%s,%s)", s.one("find match"), arguments, s.one("nil nil 0 2 -3 20"))
	case 1:
		return fmt.Sprintf("return string.gsub(%s,%s,%s)", arguments, s.one("'<%0>' '<%1>' '%2%%' '' {a=1,2} string.upper"), s.one("nil nil 2"))
	}
	return "local r={} for a,b in string.gmatch(" + arguments + ") do table.insert(r,a) table.insert(r,b or false) end return unpack(r)"
}

func (s scriptSource) format() string {
	return fmt.Sprintf("return string.format('<%%%s%s%s%s>',%s)", s.some(3, `- + # 0 \032`, ""), s.some(2, "1 2 7", ""),
		s.some(1, ". .0 .1 .3 .14 .17 .99", ""), s.one("c d i o u x X e E f g g G q s % F"), s.number())
}

func (s scriptSource) toNumber() string {
	return fmt.Sprintf("return tonumber(%s), tonumber('%s',%s)", s.number(),
		s.some(5, `0 1 1 9 99999999999 . e E p f 0x 0X - + _ inf inity nan ( ) \032 \t \000`, ""), s.one("nil nil nil 2 16 36"))
}

func (s scriptSource) sort() string {
	return fmt.Sprintf("math.randomseed(%d) local t={} for i=1,%d do t[i]=math.random(99) end "+
		"table.sort(t,function(a,b) return %s end) return unpack(t,1,41)",
		s.Int32(), s.IntN(40), s.one("a<b a%4>b%4 false math.random(4)==1"))
}

// math leaves out the functions whose last bit often differs from the C library.
func (s scriptSource) math() string {
	return fmt.Sprintf("return math.%s(%s,%s)", s.one("abs ceil deg exp floor fmod frexp ldexp log max min modf pow pow rad sqrt"), s.number(), s.number())
}

func (s scriptSource) arguments() string {
	return fmt.Sprintf("math.randomseed(1) return %s(%s)",
		s.one(`assert getmetatable setmetatable ipairs pairs next rawequal rawget rawset select tonumber type unpack
			string.byte string.char string.find string.format string.gmatch string.gsub string.len string.match string.rep
			string.reverse string.sub string.upper ('abc'):sub ('abc'):byte ('abc'):find
			table.concat table.foreach table.foreachi table.getn table.insert table.maxn table.remove table.sort
			math.atan2 math.floor math.fmod math.ldexp math.max math.pow math.random`),
		s.some(4, "nil false 0 1 2 -1 -9 2.7 '2' 'abc' '' {} {3,1,2} {3,1,2} type", ","))
}
