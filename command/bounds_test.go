package command

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTransactionListsAReadyKeyOnce(t *testing.T) {
	c := &Ctx{C: &Client{Flags: ClientInExec}}
	for range 2 {
		for range 1000 {
			c.ready(&Key{Bytes: []byte("a")})
			c.ready(&Key{Bytes: []byte("a"), DB: 1})
		}
		c.ready(&Key{Bytes: []byte("b")})
		require.Equal(t, []ReadyKey{{Key: "a"}, {Key: "a", DB: 1}, {Key: "b"}}, c.Ready[fewReady:])
		c.Ready = c.Ready[:0]
	}
}

func TestSortCopiesARepeatedWeightOnce(t *testing.T) {
	n := newNode(t, Families()...)
	n.do("MSET", "a", strings.Repeat("z", 1<<20), "b", strings.Repeat("y", 1<<20))
	n.do(append([]string{"RPUSH", "list"}, slices.Repeat([]string{"a", "b"}, 50)...)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	reply := n.raw("SORT", "list", "BY", "*", "ALPHA", "LIMIT", "49", "2")
	runtime.ReadMemStats(&after)
	require.Equal(t, "*2\r\n$1\r\nb\r\n$1\r\na\r\n", reply)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20))
}
