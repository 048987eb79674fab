package all_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

var jsonSample = sample{
	add: func(k string, i int, s string) words {
		return words{"JSON.MERGE", k, "$", fmt.Sprintf(`{"m'\"%d":["%x",%d.5,null]}`, i, s, i)}
	},
	edit: func(k string) []words {
		return []words{{"JSON.NUMINCRBY", k, "$.*[1]", "1"}, {"JSON.DEL", k, `$['m\'"2']`}}
	},
	read: func(k string) words { return words{"JSON.GET", k, "$.*[1]"} },
}

// jsonDialogue has lines of the form "command -> start of the reply". Arguments have no spaces.
func (n *node) jsonDialogue(lines string) {
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		command, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
		got := n.wire(strings.Fields(command)...)
		if strings.HasPrefix(want, "-") {
			got = got[:min(len(got), len(want))]
		} else if strings.HasPrefix(got, "$") && got != "$-1" {
			_, got, _ = strings.Cut(got, " ")
		}
		require.Equal(n.t, want, got, command)
	}
}

func TestJSONReplies(t *testing.T) {
	n := start(t)
	n.jsonDialogue(`
		JSON.SET k $.a 1 -> -ERR new objects must be created at the root
		JSON.SET k $ {"a":1,} -> -ERR key must be a string at line 1 column 8
		JSON.SET k $ 1 XX -> $-1
		JSON.SET k $ {"a":0,"s":"\u00e9\n","o":{"a":2.50,"t":true},"l":[1,2,3,4],"a":1} -> +OK
		JSON.GET k -> {"a":1,"s":"é\n","o":{"a":2.5,"t":true},"l":[1,2,3,4]}
		JSON.GET k $..a o.t -> {"$..a":[1,2.5],"o.t":[true]}
		JSON.GET k INDENT _ NEWLINE | SPACE ~ $.o -> [|_{|__"a":~2.5,|__"t":~true|_}|]
		JSON.GET k none -> -ERR Path does not exist
		JSON.GET k $.l[ -> -ERR invalid JSON path at position 5
		JSON.GET k $.l[-1,0,1:3,::-2] -> [4,1,2,3,4,2]
		JSON.GET k $.l[?(@>$.a&&!(@==3.0)||@<=1)] -> [1,2,4]
		JSON.GET k $[?(@=~"^É|é")] -> ["é\n"]
		JSON.GET k $[?(@.t)].a -> [2.5]
		JSON.NUMINCRBY k $.* 2 -> [3,null,null,null]
		JSON.NUMMULTBY k o.a 2 -> 5.0
		JSON.NUMPOWBY k a 40 -> -ERR numeric overflow
		JSON.NUMPOWBY k a 39 -> 4052555153018976267
		JSON.NUMMULTBY k $..a 1e300 -> -ERR result is not a number
		JSON.GET k $..a -> [4052555153018976267,5.0]
		JSON.TOGGLE k o.t -> false
		JSON.STRAPPEND k $.s "x" -> *1 :4
		JSON.STRLEN k a -> -WRONGTYPE wrong type of path value - expected string
		JSON.ARRINSERT k l -1 "x" [] -> :6
		JSON.ARRINSERT k l 7 0 -> -ERR index out of bounds
		JSON.ARRINDEX k l [] -> :4
		JSON.ARRPOP k l 3 -> "x"
		JSON.ARRTRIM k l 1 -2 -> :3
		JSON.RESP k l -> *4 +[ :2 :3 *1 +[
		JSON.DEL k $.l[0,1,0] -> :2
		JSON.MERGE k $ {"a":null,"o":{"n":{"x":null}}} -> +OK
		JSON.OBJKEYS k o -> *3 $1 a $1 t $1 n
		JSON.CLEAR k $..* -> :2
		JSON.MSET {k}2 $ {} k $.b 1 {k}3 $.a 1 -> -ERR new objects
		JSON.MGET k {k}2 $ -> *2 $29 [{"s":"é\nx","o":{},"l":[]}] $-1
		JSON.MSET {k}2 $ {"b":2} k $.b 1 -> +OK
		SET s v -> +OK
		JSON.MGET k s {k}2 b -> *3 $1 1 $-1 $1 2
		JSON.SET s $ 1 -> -WRONGTYPE
		JSON.SET f $ [0.1,1] FPHA FP16 -> +OK
		JSON.GET f -> [0.1,1.0]
		JSON.SET f $ [1e5] FPHA FP16 -> -ERR value out of range for FP16
		JSON.SET f $ {"a":{"b":1.5}} -> +OK
		JSON.NUMPOWBY f a.b 1e2 -> 4.065611775352152e17
		JSON.DEL f a -> :1
		EXISTS f -> :0`)
	n.do("HELLO", "3")
	n.jsonDialogue(`
		JSON.TYPE k $.b -> *1 *1 $7 integer
		JSON.NUMINCRBY k b 0.5 -> *1 ,1.5`)
}

