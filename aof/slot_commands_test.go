package aof

import (
	"bufio"
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

func TestSlotKey(t *testing.T) {
	var out bytes.Buffer
	w := NewCommandWriter(&out)
	put := func(slot slots.Slot, key, value string, expireAt int64) {
		e := rdb.Entry{Key: []byte(key), Value: rdb.Value{Type: object.TypeString, Bytes: []byte(value)}, ExpireAt: expireAt}
		require.NoError(t, w.SlotKey(slot, e))
	}
	written := func() (commands []string) {
		for in := bufio.NewReader(&out); out.Len()+in.Buffered() > 0; {
			v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
			require.NoError(t, err)
			var words []string
			for _, e := range v.Elems {
				words = append(words, e.Str)
			}
			commands = append(commands, strings.Join(words, " "))
		}
		return commands
	}

	long := strings.Repeat("x", groupedBytes)
	put(1, "a", "1", 0)
	put(1, "ttl", "2", 77)
	put(1, "long", long, 0)
	put(1, "b", "3", 0)
	put(2, "c", "4", 0)
	require.NoError(t, w.SelectDB(1))
	put(2, "d", "5", 0)
	put(2, "e", "6", 0)
	require.True(t, w.EndPiece(1))
	require.Equal(t, []string{"SET ttl 2 PXAT 77", "SET long " + long, "MSET a 1 b 3", "SET c 4", "SELECT 1", "MSET d 5 e 6"}, written())

	for _, size := range []int{1, groupedBytes / 2} {
		var want, got string
		for i := range 200 {
			put(3, strconv.Itoa(i), long[:size], 0)
			want += fmt.Sprint(" ", i, " ", long[:size])
		}
		require.NoError(t, w.Close())
		for _, command := range written() {
			require.LessOrEqual(t, strings.Count(command, " "), 2*groupKeys)
			require.Less(t, len(command), groupBytes+groupedBytes)
			got += strings.TrimPrefix(command, "MSET")
		}
		require.Equal(t, want, got)
	}
}
