//go:build oracle

package vectorset

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// pair has connections to this server and to Redis 8.8.
type pair struct {
	t     testing.TB
	conns [2]*testserver.Conn
}

func startPair(t testing.TB) *pair {
	p := &pair{t: t}
	_, p.conns = testserver.StartPair(t, "redis88", testserver.Options{})
	return p
}

func (p *pair) on(server int, args ...string) testserver.Value {
	reply, err := p.conns[server].Do(args...)
	require.NoError(p.t, err, "%.40q", args)
	return reply
}

func wire(v testserver.Value) string { return string(testserver.AppendValue(nil, v)) }

// lines returns the lines of a reply that are not lengths.
func lines(v testserver.Value) []string {
	return slices.DeleteFunc(strings.Split(wire(v), "\r\n"), func(l string) bool { return l == "" || l[0] == '$' || l[0] == '*' })
}

// same compares the replies exactly, except for the case of a command's name.
func (p *pair) same(args ...string) {
	p.t.Helper()
	want := strings.Replace(wire(p.on(1, args...)), "'"+strings.ToUpper(args[0])+"'", "'name'", 1)
	got := strings.NewReplacer("'"+strings.ToUpper(args[0])+"'", "'name'", "'"+strings.ToLower(args[0])+"'", "'name'").Replace(wire(p.on(0, args...)))
	require.Equal(p.t, want, got, "%.60q", args)
}

// graph returns the neighbors of each element, by level. Graphs are random, and a search may miss an element in any of
// them, also in Redis. So only the links can be compared.
func (p *pair) graph(server int, key string) map[string][][]string {
	links := map[string][][]string{}
	for _, name := range lines(p.on(server, "VRANGE", key, "-", "+")) {
		for _, level := range p.on(server, "VLINKS", key, name).Elems {
			links[name] = append(links[name], slices.Sorted(slices.Values(lines(level))))
		}
	}
	require.NotEmpty(p.t, links)
	return links
}

func blob(x []float32) string {
	var b []byte
	for _, c := range x {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(c))
	}
	return string(b)
}

const dialogue = `VADD a VALUES 3 1 2 3 x|VADD a VALUES 3 -1 0.5 3 y SETATTR {"a":1}|VADD a VALUES 3 3 0.5 -1 z CAS|VADD a VALUES 3 1 2 4 x|
VADD a VALUES 3 -1 0.5 3 y|VGETATTR a y|VGETATTR a x|VSETATTR a x text|VGETATTR a x|VSETATTR a x ''|VGETATTR a x|VSETATTR a no x|VSETATTR no no x|
VEMB a y|VEMB a y RAW RAW|VEMB a y other|VEMB a no|VEMB no x|VDIM a|VDIM no|VCARD a|VCARD no|VINFO no|VISMEMBER a x|VISMEMBER a no|VISMEMBER no x|
VLINKS a no|VLINKS a x other|VSIM a ELE y|VSIM a ELE y WITHATTRIBS COUNT 2|VSIM a ELE y EPSILON 0.2|VSIM a ELE y TRUTH NOTHREAD|TYPE a|OBJECT ENCODING a|
VADD b VALUES 3 1 -2 0 x BIN|VADD b VALUES 3 1 2 0 y BIN SETATTR s|VEMB b x|VEMB b x RAW|VSIM b ELE x WITHSCORES|VSIM b ELE x WITHSCORES WITHATTRIBS|
VADD r REDUCE 3 VALUES 5 1 2 3 4 5 x NOQUANT|VEMB r x|VDIM r|VADD r VALUES 5 1 2 3 4 5 y NOQUANT|VADD r VALUES 3 1 2 3 y NOQUANT|
VADD r REDUCE 2 VALUES 5 1 2 3 4 5 y NOQUANT|VADD r REDUCE 3 VALUES 4 1 2 3 4 y NOQUANT|VSIM r VALUES 3 1 2 3|VSIM r VALUES 4 1 2 3 4|VSIM r VALUES 5 1 2 3 4 5|
VADD a REDUCE 3 VALUES 5 1 2 3 4 5 q|VADD a REDUCE 3 VALUES 3 1 2 3 q|VADD a REDUCE 2 VALUES 3 1 2 3 q|VADD no REDUCE 3 VALUES 2 1 2 q|VADD no REDUCE 0 VALUES 2 1 2 q|
VADD z VALUES 2 0 0 zero|VADD z VALUES 2 inf 0 i|VADD z VALUES 2 nan 0 n|VADD z VALUES 2 1e30 1e30 big|VADD z VALUES 2 1e-30 1e-30 tiny|
VEMB z zero RAW|VEMB z i RAW|VEMB z big RAW|VEMB z tiny RAW|VADD a VALUES 2 1 2 q|VADD a VALUES 3 1 2 3 q NOQUANT|VADD a VALUES 3 1 2 3 q M 8|
VADD a VALUES 3 1 2 3 q M 3|VADD a VALUES 3 1 2 3 q M 4097|VADD a VALUES 3 1 2 3 q M|VADD a VALUES 3 1 2 3 q EF 0|VADD a VALUES 3 1 2 3 q other|
VADD a VALUES 3 1 2 3|VADD a VALUES 3 1 2|VADD a VALUES 0 1 2|VADD a VALUES 3 1 x 3 q|VADD a FP32 abc q|VADD a FP32 '' q|VADD a REDUCE 2 FP32|
VRANDMEMBER no|VRANDMEMBER no 3|VRANDMEMBER a 0|VRANDMEMBER a x|VRANDMEMBER a 1 2|VRANDMEMBER r|VRANDMEMBER r 5|VRANDMEMBER r -3|
VRANGE a - +|VRANGE a - + 0|VRANGE a - + -1|VRANGE a - + 2|VRANGE a + -|VRANGE a [x (z|VRANGE a (x [z|VRANGE a [z [x|VRANGE a x z|VRANGE a [x z|VRANGE a [ +|
VRANGE a - + x|VRANGE a - + 1 2|VRANGE no - +|VSIM no other x|VSIM a ELE no|VSIM a other x|VSIM a VALUES 2 1 2|VSIM a VALUES 3 1 2|VSIM a ELE x COUNT 0|
VSIM a ELE x COUNT|VSIM a ELE x COUNT 100000000000|VSIM a ELE x EF 1000001|VSIM a ELE x EPSILON 0|VSIM a ELE x FILTER-EF 0|VSIM a ELE x other|
VSIM a ELE x FILTER ''|VSIM a ELE x FILTER 1+|VSIM a ELE x FILTER 0 WITHSCORES|SET s v|VSIM s ELE x|VADD s VALUES 1 1 x|VADD s VALUES 1 x x|VCARD s|VREM s x|
VREM a no|VREM no x|VREM a x|VREM a y|VREM a z|EXISTS a no`

