package all_test

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

var (
	recordSketches = flag.Bool("record-sketches", false, "with ORACLE_MODULES, save the replies of RedisBloom")
	sketchRounds   = flag.Int("sketch-rounds", 6, "with ORACLE_MODULES, the number of random runs for each sketch")
)

// bloomModule returns a function that runs a command on Redis 8.8 with redisbloom.so from the directory ORACLE_MODULES.
// Without that variable, the function returns the next recorded reply.
func bloomModule(t *testing.T, name string) func(args ...string) resp.Value {
	file, dir := filepath.Join("testdata", "redisbloom-"+name+".gob.gz"), os.Getenv("ORACLE_MODULES")
	var replies []resp.Value
	if dir == "" {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		z, err := gzip.NewReader(bytes.NewReader(data))
		require.NoError(t, err)
		require.NoError(t, gob.NewDecoder(z).Decode(&replies))
		return func(...string) (v resp.Value) {
			require.NotEmpty(t, replies, "record the replies again")
			v, replies = replies[0], replies[1:]
			return v
		}
	}
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Args: words{"--loadmodule", filepath.Join(dir, "redisbloom.so")}})
	t.Cleanup(func() {
		if *recordSketches && !t.Failed() {
			var b bytes.Buffer
			z := gzip.NewWriter(&b)
			require.NoError(t, gob.NewEncoder(z).Encode(replies))
			require.NoError(t, z.Close())
			require.NoError(t, os.WriteFile(file, b.Bytes(), 0o644))
		}
	})
	n := node{t: t, addr: s.Addr}.connect()
	return func(args ...string) resp.Value {
		replies = append(replies, n.try(args...))
		return replies[len(replies)-1]
	}
}

// sketchRun has the templates of a random run on the keys a and b. The key s is a string, and n is missing.
type sketchRun struct {
	create          string
	valid, doubtful words
}

var sketchRuns = map[string]sketchRun{
	"cuckoo": {
		create: "CF.RESERVE key (10 | 12 | 40 | 140000) [BUCKETSIZE (1 | 3 | 5)] [MAXITERATIONS (1 | 7)] [EXPANSION (0 | 1 | 2)]",
		valid: words{
			"(CF.ADD | CF.ADDNX) key item", "(CF.INSERT | CF.INSERTNX) key [CAPACITY 9] [NOCREATE] ITEMS item...", "CF.DEL key item", "CF.DEL key item",
			"(CF.EXISTS | CF.COUNT) key item", "CF.MEXISTS key item...", "(CF.INFO | CF.DEBUG | CF.COMPACT) key", "CF.SCANDUMP key 0",
		},
		doubtful: words{
			"CF.RESERVE any (odd | 50) [(BUCKETSIZE | EXPANSION | MAXITERATIONS | FOO) odd]", "CF.INSERT any [CAPACITY odd] [NOCREATE | FOO] ITEMS [item]",
			"(CF.ADD | CF.DEL | CF.COUNT | CF.EXISTS) any item", "(CF.INFO | CF.COMPACT) any", "CF.LOADCHUNK any (0 | 1 | x | 99999999) item",
		},
	},
	"cms": {
		create: "(CMS.INITBYDIM key (1 | 7 | 12000) (2 | 3) | CMS.INITBYPROB key 0.07 (0.125 | 0.01 | 0.6))",
		valid: words{
			"CMS.INCRBY key item count [item count]", "CMS.INCRBY key item count", "CMS.QUERY key item...", "CMS.INFO key",
			"CMS.MERGE key 2 key key [WEIGHTS (0 | 1 | 3) (-1 | 0 | 1)]",
		},
		doubtful: words{
			"(CMS.INITBYDIM | CMS.INITBYPROB) any odd odd", "CMS.INCRBY any item (odd | 4294967295) [item]", "CMS.QUERY any item",
			"CMS.MERGE key odd key [WEIGHTS [odd | 9223372036854775807]]", "CMS.MERGE any 1 any",
		},
	},
	"topk": { // with these decays, no random number matters
		create: "TOPK.RESERVE key (1 | 2 | 6 | 20) (3 | 30 | 6000) (1 | 3) (1 | 1e-200)",
		valid: words{
			"TOPK.ADD key item...", "TOPK.ADD key item...", "TOPK.INCRBY key item count [item 0]", "(TOPK.QUERY | TOPK.COUNT) key item...",
			"TOPK.LIST key [WITHCOUNT]",
		},
		doubtful: words{"TOPK.RESERVE any odd [odd odd odd | 1]", "TOPK.INCRBY any item odd", "TOPK.LIST any [FOO]", "TOPK.INFO any"},
	},
	"tdigest": {
		create: "TDIGEST.CREATE key [COMPRESSION (1 | 5 | 20)]",
		valid: words{
			"TDIGEST.ADD key (real... | reals)", "TDIGEST.QUANTILE key (fraction | 0 | 1) [fraction fraction]", "(TDIGEST.CDF | TDIGEST.RANK | TDIGEST.REVRANK) key real...",
			"(TDIGEST.BYRANK | TDIGEST.BYREVRANK) key count...", "TDIGEST.TRIMMED_MEAN key fraction (fraction | 1)", "(TDIGEST.MIN | TDIGEST.MAX) key",
		},
		doubtful: words{
			"TDIGEST.CREATE any [(COMPRESSION | FOO) odd]", "(TDIGEST.QUANTILE | TDIGEST.CDF | TDIGEST.RANK | TDIGEST.BYRANK) any odd",
			"TDIGEST.ADD any 1 (x | inf | nan)", "TDIGEST.TRIMMED_MEAN any odd odd", "TDIGEST.MERGE n odd a [FOO | COMPRESSION [odd]]", "TDIGEST.RESET any",
			"TDIGEST.MERGE a (1 b | 2 a b OVERRIDE) [COMPRESSION 30]",
		},
	},
	"bloom": {
		create: "BF.RESERVE key (0.1 | 0.001) (5 | 100) [EXPANSION 3 | FOO]",
		valid:  words{"(BF.ADD | BF.EXISTS) key item", "(BF.MADD | BF.MEXISTS) key item...", "BF.INFO key [ITEMS | FOO]", "BF.CARD key"},
		doubtful: words{
			"BF.INSERT n (ERROR | CAPACITY | EXPANSION | FOO) odd ITEMS item", "BF.SCANDUMP key x", "BF.LOADCHUNK key x x",
			"BF.RESERVE n 0.1 10 [NONSCALING] EXPANSION [2]",
		},
	},
}

