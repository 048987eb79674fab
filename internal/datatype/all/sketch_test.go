package all_test

import (
	"hash/crc32"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"clusternode/rdb"

	"github.com/stretchr/testify/require"
)

// bySize gives the large key a dimension that needs a table.
func bySize(key, small, large string) string {
	if strings.HasSuffix(key, "large") {
		return large
	}
	return small
}

var (
	cuckooSample = sample{
		create: func(k string) words {
			return words{"CF.RESERVE", k, bySize(k, "6", "256"), "BUCKETSIZE", "3", "EXPANSION", "512"}
		},
		add:    func(k string, _ int, s string) words { return words{"CF.ADD", k, s} },
		edit:   func(k string) []words { return []words{{"CF.DEL", k, content(1)}, {"CF.COMPACT", k}} },
		read:   func(k string) words { return words{"CF.MEXISTS", k, content(0), content(1), content(599)} },
		memory: 192 << 10,
	}
	countMinSample = sample{
		create: func(k string) words { return words{"CMS.INITBYDIM", k, bySize(k, "10", "11000"), "3"} },
		add:    func(k string, i int, s string) words { return words{"CMS.INCRBY", k, s, strconv.Itoa(i + 1)} },
		edit:   func(k string) []words { return []words{{"CMS.INCRBY", k, "x", "1"}, {"CMS.MERGE", k, "2", k, k}} },
		read:   func(k string) words { return words{"CMS.QUERY", k, content(0), content(1), content(599)} },
		memory: 132000,
	}
	topKSample = sample{ // its few buckets decay all the time
		create: func(k string) words { return words{"TOPK.RESERVE", k, bySize(k, "2", "700")} },
		add:    func(k string, i int, s string) words { return words{"TOPK.INCRBY", k, s, strconv.Itoa(1 + i%9)} },
		edit:   func(k string) []words { return []words{{"TOPK.INCRBY", k, "x", "30", content(2), "20"}} },
		read:   func(k string) words { return words{"TOPK.LIST", k, "WITHCOUNT"} },
	}
	tDigestSample = sample{
		create: func(k string) words { return words{"TDIGEST.CREATE", k} },
		add: func(k string, _ int, s string) words {
			return words{"TDIGEST.ADD", k, strconv.Itoa(int(crc32.ChecksumIEEE([]byte(s))))}
		},
		edit:   func(k string) []words { return []words{{"TDIGEST.MERGE", k, "1", k}} },
		read:   func(k string) words { return words{"TDIGEST.QUANTILE", k, "0", "0.3", "0.99"} },
		memory: 500,
	}
)

func (n *node) line(command string) words { return texts(n.do(strings.Fields(command)...)) }

func TestAbsurdSketchesAreRefused(t *testing.T) {
	n := start(t, "--maxmemory", "200mb")
	for command, want := range map[string]string{
		"CF.RESERVE k 1073741824":                          "maxmemory",
		"CF.RESERVE k 9223372036854775807":                 "Capacity must be",
		"CF.LOADCHUNK k 1 " + strings.Repeat("\x7f", 38):   "Invalid header",
		"CMS.INITBYDIM k 4294967296 4294967296":            "invalid init arguments",
		"CMS.INITBYDIM k 100000000 2":                      "maxmemory",
		"CMS.INITBYPROB k 1e-320 0.5":                      "invalid init arguments",
		"CMS.MERGE k 9223372036854775807 k WEIGHTS":        "wrong number of keys",
		"TOPK.RESERVE k 4294967295":                        "size limit",
		"TOPK.RESERVE k 1 4294967295 4294967295 0.9":       "size limit",
		"TDIGEST.CREATE k COMPRESSION 9223372036854775807": "allocation failed",
		"TDIGEST.MERGE k 9223372036854775807 k":            "wrong number of arguments",
	} {
		require.Contains(t, n.try(strings.Fields(command)...).Str, want, command)
	}
	require.Equal(t, "0", n.do("DBSIZE").Str)
}

func TestSketchMergesDeclareAllKeys(t *testing.T) {
	n := start(t)
	require.Equal(t, words{"d", "a", "b"}, n.line("COMMAND GETKEYS CMS.MERGE d 2 a b WEIGHTS 1 2"))
	require.Equal(t, words{"d", "a", "b"}, n.line("COMMAND GETKEYS TDIGEST.MERGE d 2 a b OVERRIDE"))
}

