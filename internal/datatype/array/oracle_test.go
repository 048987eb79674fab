//go:build oracle

package array

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// pair sends commands to this server and to Redis 8.8.
type pair struct {
	t       testing.TB
	servers [2]*testserver.Server
	conns   [2]*testserver.Conn
}

func startPair(t testing.TB) *pair {
	p := &pair{t: t}
	p.servers, p.conns = testserver.StartPair(t, "redis88", testserver.Options{Args: []string{"--rdbcompression", "no"}})
	return p
}

func (p *pair) do(args ...string) (replies [2]testserver.Value) {
	for i, c := range p.conns {
		var err error
		replies[i], err = c.Do(args...)
		require.NoError(p.t, err, "%.40q", args)
	}
	return replies
}

func (p *pair) same(args ...string) testserver.Value {
	p.t.Helper()
	replies := p.do(args...)
	if got, want := testserver.AppendValue(nil, replies[0]), testserver.AppendValue(nil, replies[1]); string(got) != string(want) {
		p.t.Fatalf("%.40q:\n got %.600q\nwant %.600q", args, got, want)
	}
	return replies[0]
}

// lastItemsWasCorrected reports whether Redis 8.12 answers ARLASTITEMS differently from 8.8, which returns at most as
// many positions as there are elements, and includes deleted positions after the last element.
func (p *pair) lastItemsWasCorrected(key, count string) bool {
	number := func(text string) uint64 {
		n, _ := strconv.ParseUint(text, 10, 64) // an error counts as 0
		return n
	}
	elements, length := number(p.same("ARCOUNT", key).Str), number(p.same("ARLEN", key).Str)
	next := p.same("ARNEXT", key)
	return number(count) > elements && elements < length || next.Null || number(next.Str) > length
}

var randomCommands = strings.Split("ARSET k i v*|ARSET k i v|ARSET k i v|ARMSET k i v i v|ARINSERT k v*|ARRING k size v|ARRING k size v*|ARSEEK k i|"+
	"ARDEL k i i|ARDELRANGE k i i|ARGET k i|ARMGET k i i|ARGETRANGE k i i|ARSCAN k i i|ARSCAN k i i LIMIT n|ARLASTITEMS k n|ARLASTITEMS k n REV|"+
	"ARCOUNT k|ARLEN k|ARNEXT k|AROP k i i SUM|AROP k i i MIN|AROP k i i MAX|AROP k i i AND|AROP k i i OR|AROP k i i XOR|AROP k i i USED|"+
	"AROP k i i MATCH v|ARGREP k i + EXACT v MATCH 1 WITHVALUES|ARGREP k + i MATCH Ab GLOB *B? AND NOCASE LIMIT n|ARGREP k - i RE ^-?[0-9]+5$|DUMP k", "|")

func TestRandomCommands(t *testing.T) {
	p := startPair(t)
	_, err := p.conns[0].Do("CONFIG", "SET", "repl-foreign-types", "array")
	require.NoError(t, err)
	streams := [2]*bufio.Reader{p.replicate(0), p.replicate(1)}
	for seed := range 4 * valueKinds {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		p.do("HELLO", strconv.Itoa(2+seed%2))
		p.same("FLUSHALL")
		p.same("SET", "string", "v")
		reach := []uint64{12, 300, 3000, 1 << 40}[seed%4]
		size := 1 + r.Uint64N(reach)
		for range 400 {
			var args []string
			for word := range strings.FieldsSeq(randomCommands[r.IntN(len(randomCommands))]) {
				switch word {
				case "i":
					word = fmt.Sprint(r.Uint64N(reach))
				case "n":
					word = fmt.Sprint(r.IntN(200) - 1)
				case "size":
					if r.IntN(8) == 0 {
						size = 1 + r.Uint64N(reach)
					}
					word = fmt.Sprint(size)
				case "v*":
					for range r.IntN(1 + r.IntN(300)) {
						args = append(args, randomValue(r, seed%valueKinds))
					}
					fallthrough
				case "v":
					word = randomValue(r, seed%valueKinds)
				}
				args = append(args, word)
			}
			if args[0] != "DUMP" && r.IntN(6) == 0 {
				args = damage(r, args)
			}
			if args[0] == "ARLASTITEMS" && len(args) > 2 && p.lastItemsWasCorrected(args[1], args[2]) {
				continue
			}
			if reply := p.same(args...); args[0] == "DUMP" && !reply.Null {
				p.same("RESTORE", "k", "0", reply.Str, "REPLACE")
			}
		}
		p.same("SET", "end of the round", "")
		require.Equal(t, readRound(t, streams[1]), readRound(t, streams[0]), "replication stream")
	}
}