func TestJSONLimits(t *testing.T) {
	testrun.Tier2(t)
	n := start(t)
	deep := strings.Repeat("[", 127) + strings.Repeat("]", 127)
	n.jsonDialogue(`
		JSON.SET k $ [` + deep + `] -> -ERR recursion limit exceeded
		JSON.SET k $ ` + deep + ` -> +OK
		JSON.ARRAPPEND k $ ` + deep + ` -> -ERR recursion limit exceeded
		JSON.DEL k $..*..*..*..*..*..* -> -ERR the JSON command exceeds the limit
		JSON.GET k -> ` + deep)
}

// The document is above the size from which it is saved in pieces and rewritten as several commands.
func TestJSONLargeDocumentIsCompactAndSurvivesTheAOF(t *testing.T) {
	testrun.Tier2(t)
	var rows, members []string
	for i := range 15000 {
		rows = append(rows, fmt.Sprintf(`{"id":%d,"name":"user %d","tags":["a",null],"score":1.5}`, i, i))
		members = append(members, fmt.Sprintf(`"member:%d":%d`, i, i))
	}
	text := `[{"rows":[` + strings.Join(rows, ",") + `]},{` + strings.Join(members, ",") + `,"":null}]`
	n := start(t, "--appendonly", "yes", "--aof-use-rdb-preamble", "no")
	n.do("JSON.SET", "k", "$", text)
	used, err := strconv.Atoi(n.do("MEMORY", "USAGE", "k").Str)
	require.NoError(t, err)
	require.Less(t, used, len(text)*12/10)
	n.do("BGREWRITEAOF")
	n.awaitInfo("aof_rewrite_in_progress", "0")
	for _, reload := range []string{"LOADAOF", "RELOAD"} {
		n.do("DEBUG", reload)
		require.True(t, text == n.do("JSON.GET", "k").Str, reload)
	}
}

func TestJSONEvents(t *testing.T) {
	n := start(t, "--notify-keyspace-events", "Kd")
	listener := n.connect()
	listener.do("SUBSCRIBE", "__keyspace@0__:k")
	n.pipeline([]words{{"JSON.SET", "k", "$", "[]"}, {"JSON.DEL", "k", "$.none"}, {"JSON.ARRAPPEND", "k", "$", "1"}, {"JSON.DEL", "k"}})
	for _, want := range []string{"json.set", "json.arrappend", "json.del"} {
		v, err := listener.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, want, v.Elems[2].Str)
	}
}

func TestJSONCompareIgnoresOnlyMemberOrderAndPackedDigits(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	a, b := start(t), start(t)
	a.do("JSON.SET", "k", "$", `{"a":[1,"x"],"b":[0.1]}`)
	for text, status := range map[string]int{
		`{"b":[0.10000000149011612],"a":[1,"x"]}`: 0,
		`{"a":["x",1],"b":[0.1]}`:                 1,
		`{"b":[1,"x"],"a":[0.1]}`:                 1,
		`{"a":[1,"x"],"b":[0.1000001]}`:           1,
	} {
		b.do("JSON.SET", "k", "$", text)
		tool(t, status, "compare", a.addr, b.addr)
	}
}
