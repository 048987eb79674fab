package timeseries_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// readScript generates series and queries for them. Each key {n}s may have a compacted key {n}d.
type readScript struct {
	*rand.Rand
	// exact limits the values to those whose sums do not depend on their order, which GROUPBY leaves open.
	exact bool
}

const (
	scriptSeries = 5
	scriptSpan   = 300 // the range of timestamps

	exactAggregators = "min max sum count first last range countnan countall"
	allAggregators   = exactAggregators + " avg std.p std.s var.p var.s twa twa twa"
)

func newReadScript(seed int, exact bool) readScript {
	return readScript{rand.New(rand.NewPCG(uint64(seed), 1)), exact}
}

func (g readScript) word(choices string) string {
	words := strings.Fields(choices)
	return words[g.IntN(len(words))]
}

// maybe returns a text in one of n cases.
func (g readScript) maybe(n int, format string, args ...any) string {
	if g.IntN(n) > 0 {
		return ""
	}
	return " " + fmt.Sprintf(format, args...)
}

func (g readScript) key() string { return fmt.Sprintf("{%d}%s", g.IntN(scriptSeries), g.word("s s d")) }

func (g readScript) labels() string {
	return "LABELS all 1" + g.maybe(2, "a %s", g.word("x y z")) + g.maybe(2, "b %s", g.word("x y"))
}

func (g readScript) value() string {
	switch {
	case g.IntN(8) == 0:
		return "nan"
	case g.exact || g.IntN(2) == 0:
		return fmt.Sprint(float64(g.IntN(200)-50) / 4)
	}
	return strconv.FormatFloat(g.NormFloat64()*math.Pow10(g.IntN(28)-9), 'e', g.IntN(17), 64)
}

// fill returns the commands that create the series.
func (g readScript) fill() (lines []string) {
	for i := range scriptSeries {
		rule := g.word("sum count last countall")
		if !g.exact {
			rule = g.word(allAggregators)
		}
		lines = append(lines,
			fmt.Sprintf("TS.CREATE {%d}s CHUNK_SIZE 64%s%s %s", i, g.maybe(3, "ENCODING UNCOMPRESSED"), g.maybe(4, "RETENTION 150"), g.labels()),
			fmt.Sprintf("TS.CREATE {%d}d %s", i, g.labels()),
			fmt.Sprintf("TS.CREATERULE {%d}s {%d}d AGGREGATION %s %d", i, i, rule, 10+g.IntN(40)))
		samples, step := "", 10+g.IntN(70)
		for at := g.IntN(step); at < scriptSpan; at += 1 + g.IntN(step) {
			samples += fmt.Sprintf(" {%d}s %d %s", i, at, g.value())
		}
		if !g.exact { // for most aggregators, the module's LATEST is arbitrary if the open bucket has only NaN
			samples += fmt.Sprintf(" {%d}s %d 1", i, scriptSpan)
		}
		if g.IntN(10) > 0 {
			lines = append(lines, "TS.MADD"+samples)
		}
	}
	return lines
}

// options avoids the errors of the module that docs/develop/time-series.md lists.
func (g readScript) options(command, aggregators string, several bool) string {
	start := g.IntN(scriptSpan)
	from, to := g.word(fmt.Sprint("- ", start, start/3)), strconv.Itoa(start+g.IntN(scriptSpan))
	latest, reverse := g.maybe(3, "LATEST"), strings.Contains(command, "REV")
	if g.IntN(3) == 0 || reverse && latest != "" {
		to = "+"
	}
	filters := g.maybe(5, "FILTER_BY_VALUE %d %d", g.IntN(20)-15, g.IntN(40))
	if g.IntN(6) == 0 {
		filters += " FILTER_BY_TS"
		for range 1 + g.IntN(60) {
			filters += " " + strconv.Itoa(g.IntN(scriptSpan))
		}
	}
	list, duration, empty := g.word(aggregators), 5+g.IntN(60), g.maybe(2, "EMPTY")
	for several && g.IntN(3) == 0 {
		list += "," + g.word(aggregators)
	}
	align := g.maybe(3, "ALIGN %s", g.word("- + 3 17 1000"))
	edges, weighted := "- + ~ mid", strings.Contains(list, "twa")
	if weighted {
		filters = ""
	}
	if weighted && empty != "" {
		edges = "- ~"
		if first, _ := strconv.Atoi(from); first < duration {
			align = ""
		}
	}
	text := command + " " + from + " " + to + latest + filters + g.maybe(3, "COUNT %d", 1+g.IntN(6))
	if g.IntN(5) == 0 {
		return text
	}
	return text + align + fmt.Sprintf(" AGGREGATION %s %d", list, duration) + g.maybe(4, "BUCKETTIMESTAMP %s", g.word(edges)) + empty
}