func TestReplies(t *testing.T) {
	p := startPair(t)
	for _, protocol := range []string{"2", "3"} {
		p.on(0, "HELLO", protocol)
		p.on(1, "HELLO", protocol)
		p.same("FLUSHALL")
		for line := range strings.SplitSeq(dialogue, "|") {
			args := strings.Fields(line)
			if i := slices.Index(args, "''"); i >= 0 {
				args[i] = ""
			}
			p.same(args...)
		}
	}
}

func TestVectorsAndPayloads(t *testing.T) {
	p := startPair(t)
	random := rand.New(rand.NewPCG(1, 2))
	for i, kind := range []string{"Q8", "NOQUANT", "BIN", "Q8", "NOQUANT"} {
		key, next := strconv.Itoa(i), clustered(random, 70+i*29)
		add := []string{"VADD", key}
		if i >= 3 {
			add = append(add, "REDUCE", "50")
		}
		change := func(steps int) {
			for range steps {
				name := strconv.Itoa(random.IntN(1500))
				if random.IntN(5) == 0 {
					p.same("VREM", key, name)
					continue
				}
				p.same(append(add, "FP32", blob(next()), name, kind, "M", "6", "EF", "30", "SETATTR", `{"n":`+name+"}")...)
				p.same("VEMB", key, name, "RAW")
			}
		}
		change(1200)
		// Each server continues with the set that the other has built.
		dumps := [2]testserver.Value{p.on(0, "DUMP", key), p.on(1, "DUMP", key)}
		graphs := [2]map[string][][]string{p.graph(0, key), p.graph(1, key)}
		for server := range 2 {
			require.Equal(t, "+OK\r\n", wire(p.on(server, "RESTORE", key, "0", dumps[1-server].Str, "REPLACE")))
			require.Equal(t, graphs[1-server], p.graph(server, key))
		}
		change(100)
		p.same("VRANGE", key, "-", "+")
		for _, name := range lines(p.on(0, "VRANGE", key, "-", "+", "20")) {
			p.same("VEMB", key, name)
			p.same("VGETATTR", key, name)
			search := []string{"VSIM", key, "ELE", name, "WITHSCORES", "TRUTH", "FILTER", ".n % 2"}
			got, want := lines(p.on(0, search...)), lines(p.on(1, search...))
			require.Len(t, got, len(want))
			for j := 1; j < len(want); j += 2 {
				a, _ := strconv.ParseFloat(got[j], 64)
				b, err := strconv.ParseFloat(want[j], 64)
				require.NoError(t, err)
				require.InDelta(t, b, a, 1e-6)
			}
		}
	}
}

func TestRandomFilters(t *testing.T) {
	p := startPair(t)
	p.same("VADD", "k", "VALUES", "1", "1", "x", "SETATTR",
		`{"n":5, "f":-1.5,"z":0,"s":"abc","e":"","ns":"12","t":true,"nul":null,"o":{"n":1},"a":[1,"x",2.5,true],"aa":[[1],2],"ao":[{}],"a-b":3,"n":6}`)
	operands := strings.Fields(`.n .n .f .z .s .e .ns .t .nul .a .aa .a-b .o .ao .no 0 1 2 5 -2 2.5 12 1e3 "b" 'abc' "12" "" "x" null [] [1,5] ["abc",12] ['5']`)
	operators := strings.Fields("+ - * / % ** == != < <= > >= in in and && or ||")
	random := rand.New(rand.NewPCG(3, 4))
	var expression func(depth int) string
	expression = func(depth int) string {
		switch n := random.IntN(8); {
		case depth == 0 || n == 0:
			return operands[random.IntN(len(operands))]
		case n == 1:
			return "not " + expression(0)
		case n == 2: // Redis does not recognize null before a parenthesis
			return "(" + expression(depth-1) + " )"
		}
		return expression(depth-1) + " " + operators[random.IntN(len(operators))] + " " + expression(depth-1)
	}
	for i := range 4000 {
		p.same("VSIM", "k", "ELE", "x", "NOTHREAD", "FILTER", expression(1+i%3))
	}
	for _, attributes := range []string{"", "x", "[1]", ` { "n" : 1 } `, `{"n":1`, `{"a":tru,"n":1}`, `{"a":{"n":0},"n":1}`, `{"n":+1}`, `{"n":truex}`, `{"a":1 "n":1}`} {
		p.same("VSETATTR", "k", "x", attributes)
		p.same("VSIM", "k", "ELE", "x", "FILTER", ".n")
		p.same("VSIM", "k", "ELE", "x", "FILTER", "1")
	}
}