// Rounding, and the choice between 0 and -0, depend on the order of the elements.
func TestAggregatesFollowTheDirectionOfTheRange(t *testing.T) {
	p := startPair(t)
	for _, values := range [][]string{{"1", "1e30", "-1e30"}, {"0", "-0.0", "x"}, {"0.5", "1e30", "-1e30"}} {
		for _, step := range []int{1, 5000} {
			p.same("FLUSHALL")
			p.same(append([]string{"ARSET", "k", "1"}, slices.Repeat([]string{"text"}, 2*step)...)...)
			p.same("ARMSET", "k", "0", values[0], fmt.Sprint(step), values[1], fmt.Sprint(2*step), values[2])
			for _, op := range []string{"SUM", "MIN", "MAX"} {
				p.same("AROP", "k", "0", "20000", op)
				p.same("AROP", "k", "20000", "0", op)
			}
		}
	}
}

// replicate attaches to a server as a replica, and returns the stream that follows the snapshot.
func (p *pair) replicate(server int) *bufio.Reader {
	_, err := p.conns[server].Do("CONFIG", "SET", "repl-ping-replica-period", "3600", "repl-diskless-sync", "no")
	require.NoError(p.t, err)
	c, err := net.Dial("tcp", p.servers[server].Addr)
	require.NoError(p.t, err)
	p.t.Cleanup(func() { _ = c.Close() })
	require.NoError(p.t, c.SetDeadline(time.Now().Add(5*time.Minute)))
	_, err = c.Write([]byte("PSYNC ? -1\r\n"))
	require.NoError(p.t, err)
	r := bufio.NewReader(c)
	_, err = r.ReadString('$')
	require.NoError(p.t, err)
	var size int
	_, err = fmt.Fscanln(r, &size)
	require.NoError(p.t, err)
	_, err = r.Discard(size)
	require.NoError(p.t, err)
	return r
}

// readRound returns the lines of a replication stream up to the key that ends a round.
func readRound(t *testing.T, r *bufio.Reader) (lines []string) {
	for {
		line, err := r.ReadString('\n')
		if err != nil || line == "end of the round\r\n" {
			require.NoError(t, err)
			return lines
		}
		lines = append(lines, line)
	}
}

func damage(r *rand.Rand, args []string) []string {
	odd := []string{"x", "-1", "+1", "01", " 2", "", "0", "18446744073709551614", "18446744073709551615", "9223372036854775808"}
	switch word := odd[r.IntN(len(odd))]; r.IntN(5) {
	case 0:
		return args[:len(args)-1]
	case 1:
		return append(args, word)
	case 2:
		args[1] = []string{"string", "missing"}[r.IntN(2)]
	default:
		args[1+r.IntN(len(args)-1)] = word
	}
	return args
}

func TestRegularExpressions(t *testing.T) {
	p := startPair(t)
	p.same("ARSET", "k", "0", "a", "A", "ab", "a\nb", "a b", "1", "*", "a)", "a{", "\xe9", "é", `\`, "aa", "d", "-", "]", "É")
	for pattern := range strings.FieldsSeq(`^.$ a.b ^b a$ \d \w\s\w \<b a\> \bb a) *a a** a+? a| () (?i)a$ (?:a)b [\d] []] [^]a]$ \x41 \x{41}
		a{,1}b a{2} a{} \Q*\E \n \z [[:upper:]] [a-] + {1} a{1 a{x} (?x)a [[.a.]] \0 (a)\1 a{1}{2} a++ [é] é ( [ a{2,1} a{256} [z-a] [[:foo:]] a\`) {
		p.same("ARGREP", "k", "-", "+", "RE", pattern)
		p.same("ARGREP", "k", "-", "+", "RE", pattern, "NOCASE")
	}
}

func TestInfoAndMetadata(t *testing.T) {
	p := startPair(t)
	p.do("HELLO", "3")
	for _, step := range []int{1, 10, 1000, 4096 * 2048} {
		for i := range 20 {
			p.same("ARSET", fmt.Sprint(step), fmt.Sprint(i*step), "x")
			p.same("ARINFO", fmt.Sprint(step), "FULL")
		}
	}
	p.same("OBJECT", "ENCODING", "1")
	for _, spec := range Family.Specs {
		info := p.do("COMMAND", "INFO", spec.Name)
		got, want := info[0].Elems[0].Elems, info[1].Elems[0].Elems
		const categories = 6 // a set, in another order
		require.ElementsMatch(t, want[categories].Elems, got[categories].Elems, spec.Name)
		got[categories] = want[categories]
		require.Equal(t, want, got)
		docs := p.do("COMMAND", "DOCS", spec.Name)
		require.Equal(t, docs[1].Elems[1].Elems[8:], docs[0].Elems[1].Elems[8:], "arguments of %s", spec.Name)
	}
}

func TestRedisLoadsAFileWithArrays(t *testing.T) {
	p := startPair(t)
	p.same("ARRING", "k", "3", "a", "1", "1.5", "a long string")
	p.same("SAVE")
	redis := testserver.Start(t, p.servers[1].Binary, testserver.Options{Args: []string{"--dir", p.servers[0].Dir}})
	got, err := redis.Do("DUMP", "k")
	require.NoError(t, err)
	want, err := p.conns[1].Do("DUMP", "k")
	require.NoError(t, err)
	require.Equal(t, want, got)
}