func TestSketchReplicaIgnoresItsDirectives(t *testing.T) {
	primary := start(t, "--maxmemory", "200mb")
	replica := start(t, "--cf-bucket-size", "9", "--cf-max-expansions", "1", "--cf-expansion-factor", "0")
	replica.do("REPLICAOF", "127.0.0.1", primary.port)
	replica.awaitInfo("master_link_status", "up")
	primary.line("CF.ADD a x")
	primary.line("CF.INSERT b CAPACITY 4 ITEMS 1 2 3 4 5 6 7")
	primary.line("CF.RESERVE c 16384 EXPANSION 32768")
	require.Contains(t, primary.line("CF.INSERT c ITEMS x x x x x y")[5], "maxmemory")
	primary.line("CMS.INITBYDIM d 5 5")
	require.Equal(t, words{"CMS: INCRBY overflow"}, primary.line("CMS.INCRBY d x 9999999999"))
	primary.line("TOPK.RESERVE e 5")
	require.Contains(t, primary.line("TOPK.INCRBY e x 1 y -1 z 1")[2], "increment must be")
	require.Equal(t, "1", primary.do("WAIT", "1", "0").Str)
	require.Equal(t, primary.do("DEBUG", "DIGEST"), replica.do("DEBUG", "DIGEST"))
	require.Equal(t, "0", replica.info("total_error_replies"))
}

func TestTopKFindsFrequentItems(t *testing.T) {
	n := start(t)
	n.line("TOPK.RESERVE k 5 50 4 0.9")
	zipf, add := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 1, 1e5), words{"TOPK.ADD", "k"}
	for range 20000 {
		add = append(add, strconv.FormatUint(zipf.Uint64(), 10))
	}
	n.do(add...)
	require.Equal(t, words{"0", "1", "2", "3", "4"}, n.line("TOPK.LIST k"))

	// An attempt that changes no bucket must not make the next one fail too.
	n.line("TOPK.RESERVE one 1 1 1 0.9")
	n.line("TOPK.INCRBY one old 30")
	n.line("TOPK.ADD one" + strings.Repeat(" new", 1000))
	require.Equal(t, words{"new", "818"}, n.line("TOPK.LIST one WITHCOUNT"), "existing AOFs depend on the random numbers")
}

func TestTDigestOfOneObservationFromRedis(t *testing.T) {
	p := sketchPair{start(t), bloomModule(t, "single")}
	p.both("TDIGEST.CREATE", "k")
	p.both("TDIGEST.ADD", "k", "5")
	p.exchange("k")
	p.both("TDIGEST.ADD", "k", "7")
	p.both("TDIGEST.QUANTILE", "k", "0", "0.4", "1")
}

// FuzzSketchPayload checks that a payload is either refused, or gives a value that can be used and saved.
func FuzzSketchPayload(f *testing.F) {
	n := start(f, "--rdbcompression", "no", "--maxmemory", "100mb")
	for _, s := range []sample{cuckooSample, countMinSample, topKSample, tDigestSample} {
		n.pipeline([]words{{"DEL", "k"}, s.create("k"), s.add("k", 0, "a"), s.add("k", 1, "b")})
		dump := n.do("DUMP", "k").Str
		value := dump[:len(dump)-10]
		f.Add(value)
		for i := 10; i < min(len(value), 60); i += 3 {
			f.Add(value[:i] + "\x3f" + value[i+1:])
			f.Add(value[:len(value)-i+9])
		}
	}
	f.Fuzz(func(t *testing.T, value string) {
		n := &node{t: t, conn: n.conn}
		n.do("DEL", "k")
		if n.try("RESTORE", "k", "0", payload(value, rdb.Version)).IsError() {
			require.Equal(t, "0", n.do("EXISTS", "k").Str)
			return
		}
		s := samples[n.do("TYPE", "k").Str]
		if s.create == nil {
			return
		}
		for _, args := range append([]words{s.read("k"), s.add("k", 1, content(1))}, s.edit("k")...) {
			n.try(args...) // it may be full
		}
		want := n.do("DEBUG", "DIGEST-VALUE", "k")
		n.do("RESTORE", "k", "0", n.do("DUMP", "k").Str, "REPLACE")
		require.Equal(t, want, n.do("DEBUG", "DIGEST-VALUE", "k"))
	})
}