func expandSketch(r *rand.Rand, templates ...string) words {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	return difftest.Compile(pick(templates...))(r, func(w string) (out words) {
		switch w {
		case "key":
			w = pick("a", "b")
		case "any":
			w = pick("a", "n", "n", "s")
		case "odd":
			w = pick("-1", "0", "1", "2", "0.5", "x")
		case "item":
			i := r.IntN(50)
			w = strings.Repeat("i", i%11) + strconv.Itoa(i)
		case "count":
			w = strconv.Itoa(r.IntN(1 << r.IntN(9)))
		case "fraction":
			w = fmt.Sprint(float64(r.IntN(100)) / 100)
		case "real", "reals": // at least two, because Redis mishandles a single observation
			for range 2 + strings.Count(w, "s")*r.IntN(700) {
				out = append(out, fmt.Sprint(float64(r.Int64N(2e13)-1e13)/1e10))
			}
			return out
		}
		return words{w}
	})
}

// sameReply allows doubles to differ in the last digit.
func sameReply(want, got resp.Value) bool {
	for i := range min(len(want.Elems), len(got.Elems)) {
		if !sameReply(want.Elems[i], got.Elems[i]) {
			return false
		}
	}
	a, errA := strconv.ParseFloat(want.Str, 64)
	b, errB := strconv.ParseFloat(got.Str, 64)
	sameText := want.Str == got.Str || errA == nil && errB == nil && math.Abs(a-b) <= 1e-15*min(math.Abs(a), math.Abs(b))
	return sameText && want.Type == got.Type && want.Null == got.Null && len(want.Elems) == len(got.Elems)
}

// sketchPair is this server and the module.
type sketchPair struct {
	*node
	module func(args ...string) resp.Value
}

func (p sketchPair) both(args ...string) {
	want, got := p.module(args...), p.try(args...)
	if args[0] != "HELLO" && !sameReply(want, got) {
		p.t.Errorf("%.200s: got %v, want %v", strings.Join(args, " "), got, want)
	}
	if args[0] == "TDIGEST.ADD" || args[0] == "TDIGEST.MERGE" {
		p.module("TDIGEST.CDF", args[1], "inf") // a read makes it merge its buffer
	}
	if args[0] == "TDIGEST.MERGE" { // Redis sorts equal means in no defined order, so b must not be merged twice
		p.both("TDIGEST.RESET", "b")
	}
}

// exchange gives each server the other's payload, which must have the same content.
func (p sketchPair) exchange(key string) {
	ours, theirs, digest := p.do("DUMP", key), p.module("DUMP", key), p.do("DEBUG", "DIGEST-VALUE", key)
	require.Equal(p.t, "OK", p.module("RESTORE", key, "0", ours.Str, "REPLACE").Str)
	p.do("RESTORE", key, "0", theirs.Str, "REPLACE")
	require.Equal(p.t, digest, p.do("DEBUG", "DIGEST-VALUE", key), "ours %.400q\ntheirs %.400q", ours.Str, theirs.Str)
}

func TestSketchesMatchRedisBloom(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, run := range sketchRuns {
		t.Run(name, func(t *testing.T) {
			p := sketchPair{start(t), bloomModule(t, name)}
			p.both("SET", "s", "string")
			for round := range *sketchRounds {
				r := rand.New(rand.NewPCG(uint64(round), 0))
				p.both("HELLO", strconv.Itoa(2+round%2))
				p.both("DEL", "a", "b")
				create := expandSketch(r, run.create)
				for _, create[1] = range (words{"a", "b"}) {
					p.both(create...)
				}
				for i := 1; i <= 200; i++ {
					p.both(expandSketch(r, run.valid...)...)
					if i%5 == 0 {
						p.both(expandSketch(r, run.doubtful...)...)
						p.both("DEL", "n")
					}
					if i%100 == 0 {
						p.exchange("a")
					}
				}
			}
		})
	}
}
