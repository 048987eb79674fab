package all_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/families"
	"clusternode/internal/storage/compression"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/resp"
)

// roomyHost is a compressing node without a maxmemory.
type roomyHost struct{}

func (roomyHost) Mode() compression.Mode    { return compression.Compress }
func (roomyHost) Room() (free, limit int64) { return 0, 0 }
func (roomyHost) Evicts() bool              { return false }
func (roomyHost) MayEvict() bool            { return false }
func (roomyHost) UsesLFU(int) bool          { return false }

// compressibleKeys stores a key of each kind that can be compressed, all in one slot, and returns their names.
func compressibleKeys(n *commandtest.Node) []string {
	text := strings.Repeat("text", 14)
	n.Do("SET", "{k}string", strings.Repeat(text, 20))
	n.Do("SET", "{k}float", "1"+strings.Repeat("0", 100))
	n.Do("PFADD", "{k}sparse", "a", "b", "c")
	n.Do("PFADD", "{k}dense", "a", "b", "c")
	n.Do("PFDEBUG", "TODENSE", "{k}dense")
	n.Do("JSON.SET", "{k}json", "$", `{"n":1,"s":"`+strings.Repeat(text, 20)+`"}`)
	n.Do("HSET", "{k}table", "long", strings.Repeat(text, 20))
	for i := range 20 {
		element := text + strconv.Itoa(i)
		n.Do("HSET", "{k}hash", strconv.Itoa(i), element)
		n.Do("RPUSH", "{k}list", element)
		n.Do("SADD", "{k}set", element, "m"+strconv.Itoa(i))
		n.Do("ZADD", "{k}zset", strconv.Itoa(i), element)
	}
	return strings.Fields("{k}string {k}float {k}sparse {k}dense {k}json {k}table {k}hash {k}list {k}set {k}zset")
}

// nodeWithLittleMemory returns a compressing node that gets only 2 MiB from the system.
func nodeWithLittleMemory(t *testing.T) *commandtest.Node {
	commandtest.Families = families.All
	n := commandtest.NewNode(t)
	ks, err := keyspace.New(keyspace.Options{Databases: 16, Limit: 2 << 20})
	require.NoError(t, err)
	t.Cleanup(ks.Close)
	n.KS, n.Executor, n.Ctx.KS, n.Ctx.Env.KS = ks, ks.NewExecutor("test"), ks, ks
	ks.Compression().Attach(roomyHost{})
	ks.Compression().SetAlways(true)
	return n
}

// exhaustMemory stores strings until no block of any size is left for the slot of {k}.
func exhaustMemory(n *commandtest.Node) {
	for size, i := 32<<10, 0; size > 0; i++ {
		if n.Do("SET", "{k}"+strconv.Itoa(i), strings.Repeat("x", size)).IsError() {
			size -= size/32 + 1
		}
	}
}

// If the system refuses the memory for a plain value, a command either has its usual result, or fails without a change.
func TestCompressedValuesWithoutMemory(t *testing.T) {
	testrun.Tier2(t)
	for line := range strings.SplitSeq("PFADD {k}dense x; PFADD {k}sparse x; PFCOUNT {k}dense; PFCOUNT {k}sparse; "+
		"PFMERGE {k}dense {k}sparse; PFDEBUG GETREG {k}sparse; PFADD {k}hash x; INCR {k}string; INCR {k}list; "+
		"INCRBYFLOAT {k}float 1e100; INCREX {k}float BYFLOAT 1e100; DELIFEQ {k}string x; APPEND {k}string x; "+
		"SETRANGE {k}string 0 x; SETBIT {k}string 0 1; BITFIELD {k}string SET u8 0 1; BITOP NOT {k}string {k}string; "+
		"RENAME {k}table {k}new; RENAME {k}string {k}small; MOVE {k}hash 1; COPY {k}table {k}new; "+
		"SMOVE {k}set {k}small m1; SMOVE {k}small {k}set a; SMOVE {k}set {k}set m1; SREM {k}set m1; "+
		"SORT {k}zset ALPHA; SORT_RO {k}zset BY nosort; ZADD {k}zset 5 x; ZMPOP 1 {k}zset MIN; HDEL {k}hash 1; "+
		"HSET {k}table a b; LPOP {k}list; LMOVE {k}list {k}list LEFT RIGHT; LMOVE {k}queue {k}list LEFT RIGHT; "+
		"JSON.NUMINCRBY {k}json $.n 1; JSON.MSET {k}json $.n 2; JSON.DEL {k}json $.n; CMS.INITBYDIM {k}json 5 5; "+
		"TOPK.RESERVE {k}json 5; TS.ADD {k}json 1 1; EXPIRE {k}string 100; GETDEL {k}string", "; ") {
		t.Run(line, func(t *testing.T) {
			n, plain := nodeWithLittleMemory(t), commandtest.NewNode(t)
			var keys []string
			for _, node := range []*commandtest.Node{plain, n} {
				keys = compressibleKeys(node)
				node.Do("SADD", "{k}small", "a", "b")
				node.Do("RPUSH", "{k}queue", "a", "b")
			}
			for _, name := range keys {
				k := n.Key(name)
				k.Part.CompressWritten(k.Hash, false)
				require.True(t, n.Entry(name).Compressed(), name)
			}
			exhaustMemory(n)

			args := strings.Fields(line)
			if reply := n.Do(args...).String(); reply != "-"+resp.ErrOOM {
				require.Equal(t, plain.Do(args...).String(), reply)
			}
			if args[0] == "PFCOUNT" { // It may have left out the cache.
				require.Equal(t, ":3", n.Do(args...).String())
				return
			}
			digest := append([]string{"DEBUG", "DIGEST-VALUE", "{k}small", "{k}queue", "{k}new"}, keys...)
			require.Equal(t, plain.Do(digest...).String(), n.Do(digest...).String())
		})
	}
}

// A command that was written before value-compression changes the entry of Ctx.Write without a further check.
func TestWriteNeverReturnsACompressedValue(t *testing.T) {
	n := nodeWithLittleMemory(t)
	n.Do("SET", "{k}string", strings.Repeat("text", 300))
	k := n.Key("{k}string")
	k.Part.CompressWritten(k.Hash, false)
	exhaustMemory(n)
	require.True(t, n.Entry("{k}string").Compressed())
	require.PanicsWithValue(t, "keyspace: out of memory while decompressing a value in order to change it",
		func() { n.Ctx.Write(n.Key("{k}string")) })
}
