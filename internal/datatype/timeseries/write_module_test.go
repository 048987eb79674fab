package timeseries_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// writer generates random writes. The key a has rules for b and c, s is a string, and n is missing.
type writer struct {
	*rand.Rand
	clock int
	twa   bool // a rule may use it
}

func newWriter(seed int) *writer {
	return &writer{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), clock: 1000}
}

func (w *writer) pick(choices string) string {
	list := strings.Fields(choices)
	return list[w.IntN(len(list))]
}

// command expands one of the templates.
func (w *writer) command(templates ...string) []string {
	return difftest.Compile(templates[w.IntN(len(templates))])(w.Rand, func(word string) []string {
		switch word {
		case "key":
			word = w.pick("a b c d")
		case "any":
			word = w.pick("d n n s")
		case "next":
			w.clock += w.IntN(1 << w.IntN(6))
			word = strconv.Itoa(w.clock)
		case "later":
			w.clock += 1 + w.IntN(9)
			word = strconv.Itoa(w.clock)
		case "earlier":
			word = strconv.Itoa(w.clock - 10 - w.IntN(40))
		case "span", "oldspan":
			to := w.clock + 2 - w.IntN(1<<w.IntN(7)) - 12*strings.Count(word, "old")
			if w.twa { // the module computes nonsense if a deletion begins in a closed bucket and ends in the open one
				return []string{strconv.Itoa(to), strconv.Itoa(to)}
			}
			return []string{strconv.Itoa(to - w.IntN(1<<w.IntN(7))), strconv.Itoa(to)}
		case "past":
			word = strconv.Itoa(w.clock + 2 - w.IntN(1<<w.IntN(9)))
		case "value":
			word = w.pick("1 2 3 -4 0.25 17.125 1e3 0 5")
		case "policy":
			word = w.pick("block first last last min max sum")
		case "kind":
			word = w.pick("min max sum avg count first last range std.p std.s var.p var.s twa twa countall")
			w.twa = w.twa || word == "twa"
		case "odd":
			word = w.pick("-1 0 1 64 0.5 x 01 .5 1e nan a,b")
		}
		return []string{word}
	})
}

var (
	writeSetup = []string{
		"FLUSHALL", "SET s 1",
		"TS.CREATE a [RETENTION (30 | 100)] [CHUNK_SIZE (48 | 128)] [ENCODING UNCOMPRESSED] [DUPLICATE_POLICY policy] [IGNORE 3 1] [LABELS x y]",
		"TS.CREATE b [CHUNK_SIZE 48]", "TS.CREATE c [UNCOMPRESSED]",
		"TS.CREATERULE a b AGGREGATION kind (1 | 10 | 25) [3 | 47]", "TS.CREATERULE a c AGGREGATION kind (7 | 40)",
	}
	sampleWrites = []string{
		"TS.ADD a next value", "TS.ADD a next value", "TS.ADD a past value [ON_DUPLICATE policy]", "TS.MADD (a (next | past) value)...",
		"(TS.INCRBY | TS.DECRBY) a value TIMESTAMP (next | past)", "TS.DEL a (span | span | span | past +)",
		"TS.ALTER a [DUPLICATE_POLICY policy] [CHUNK_SIZE 4096] [IGNORE 2 2] [LABELS [p q]]",
	}
	// The module can lose a bucket whose samples were all NaN when they arrived in order. So a gets NaN either only in order,
	// or only late.
	lateNaNWrites = []string{"TS.ADD a later value", "TS.MADD a later 77 a later 99 a earlier (value | NAN)", "TS.DEL a oldspan"}
	nanWrites     = []string{
		"TS.ADD a later (value | NAN)", "TS.ADD a later (value | NAN)", "TS.ADD d past (value | NAN) ON_DUPLICATE policy",
		"TS.INCRBY d 1 TIMESTAMP past", "(TS.ALTER b RETENTION 60 | TS.DELETERULE a c | TS.CREATERULE a c AGGREGATION COUNTNAN 20)",
	}
	linkWrites = []string{
		"TS.ADD key later value", "TS.ADD key later value", "TS.ADD key later value", "TS.CREATE key", "DEL key", "RENAMENX key key", "COPY key key [REPLACE]",
		"TS.CREATERULE key key AGGREGATION kind 10", "TS.CREATERULE key key AGGREGATION kind 5", "TS.DELETERULE key key",
	}
	doubtfulWrites = []string{
		"(TS.CREATE any | TS.ALTER any | TS.ADD any 1 1) ((RETENTION | CHUNK_SIZE | ENCODING | DUPLICATE_POLICY | IGNORE odd | LABELS odd | FOO) odd)...",
		"TS.ADD any odd odd [ON_DUPLICATE [odd]]", "TS.MADD any odd odd [any]", "TS.INCRBY any odd TIMESTAMP (x | 70)", "TS.DEL any odd odd",
		"TS.CREATERULE any any (AGGREGATION | FOO) (kind | x) odd [odd]", "TS.DELETERULE any any", "TS.INFO any [FOO [FOO]]",
	}
)

// withoutMemory removes memoryUsage and chunkCount from the reply of TS.INFO. The module splits a chunk even for a
// sample that it refuses.
func withoutMemory(args []string, reply *resp.Value) {
	if args[0] == "TS.INFO" && !reply.IsError() {
		reply.Elems[3].Str = "0"
		reply.Elems[11].Str = "0"
	}
}

func TestWritesMatchTheModule(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, run := range map[string]struct {
		templates []string
		checks    string // after each write
	}{
		// The module does not update the lastTimestamp of a destination for a late sample.
		"samples":  {sampleWrites, "TS.INFO a; TS.RANGE a - +; TS.RANGE b - + LATEST; TS.RANGE c - +"},
		"nan":      {nanWrites, "TS.INFO b DEBUG; TS.RANGE b - +; TS.RANGE c - +; TS.RANGE d - +"},
		"late-nan": {lateNaNWrites, "TS.RANGE b - +; TS.RANGE c - +"},
		"links":    {linkWrites, "TS.INFO a; TS.INFO b; TS.INFO c; TS.INFO d; TS.RANGE b - +"},
		"errors":   {doubtfulWrites, "TS.INFO d; TS.INFO n; DEL n"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, "write-"+name)
			p.normalize = withoutMemory
			for round := range *rounds {
				w := newWriter(round)
				p.both("HELLO", strconv.Itoa(2+round%2))
				for _, template := range writeSetup {
					p.both(w.command(template)...)
				}
				same := true
				for i := 0; i < 50 && same; i++ {
					same = p.both(w.command(run.templates...)...)
					for check := range strings.SplitSeq(run.checks, ";") {
						same = same && p.both(strings.Fields(check)...)
					}
				}
			}
		})
	}
}