func (g readScript) filter() string {
	return g.word("all=1 a=x a=(x,y) b=y b=(y,w,y)") + g.maybe(2, "%s", g.word("a= a!= b= b!= a!=x b!=(x,w) b=x c=1"))
}

// byLabel returns a command that names no key.
func (g readScript) byLabel() string {
	selection := []string{"", " WITHLABELS", " SELECTED_LABELS b c a"}[g.IntN(3)] + " FILTER " + g.filter()
	name := g.word("TS.MRANGE TS.MREVRANGE")
	aggregators, reducers := allAggregators, "count countnan countall range"
	switch g.IntN(6) {
	case 0:
		return "TS.QUERYINDEX " + g.filter()
	case 1:
		return "TS.MGET" + g.maybe(2, "LATEST") + selection
	case 2:
		return g.options(name, aggregators, true) + selection
	}
	if g.exact {
		aggregators, reducers = exactAggregators, reducers+" min max sum avg std.p std.s var.p var.s"
	}
	return g.options(name, aggregators, false) + selection + " GROUPBY " + g.word("all a b") + " REDUCE " + g.word(reducers)
}

func (g readScript) next() string {
	switch n := g.IntN(20); {
	case n == 0:
		return "TS.ALTER " + g.key() + " " + g.labels()
	case n == 1:
		return "TS.GET " + g.key() + g.maybe(2, "LATEST")
	case n < 8:
		return g.byLabel()
	}
	return g.options(g.word("TS.RANGE TS.REVRANGE")+" "+g.key(), allAggregators, true)
}

func TestRandomReadsAgreeWithModule(t *testing.T) {
	testrun.Tier2(t)
	p := newPair(t, "reads")
	seeds := 8
	if os.Getenv("ORACLE_MODULES") != "" && !*record {
		seeds = *rounds
	}
	for seed := range seeds {
		g := newReadScript(seed, seed%4 < 2)
		lines := append([]string{"FLUSHALL", fmt.Sprint("HELLO ", 2+seed%2)}, g.fill()...)
		for range 100 {
			lines = append(lines, g.next())
		}
		for _, line := range lines {
			if !p.both(strings.Fields(line)...) {
				t.Fatalf("seed %d", seed)
			}
		}
	}
}

