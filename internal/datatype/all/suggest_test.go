package all_test

import (
	"strconv"
	"strings"
	"testing"

	"clusternode/rdb"

	"github.com/stretchr/testify/require"
)

var suggestSample = sample{
	add: func(k string, i int, s string) words {
		return words{"FT.SUGADD", k, "Word " + strconv.Itoa(i), strconv.Itoa(i%7) + ".1", "PAYLOAD", s}
	},
	edit: func(k string) []words {
		return []words{{"FT.SUGDEL", k, "Word 3"}, {"FT.SUGADD", k, "Word 5", "9.7", "INCR"}}
	},
	read: func(k string) words { return words{"FT.SUGGET", k, "wrd", "FUZZY", "WITHSCORES", "WITHPAYLOADS"} },
}

func TestSuggestions(t *testing.T) {
	n := start(t)
	for _, step := range [][2]string{
		{"FT.SUGGET k he", ""},
		{"FT.SUGLEN k", "0"},
		{"FT.SUGDEL k hell", "0"},
		{"FT.SUGADD k hell 1", "1"},
		{"FT.SUGADD k Hello 1 PAYLOAD p", "2"},
		{"FT.SUGGET k hell FUZZY MAX 3 WITHSCORES", "hell 2147483648 Hello 0.7071067690849304"},
		{"FT.SUGADD k Hello 3 INCR", "2"},
		{"FT.SUGGET k HE MAX 1 WITHSCORES WITHPAYLOADS", "Hello 2 p"},
		{"FT.SUGGET k hal", ""},
		{"FT.SUGGET k hal FUZZY MAX 9223372036854775807", "Hello hell"},
		{"FT.SUGADD k hell 3e38", "2"},
		{"FT.SUGADD k hell 3e38 INCR", "ERR invalid score"},
		{"FT.SUGADD k x nan", "ERR invalid score"},
		{"FT.SUGADD k x 1 PAYLOAD", "ERR syntax error"},
		{"FT.SUGGET k h MAX 0", "ERR MAX must be an integer of at least 1"},
		{"FT.SUGGET k h TRIM", "ERR FT.SUGGET does not support the argument 'TRIM'"},
		{"FT.SUGDEL k hello", "0"},
		{"FT.SUGDEL k Hello", "1"},
		{"FT.SUGLEN k", "1"},
		{"FT.SUGDEL k hell", "1"},
		{"EXISTS k", "0"},
	} {
		reply := n.try(strings.Fields(step[0])...)
		require.Equal(t, step[1], reply.Str+strings.Join(texts(reply), " "), step[0])
	}
	require.Contains(t, n.try("FT.SUGADD", "k", long, "1").Str, "65536 bytes")
}

func FuzzSuggestionsPayload(f *testing.F) {
	n, s := start(f, "--rdbcompression", "no", "--maxmemory", "100mb"), suggestSample
	n.pipeline([]words{s.add("k", 3, "a"), s.add("k", 5, "")})
	dump := n.do("DUMP", "k").Str
	module, fields := dump[:10], dump[10:len(dump)-10]
	for i := range len(fields) {
		f.Add(fields[:i+1])
		f.Add(fields[:i] + "3" + fields[i+1:])
	}
	f.Fuzz(func(t *testing.T, fields string) {
		n := &node{t: t, conn: n.conn}
		n.do("DEL", "k")
		if n.try("RESTORE", "k", "0", payload(module+fields, rdb.Version)).IsError() {
			require.Equal(t, "0", n.do("EXISTS", "k").Str)
			return
		}
		n.pipeline(append(s.edit("k"), s.read("k")))
		want := n.do("DEBUG", "DIGEST-VALUE", "k")
		n.do("RESTORE", "k", "0", n.do("DUMP", "k").Str, "REPLACE")
		require.Equal(t, want, n.do("DEBUG", "DIGEST-VALUE", "k"))
	})
}
