package all_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/all"
	"clusternode/internal/testing/rows"

	"github.com/stretchr/testify/require"
)

func init() {
	all.Register(all.Entry{Type: rows.Module, Family: rows.ModuleFamily}, all.Entry{Type: rows.Coded, Family: rows.CodedFamily})
}

type words = []string

// sample has the commands with which the tests use a type.
type sample struct {
	// create is nil if add creates the key.
	create func(key string) words
	// memory is a lower bound for the large key of a type that does not store its elements.
	memory int
	// add adds element i, with the content s.
	add func(key string, i int, s string) words
	// edit changes or removes what add has added, in a value of at least 100 elements.
	edit func(key string) []words
	// read returns some content in an order that does not depend on the node. It checks the type's digest.
	read func(key string) words
}

// samples has an entry for each type, by its name.
var samples = map[string]sample{
	"string": {
		add:  func(k string, _ int, s string) words { return words{"APPEND", k, s} },
		edit: func(k string) []words { return []words{{"SETRANGE", k, "5", "edited"}} },
		read: func(k string) words { return words{"GETRANGE", k, "0", "999"} },
	},
	"list": {
		add:  func(k string, _ int, s string) words { return words{"RPUSH", k, s} },
		edit: func(k string) []words { return []words{{"LSET", k, "5", "edited"}, {"LPOP", k, "3"}} },
		read: func(k string) words { return words{"LRANGE", k, "0", "9"} },
	},
	"set": {
		add:  func(k string, _ int, s string) words { return words{"SADD", k, s} },
		edit: func(k string) []words { return []words{{"SREM", k, content(1), content(2)}} },
		read: func(k string) words { return words{"SMISMEMBER", k, content(0), content(1), content(99)} },
	},
	"zset": {
		add:  func(k string, i int, s string) words { return words{"ZADD", k, strconv.Itoa(i), s} },
		edit: func(k string) []words { return []words{{"ZINCRBY", k, "0.5", content(5)}, {"ZPOPMIN", k}} },
		read: func(k string) words { return words{"ZRANGE", k, "0", "9", "WITHSCORES"} },
	},
	"hash": {
		add:  func(k string, i int, s string) words { return words{"HSET", k, strconv.Itoa(i), s} },
		edit: func(k string) []words { return []words{{"HSET", k, "1", "edited"}, {"HDEL", k, "2"}} },
		read: func(k string) words { return words{"HMGET", k, "0", "1", "2"} },
	},
	"stream": {
		add:  func(k string, i int, s string) words { return words{"XADD", k, fmt.Sprintf("%d-1", i), "f", s} },
		edit: func(k string) []words { return []words{{"XDEL", k, "2-1"}} },
		read: func(k string) words { return words{"XRANGE", k, "-", "+", "COUNT", "10"} },
	},
	"MBbloom--":      bloomSample,
	"MBbloomCF":      cuckooSample,
	"CMSk-TYPE":      countMinSample,
	"TopK-TYPE":      topKSample,
	"TDIS-TYPE":      tDigestSample,
	"vectorset":      vectorSetSample,
	"ReJSON-RL":      jsonSample,
	"array":          arraySample,
	"trietype0":      suggestSample,
	"TSDB-TYPE":      timeSeriesSample,
	rows.Module.Name: rowsSample(rows.Module.Name),
	rows.Coded.Name:  rowsSample(rows.Coded.Name),
}

func rowsSample(name string) sample {
	return sample{
		// Row 0 gets every other element, so that both it and the tree of rows have several levels.
		add: func(k string, i int, s string) words { return words{name + ".push", k, strconv.Itoa(i * (i % 2)), s} },
		edit: func(k string) []words {
			return []words{{name + ".setfirst", k, "1", "edited"}, {name + ".setfirst", k, "0", content(7)}, {name + ".del", k, "3"}}
		},
		read: func(k string) words { return words{name + ".get", k, "0"} },
	}
}

func TestEveryTypeHasASample(t *testing.T) {
	require.ElementsMatch(t, datatype.Names(), slices.Collect(maps.Keys(samples)))
}

const (
	largeElements = 600
	// longElement makes a payload long enough for MIGRATE and RESTORE to stream it.
	longElement = 1100 << 10
)

// content is the content of element i.
func content(i int) string { return fmt.Sprintf("%080d", i) }

// long does not compress.
var long = func() string {
	b := make([]byte, longElement)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	return string(b)
}()

// longOf returns the longest element of a type's large key. With -short, only one registered type has a streamed payload.
func longOf(typ string) string {
	if testing.Short() && typ != rows.Module.Name {
		return long[:20<<10]
	}
	return long
}

// The keys of each type. All have the same slot.
var sizes = []string{"small", "volatile", "large"}

func keyOf(typ, size string) string { return "{t}" + typ + ":" + size }

// eachKey calls f with each key that fill creates.
func eachKey(f func(typ, key string)) {
	for _, typ := range datatype.Names() {
		for _, size := range sizes {
			f(typ, keyOf(typ, size))
		}
	}
}

// expireAt is in the year 2100, in Unix milliseconds.
const expireAt = "4102444800123"

// fill creates a key with one element, one with two and a TTL, and a large one with a TTL, of each type.
func (n *node) fill() state {
	var commands []words
	for typ, s := range samples {
		small, volatile, large := keyOf(typ, "small"), keyOf(typ, "volatile"), keyOf(typ, "large")
		if s.create != nil {
			commands = append(commands, s.create(small), s.create(volatile), s.create(large))
		}
		commands = append(commands, s.add(small, 0, content(0)), s.add(volatile, 0, ""), s.add(volatile, 1, "12"))
		for i := range largeElements {
			commands = append(commands, s.add(large, i, content(i)))
		}
		commands = append(commands, s.add(large, largeElements+1, longOf(typ)), words{"PEXPIREAT", volatile, expireAt}, words{"PEXPIREAT", large, expireAt})
	}
	n.pipeline(commands)
	filled := n.state()
	eachKey(func(typ, key string) { require.Equal(n.t, typ, filled[key].Type) })
	return filled
}

// change edits, extends or deletes each key that fill has created.
func (n *node) change() state {
	before := n.state()
	var commands []words
	for typ, s := range samples {
		large := keyOf(typ, "large")
		commands = append(commands, s.add(keyOf(typ, "small"), 1, content(1)), words{"DEL", keyOf(typ, "volatile")})
		commands = append(append(commands, s.edit(large)...), s.add(large, 2*largeElements, "added"))
	}
	n.pipeline(commands)
	after := n.state()
	eachKey(func(_, key string) { require.NotEqual(n.t, before[key].Digest, after[key].Digest, key) })
	return after
}
