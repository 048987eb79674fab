package stream

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
)

// Deleted entries stay in their packs. They must never make the stream's encoding invalid.
func TestStreamsWithDeletedEntriesAreRestored(t *testing.T) {
	for history, want := range map[string][]string{
		"XDEL s 4, XTRIM s MINID 4":                                                                       {"5-0", "6-0"},
		"XDEL s 4 6, XTRIM s MINID 6":                                                                     nil,
		"XDEL s 6, XTRIM s MINID 6, XADD s 7 f v":                                                         {"7-0"},
		"XDEL s 4, XTRIM s MINID 4 DELREF":                                                                {"5-0", "6-0"},
		"XDEL s 3 4 5 6, XSETID s 6 MAXDELETEDID 1, XSETID s 2":                                           {"1-0", "2-0"},
		"XDEL s 6, XTRIM s MINID 6, XSETID s 6 MAXDELETEDID 1, XSETID s 2, XADD s 3 f v":                  {"3-0"},
		"XGROUP CREATE s g $, XCLAIM s g c 0 2 FORCE, XTRIM s MAXLEN 0 ACKED, XSETID s 2, XADD s 2-1 f v": {"2-0", "2-1"},
	} {
		n := newSmallPackNode(t)
		for command := range strings.SplitSeq("XADD s 1 f v, XADD s 2 f v, XADD s 3 f v, XADD s 4 f v, XADD s 5 f v, XADD s 6 f v, "+history, ", ") {
			require.NotContains(t, line(n, command), "ERR", history)
		}
		require.Equal(t, "+OK", n.Do("RESTORE", "copy", "0", n.Do("DUMP", "s").Str).String(), history)
		for _, key := range []string{"s", "copy"} {
			var ids []string
			for _, entry := range n.Do("XRANGE", key, "-", "+").Elems {
				ids = append(ids, entry.Elems[0].Str)
			}
			require.Equal(t, want, ids, history)
		}
	}
}

// The payloads are from Redis 7.2, after XADD of 1-0 and 2-0 and XDEL of 2-0.
func TestRestoreDeletedEntriesOfRedis(t *testing.T) {
	for _, c := range []struct{ history, payload, want string }{
		{"XTRIM s MINID 2", "1501100000000000000001000000000000000028280000000f00000102010101816602000103010001000181760204010301010100018176020401ff0002000000020002000b0043008a6e9a517281", `*[*[$"3-0" *[$"f" $"v"]]]`},
		{"XSETID s 2 MAXDELETEDID 1, XSETID s 1", "15011000000000000000010000000000000000c3232806280000000f000160000781660200010201002001058176020401032015800a0101ff0101000100010002000b0026ad27174c87953e", `*[*[$"1-0" *[$"f" $"v"]] *[$"3-0" *[$"f" $"v"]]]`},
	} {
		payload, err := hex.DecodeString(c.payload)
		require.NoError(t, err)
		n := commandtest.NewNode(t)
		require.Equal(t, "+OK", n.Do("RESTORE", "s", "0", string(payload)).String(), c.history)
		require.Equal(t, "+OK", n.Do("RESTORE", "s", "0", n.Do("DUMP", "s").Str, "REPLACE").String(), c.history)
		line(n, "XADD s 3 f v")
		require.Equal(t, c.want, line(n, "XRANGE s - +"), c.history)
	}
}