func TestReadSyntaxAgreesWithModule(t *testing.T) {
	p := newPair(t, "read_syntax")
	each := func(prefix, variants string) {
		for variant := range strings.SplitSeq(variants, ";") {
			p.both(strings.Fields(prefix + " " + variant)...)
		}
	}
	each("", `SET s 1; TS.CREATE a LABELS x 1 y p; TS.ADD b 11 5 LABELS x 1 y q d 1 d 2 e a=b; TS.CREATE n;
		TS.MADD a 11 1 a 13 nan a 25 4 a 30 nan; TS.ADD far 0 1; TS.ADD far 9223372036854775807 2;
		TS.MADD n 1 -0 n 2 1e15 n 3 4.5e15 n 4 4.6e15 n 5 12345678901234567 n 6 1e17 n 7 0.5 n 8 -1e-10 n 9 5e-324 n 10 1.7e308 n 11 1.7e308`)
	each("TS.GET", "no; s; a x; no x; a latest x; a latest")
	each("TS.RANGE", `no x +; s - +; a x +; a - x; a -1 5; a 30 10; a 011 +; n - +; n 10 + aggregation sum,avg 10;
		far - + aggregation sum 1000; far - + aggregation sum 1`)
	each("TS.RANGE a - +", `foo; count; count 0; count x; count 1 count 2; empty; empty aggregation avg 10; align 1; align x;
		filter_by_value 1; filter_by_value x 1; filter_by_value 1 x; filter_by_value -inf inf; filter_by_value nan 3;
		filter_by_ts; filter_by_ts -1; filter_by_ts 25 11 11 -1 13`)
	each("TS.RANGE a - + aggregation", `; avg; foo 10; foo x; avg 0; avg, 10; count 10 count 1; avg 10 count 5 empty; avg 10 latest empty;
		avg 10 empty buckettimestamp +; avg 10 count 5 buckettimestamp +; avg 10 buckettimestamp; avg 10 buckettimestamp x;
		avg 10 align; avg 10 align -3; avg 10 align start; avg 10 align END; avg 9223372036854775807 buckettimestamp + align 20;`+
		strings.Repeat("min,", 15)+"max 5;"+strings.Repeat("min,", 16)+"max 5")
	each("TS.QUERYINDEX", `x; x=; x!=1; =1; x=1 =; x=1 !=; x=1 !=1; x=(1,2; x=1,2; x=(); x=(; x=(,); x=(1,); x=(1)x; x=1 y!=();
		x==1; =x=1; x=1=2; x=1 y!==p; x=1 y!=p!q; x=1 y=p!=q; x=1 d==; e=a=b; e=(a=b); d=1 d=2; X=1`)
	each("TS.MGET", `x=1 y=p; withlabels filter; filter x=1 latest; foo filter x=1; selected_labels filter x=1;
		withlabels selected_labels x filter x=1; selected_labels X d latest count y filter x=1;
		selected_labels`+strings.Repeat(" l", 50)+" filter x=9; selected_labels"+strings.Repeat(" l", 51)+" filter x=9")
	each("TS.MRANGE - +", `x=1; filter; filter x=1 count 1; filter groupby x reduce sum; groupby x reduce sum filter x=1;
		aggregation min,max 10 filter x=1 groupby x reduce sum; selected_labels __source__ __reducer__ y filter x=1 groupby d reduce sum`)
	each("TS.MRANGE - + filter x=1 groupby", "; x; x reduce; x foo sum; x reduce foo; x reduce first; x reduce twa; x reduce sum x; X reduce SUM")
	each("", `ACL SETUSER u on nopass +@all %R~a %W~b; AUTH u x; TS.MGET FILTER x=1; TS.MGET FILTER y=p;
		TS.MRANGE - + FILTER x=1; TS.MRANGE - + FILTER y=p; TS.MREVRANGE - + FILTER x=1 GROUPBY none REDUCE sum`)
}

func TestReverseRangeMirrorsRange(t *testing.T) {
	t.Parallel()
	n, random := start(t), rand.New(rand.NewPCG(1, 1))
	for at := 0; at < 400; at += 1 + random.IntN(2)*random.IntN(12) {
		n.do("TS.ADD", "a", fmt.Sprint(at), []string{fmt.Sprint(at % 50), "nan"}[random.IntN(4)/3])
	}
	for range 200 {
		from := random.IntN(400)
		query := fmt.Sprintf("a %d %d %s AGGREGATION %s %d %s", from, from+random.IntN(100),
			[]string{"", "FILTER_BY_VALUE 10 30"}[random.IntN(2)],
			[]string{"first", "last", "last,first,count"}[random.IntN(3)], 1+random.IntN(6),
			[]string{"", "EMPTY"}[random.IntN(2)])
		reversed := n.do(strings.Fields("TS.REVRANGE " + query)...)
		slices.Reverse(reversed.Elems)
		require.Equal(t, n.do(strings.Fields("TS.RANGE "+query)...).String(), reversed.String(), query)
	}
}
