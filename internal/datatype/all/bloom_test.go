package all_test

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/sys/osproc"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// The capacity is so low that the large value scales twice, to a sub-filter of more than a megabyte.
var bloomSample = sample{
	add: func(k string, _ int, s string) words {
		return words{"BF.INSERT", k, "CAPACITY", "2", "ERROR", "1e-15", "EXPANSION", "290", "ITEMS", s}
	},
	edit: func(k string) []words { return []words{{"BF.MADD", k, "edited", content(5)}} },
	read: func(k string) words { return words{"BF.MEXISTS", k, content(0), content(1), content(99), "edited"} },
}

// wire is the reply to a command in RESP, with a space for each line break.
func (n *node) wire(args ...string) string {
	return strings.TrimSpace(strings.ReplaceAll(string(testserver.AppendValue(nil, n.try(args...))), "\r\n", " "))
}

func TestBloomReplies(t *testing.T) {
	n := start(t)
	for _, step := range [][2]string{
		{"BF.ADD a x", ":1"}, {"BF.ADD a x", ":0"}, {"BF.MADD a x y", "*2 :0 :1"}, {"BF.MEXISTS a y z", "*2 :1 :0"},
		{"BF.INFO a", "*10 +Capacity :100 +Size :240 +Number of filters :1 +Number of items inserted :2 +Expansion rate :2"},
		{"BF.INFO a items", "*1 :2"}, {"BF.INFO a other", "-Invalid information value"}, {"BF.INFO none", "-ERR not found"},
		{"BF.CARD a", ":2"}, {"BF.CARD none", ":0"}, {"BF.EXISTS none x", ":0"}, {"BF.RESERVE a 0.1 5", "-ERR item exists"},
		{"BF.RESERVE b 0.001 2000", "+OK"}, {"BF.INFO b SIZE", "*1 :4056"},
		{"BF.INSERT full CAPACITY 2 ERROR 1e-6 NONSCALING ITEMS a b a c d", "*4 :1 :1 :0 -ERR non scaling filter is full"},
		{"BF.ADD full c", "-ERR non scaling filter is full"}, {"BF.INFO full EXPANSION", "*1 $-1"},
		{"SET s v", "+OK"}, {"BF.EXISTS s x", ":0"},
		{"BF.ADD s x", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
		{"BF.INSERT none NOCREATE ITEMS x", "-ERR not found"}, {"BF.INSERT none SIZE 1 ITEMS x", "-Unknown argument received"},
		{"BF.INSERT none NONSCALING ITEMS", "-ERR wrong number of arguments for 'bf.insert' command"},
		{"BF.INSERT none TIGHTENING 0.5 ITEMS x", "-ERR TIGHTENING requires SEED"},
		{"BF.RESERVE none nan 5", "-ERR error rate must be in the range (0.000000, 1.000000)"},
		{"BF.RESERVE none 0.1 1073741825", "-ERR capacity must be in the range [1, 1073741824]"},
		{"BF.RESERVE none 1e-300 1073741824", "-ERR the Bloom filter would exceed its size limit: 4096 sub-filters of 4 GiB each"},
		{"BF.RESERVE none 0.1 5 EXPANSION 2 NONSCALING", "-Nonscaling filters cannot expand"},
		{"BF.LOADCHUNK none 1 x", "-ERR received bad data: invalid number of sub-filters"}, {"BF.LOADCHUNK none 2 x", "-ERR not found"},
		{"BF.LOADCHUNK a 146 xy", "-ERR invalid chunk: it does not lie within a sub-filter"},
		{"CONFIG SET maxmemory 100mb", "+OK"}, {"BF.RESERVE none 0.01 100000000", "-OOM the Bloom filter would be larger than 'maxmemory'"},
		{"EXISTS none", ":0"},
	} {
		require.Equal(t, step[1], n.wire(strings.Fields(step[0])...), step[0])
	}
	n.do("HELLO", "3")
	require.Equal(t, "*2 #f #t", n.wire("BF.MADD", "a", "x", "w"))
	require.Equal(t, "%1 +Capacity :100", n.wire("BF.INFO", "a", "CAPACITY"))
	require.Contains(t, n.wire("MODULE", "LIST"), "%4 $4 name $2 bf $3 ver :80800 $4 path $0  $4 args *0")
	require.Contains(t, n.do("INFO", "modules").Str, "module:name=bf,ver=80800,api=1,filters=0,usedby=[],using=[],options=[]\r\n")
	require.Len(t, n.do("COMMAND", "LIST", "FILTERBY", "MODULE", "BF").Elems, 52)
	require.Len(t, n.do("ACL", "CAT", "bloom").Elems, 11)
}

// The bytes are those of the example in Redis' documentation of BF.SCANDUMP.
func TestBloomHasTheBitsOfRedis(t *testing.T) {
	const (
		head = "\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x05\x00\x00\x00\x02\x00\x00\x00\b\x00\x00\x00\x00\x00\x00\x00" +
			"@\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x9a\x99\x99\x99\x99\x99\xa9?J\xf7\xd4\x9e\xde\xf0\x18@" +
			"\x05\x00\x00\x00\n\x00\x00\x00\x00\x00\x00\x00\x00"
		bitmap = "\x01\b\x00\x80\x00\x04 \x00"
	)
	n := start(t)
	n.do("BF.RESERVE", "bf", "0.1", "10")
	n.do("BF.ADD", "bf", "item1")
	require.Equal(t, "*2 :1 $73 "+head, n.wire("BF.SCANDUMP", "bf", "0"))
	require.Equal(t, "*2 :9 $8 "+bitmap, n.wire("BF.SCANDUMP", "bf", "1"))
	require.Equal(t, "*2 :0 $0", n.wire("BF.SCANDUMP", "bf", "9"))

	n.do("BF.RESERVE", "replaced", "0.01", "100000")
	n.do("BF.LOADCHUNK", "replaced", "1", head)
	n.do("BF.LOADCHUNK", "replaced", "9", bitmap)
	require.Equal(t, n.do("DUMP", "bf").Str, n.do("DUMP", "replaced").Str)
}

// The bitmaps were made by the Rust crate bloomfilter 3, which Valkey uses.
func TestBloomHasTheBitsOfValkey(t *testing.T) {
	const seed = "0123456789abcdefghijklmnopqrstuv"
	n := start(t, "--rdbcompression", "no")
	n.do("BF.INSERT", "bf", "CAPACITY", "10", "ERROR", "0.01", "TIGHTENING", "0.5", "SEED", seed, "EXPANSION", "2")
	for i := range 25 {
		require.Equal(t, ":1", n.wire("BF.ADD", "bf", strings.Repeat("x", i)))
	}
	payload, key := n.do("DUMP", "bf").Str, hex.EncodeToString([]byte(seed))
	require.Contains(t, hex.EncodeToString([]byte(payload)), "020a0539010c0000000000000007000000"+key+"f2dc4699cc33cb086353e9a0"+
		"0214020f054049011c0000000000000008000000"+key+"42dc510a594279ab62257529e35ab08a616133081688e62f27c21504")
	n.do("RESTORE", "restored", "0", payload)
	require.Equal(t, payload, n.do("DUMP", "restored").Str)
	n.copyChunks("bf", "loaded")
	require.Equal(t, payload, n.do("DUMP", "loaded").Str)
}

func (n *node) copyChunks(from, to string) {
	for at := n.do("BF.SCANDUMP", from, "0").Elems; at[0].Str != "0"; at = n.do("BF.SCANDUMP", from, at[0].Str).Elems {
		n.do("BF.LOADCHUNK", to, at[0].Str, at[1].Str)
	}
}

func TestBloomKeepsItsItemsAndErrorRate(t *testing.T) {
	testrun.Tier2(t)
	const items = 20000
	numbers := func(command, key string, from int) words {
		args := words{command, key}
		for i := range items {
			args = append(args, strconv.Itoa(from+i))
		}
		return args
	}
	n := start(t)
	n.do("BF.RESERVE", "chunks", "0.01", "1000000")
	for _, key := range []string{"scaled", "chunks"} {
		n.do(numbers("BF.MADD", key, 0)...)
		n.copyChunks(key, "copy")
		require.Equal(t, n.do("DUMP", key).Str, n.do("DUMP", "copy").Str)
		require.NotContains(t, n.wire(numbers("BF.MEXISTS", "copy", 0)...), ":0")
		require.Less(t, strings.Count(n.wire(numbers("BF.MEXISTS", "copy", items)...), ":1"), items*15/1000)
	}
}

func TestBloomIgnoresTheDirectivesOfAReplica(t *testing.T) {
	p := start(t, "--bf-initial-size", "7", "--bf-error-rate", "0.0001", "--bf-expansion-factor", "3")
	r := start(t, "--replicaof", "127.0.0.1", p.port, "--bf-expansion-factor", "0")
	r.awaitInfo("master_link_status", "up")
	p.do("BF.ADD", "a", "x")
	p.do("BF.RESERVE", "b", "0.1", "5")
	p.do("BF.INSERT", "c", "CAPACITY", "1", "NONSCALING", "ITEMS", "x", "y")
	require.Equal(t, "1", p.do("WAIT", "1", "0").Str)
	require.Equal(t, "*1 :7", r.wire("BF.INFO", "a", "CAPACITY"))
	require.Equal(t, p.do("DEBUG", "DIGEST").Str, r.do("DEBUG", "DIGEST").Str)
}

func TestBloomLargerThanTheMachineIsRefused(t *testing.T) {
	const headSize, subFilters = 20, 4096
	if memory := osproc.SystemMemory(); memory == 0 || memory >= subFilters<<32 {
		t.Skip("the size of the memory is unknown, or enough")
	}
	n := start(t)
	n.do("BF.RESERVE", "bf", "0.1", "10")
	layout := []byte(n.do("BF.SCANDUMP", "bf", "0").Elems[1].Str)
	binary.LittleEndian.PutUint32(layout[8:], subFilters)
	binary.LittleEndian.PutUint64(layout[headSize:], 4<<30)
	huge := string(layout[:headSize]) + strings.Repeat(string(layout[headSize:]), subFilters)
	for _, key := range []string{"bf", "new"} {
		require.Equal(t, "-OOM the Bloom filter would be larger than the system memory", n.wire("BF.LOADCHUNK", key, "1", huge))
	}
	require.Equal(t, "*1 :10", n.wire("BF.INFO", "bf", "CAPACITY"))
	require.Equal(t, ":1", n.wire("DBSIZE"))
}

func TestBloomEvents(t *testing.T) {
	n := start(t, "--notify-keyspace-events", "Kg")
	listener := n.connect()
	listener.do("SUBSCRIBE", "__keyspace@0__:a")
	n.pipeline([]words{{"BF.RESERVE", "a", "0.1", "5"}, {"BF.ADD", "a", "x"}, {"BF.ADD", "a", "x"}, {"DEL", "a"}})
	for _, want := range []string{"bloom.reserve", "bloom.add", "del"} {
		v, err := listener.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, want, v.Elems[2].Str)
	}
}
