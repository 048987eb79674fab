package strings

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
)

// hotCommands are runs of commands over many keys.
var hotCommands = []struct {
	name  string
	lines func(i int) [][]byte
}{
	{"GET", func(i int) [][]byte { return commandtest.ByteArgs("GET", fmt.Sprintf("key:%012d", i)) }},
	{"SET", func(i int) [][]byte {
		return commandtest.ByteArgs("SET", fmt.Sprintf("key:%012d", i), fmt.Sprintf("%064d", i))
	}},
	{"INCR", func(i int) [][]byte { return commandtest.ByteArgs("INCR", fmt.Sprintf("num:%012d", i%100)) }},
	{"SET EX", func(i int) [][]byte {
		return commandtest.ByteArgs("SET", fmt.Sprintf("key:%012d", i), "v", "EX", "100")
	}},
	{"INCRBYFLOAT", func(i int) [][]byte {
		return commandtest.ByteArgs("INCRBYFLOAT", fmt.Sprintf("float:%d", i%100), "0.25")
	}},
	{"SETBIT", func(i int) [][]byte { return commandtest.ByteArgs("SETBIT", fmt.Sprintf("bits:%d", i%100), "100", "1") }},
	{"BITCOUNT", func(i int) [][]byte { return commandtest.ByteArgs("BITCOUNT", fmt.Sprintf("bits:%d", i%100)) }},
	{"BITFIELD", func(i int) [][]byte {
		return commandtest.ByteArgs("BITFIELD", fmt.Sprintf("bits:%d", i%100), "INCRBY", "u8", "0", "1", "GET", "u8", "8")
	}},
	{"GETRANGE", func(i int) [][]byte { return commandtest.ByteArgs("GETRANGE", fmt.Sprintf("key:%012d", i), "0", "3") }},
	{"GETmiss", func(i int) [][]byte { return commandtest.ByteArgs("GET", fmt.Sprintf("not:%012d", i)) }},
}

func TestHotCommandsDoNotAllocate(t *testing.T) {
	testrun.Tier2(t)
	n := stringNode(t)
	for _, h := range hotCommands {
		var run [1000][][]byte
		for i := range run {
			run[i] = h.lines(i)
			n.Hot(commandtest.ByteArgs("SET", fmt.Sprintf("key:%012d", i), "a value of some other length"))
		}
		all := func() {
			for _, args := range run {
				n.Hot(args)
			}
		}
		for _, n.Followed = range []bool{false, true} {
			all()
			require.Zero(t, testing.AllocsPerRun(10, all), "1000 times %s, followed: %t", h.name, n.Followed)
		}
	}
}

func BenchmarkHot(b *testing.B) {
	for _, h := range hotCommands {
		for _, keys := range []int{1, 1 << 17, -1} { // -1: one, and somebody follows the node
			b.Run(fmt.Sprintf("%s/%d", h.name, keys), func(b *testing.B) {
				n := stringNode(b)
				n.Followed = keys < 0
				keys := max(keys, 1)
				run := make([][][]byte, keys)
				for i := range run {
					run[i] = h.lines(i)
					n.Hot(commandtest.ByteArgs("SET", fmt.Sprintf("key:%012d", i), fmt.Sprintf("%064d", i)))
				}
				b.ReportAllocs()
				b.ResetTimer()
				for i := range b.N {
					n.Hot(run[i*7919%keys])
				}
			})
		}
	}
}
