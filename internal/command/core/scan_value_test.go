package core_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/resp"
)

func TestValueScan(t *testing.T) {
	n := commandtest.NewNode(t)
	for i := range 600 {
		n.Do("HSET", "h", fmt.Sprint("f", i), fmt.Sprint(i))
		n.Do("ZADD", "z", fmt.Sprint(i), fmt.Sprint("f", i))
		n.Do("SADD", "s", fmt.Sprint("f", i), "count")
	}
	for line, want := range map[string]string{
		"HSCAN h %s MATCH f[12]99": "f199 199 f299 299", "HSCAN h %s novalues COUNT 7 MATCH f[12]99": "f199 f299",
		"ZSCAN z %s MATCH * MATCH f7": "f7 7", "ZSCAN z %s MATCH f7 NOSCORES": "f7", "ZSCAN z %s MATCH noscores": "",
		"SSCAN s %s MATCH count": "count", "SSCAN none %s COUNT 0": "",
		"HSCAN h %s NOVALUES MATCH f7 NOVALUES": "f7", "ZSCAN z %s NOSCORES NOSCORES MATCH f7": "f7",
	} {
		var got []string
		for cursor, more := "0", true; more; more = cursor != "0" {
			reply := n.Do(strings.Fields(fmt.Sprintf(line, cursor))...)
			require.Len(t, reply.Elems, 2, line)
			cursor = reply.Elems[0].Str
			for _, e := range reply.Elems[1].Elems {
				got = append(got, e.Str)
			}
		}
		require.ElementsMatch(t, strings.Fields(want), got, line)
	}
	for line, want := range map[string]string{
		"HSCAN none x": "ERR invalid cursor", "HSCAN h 0 COUNT x": resp.ErrNotInteger, "HSCAN s 0": resp.ErrWrongType,
		"HSCAN h 0 COUNT 0": resp.ErrSyntax, "HSCAN h 0 MATCH": resp.ErrSyntax, "SSCAN s 0 NOVALUES": resp.ErrSyntax,
	} {
		require.Equal(t, "-"+want+"\r\n", n.Raw(strings.Fields(line)...), line)
	}
	for line, members := range map[string]int{"SSCAN s 0": 10, "HSCAN h 0 NOVALUES COUNT 9999": 600} {
		require.EqualValues(t, members*core.NanosPerMember, n.Cost(strings.Fields(line)...), line)
	}
}
