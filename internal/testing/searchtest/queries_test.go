package searchtest_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

var quotedOrWord = regexp.MustCompile(`'[^']*'|\S+`)

// quotedWords splits a line into arguments, which single quotes may surround.
func quotedWords(line string) []string {
	args := quotedOrWord.FindAllString(line, -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	return args
}

// outline prints a reply with brackets for arrays and sets, and braces for maps.
func outline(v testserver.Value) string {
	var parts []string
	for _, element := range v.Elems {
		parts = append(parts, outline(element))
	}
	switch {
	case v.Null:
		return "nil"
	case v.Type == '%':
		return "{" + strings.Join(parts, " ") + "}"
	case v.Type == '*' || v.Type == '~':
		return "[" + strings.Join(parts, " ") + "]"
	}
	return v.Str
}

// expectReplies runs lines of the form "command -> reply". In a reply, ~ stands for any text.
func expectReplies(n *node, script string) {
	n.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		command, want, checked := strings.Cut(strings.TrimSpace(line), " -> ")
		if !checked {
			n.do(quotedWords(command)...)
			continue
		}
		pattern := "(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(want), "~", ".*") + "$"
		if got := outline(n.try(quotedWords(command)...)); !regexp.MustCompile(pattern).MatchString(got) {
			n.t.Errorf("%s\n got %s\nwant %s", command, got, want)
		}
	}
}

// The vectors have one byte, so that letters can stand for them.
const shopData = `
	FT.CREATE shop PREFIX 1 p: PAYLOAD_FIELD pay SCHEMA title TEXT note TEXT kind TAG SORTABLE price NUMERIC at GEO v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2
	HSET p:1 title 'red running shoes' kind Shoe price 30 at 13.4,52.5 v a pay a
	HSET p:2 title 'red red dress' kind dress price 20 at 2.3,48.8 v b pay b
	HSET p:3 title 'blue shoes' note red kind shoe price 10 v c
	HSET p:4 title hat v d
	FT.CREATE docs ON JSON PREFIX 1 j: SCHEMA $.t AS t TEXT $.n AS n NUMERIC $.tags[*] AS tags TAG
	JSON.SET j:1 $ '{"t":"red hat","n":1,"tags":["a","b"]}'`

const searchReplies = `
	FT.SEARCH shop hat -> [1 p:4 [title hat v d]]
	FT.SEARCH shop red LIMIT 0 0 -> [3]
	FT.SEARCH shop red LIMIT 1000000 1000000 -> [3]
	FT.SEARCH shop red RETURN 0 -> [3 p:2 p:1 p:3]
	FT.SEARCH shop red RETURN 5 price AS cost none note LIMIT 2 1 -> [3 p:3 [cost 10 note red]]
	FT.SEARCH shop * NOCONTENT SORTBY price DESC WITHCOUNT WITHSORTKEYS DIALECT 4 -> [4 p:1 #30 p:2 #20 p:3 #10 p:4 nil]
	FT.SEARCH shop * NOCONTENT SORTBY title LIMIT 1 1 WITHSORTKEYS -> [4 p:4 $hat]
	FT.SEARCH shop run NOCONTENT -> [1 p:1]
	FT.SEARCH shop run NOCONTENT VERBATIM -> [0]
	FT.SEARCH shop 'the hat' NOCONTENT NOSTOPWORDS -> [0]
	FT.SEARCH shop red NOCONTENT INFIELDS 1 note -> [1 p:3]
	FT.SEARCH shop red NOCONTENT INKEYS 2 p:1 p:4 -> [1 p:1]
	FT.SEARCH shop 'red shoes' NOCONTENT SLOP 1 INORDER -> [1 p:1]
	FT.SEARCH shop 'red shoes' NOCONTENT SLOP 0 INORDER -> [0]
	FT.SEARCH shop * NOCONTENT FILTER price (10 +inf FILTER price 0 20 -> [1 p:2]
	FT.SEARCH shop * NOCONTENT GEOFILTER at 13 52 100 km -> [1 p:1]
	FT.SEARCH shop red NOCONTENT WITHSCORES SCORER BM25STD.NORM LIMIT 0 2 -> [3 p:2 1 p:1 0.7~]
	FT.SEARCH shop red NOCONTENT WITHSCORES SCORER BM25STD.NORM LIMIT 1 1 -> [3 p:1 0.7~]
	FT.SEARCH shop red NOCONTENT WITHSCORES WITHPAYLOADS SCORER HAMMING PAYLOAD c -> [3 p:1 0.5 a p:2 0.5 b p:3 0 nil]
	FT.SEARCH shop run RETURN 1 title HIGHLIGHT -> [1 p:1 [title red <b>running</b> shoes]]
	FT.SEARCH shop ha* HIGHLIGHT FIELDS 1 title TAGS ( ) -> [1 p:4 [title (hat) v d]]
	FT.SEARCH shop run RETURN 1 title SUMMARIZE LEN 1 SEPARATOR / -> [1 p:1 [title running/]]
	FT.SEARCH shop '*=>[KNN 1 @v $q]' PARAMS 2 q f DIALECT 2 -> [1 p:4 [__v_score 4 title hat v d]]
	FT.SEARCH shop '*=>[KNN 2 @v $q AS d]' SORTBY price RETURN 2 price d PARAMS 2 q a DIALECT 2 -> [2 p:2 [d 1 price 20] p:1 [d 0 price 30]]
	FT.SEARCH shop '*=>[KNN 2 @v $q AS d]' SORTBY d DESC NOCONTENT LIMIT 0 1 PARAMS 2 q a DIALECT 2 -> [2 p:2]
	FT.SEARCH shop 'red=>[KNN 1000000000 @v $q]' NOCONTENT PARAMS 2 q d DIALECT 2 -> [3 p:3 p:2 p:1]
	FT.SEARCH shop '*=>[KNN 0 @v $q]' PARAMS 2 q d DIALECT 2 -> [0]
	FT.SEARCH shop '@v:[VECTOR_RANGE 1 $q]=>{$YIELD_DISTANCE_AS: d}' SORTBY d RETURN 1 d PARAMS 2 q d DIALECT 2 -> [2 p:4 [d 0] p:3 [d 1]]
	FT.SEARCH docs * SORTBY n -> [1 j:1 [n 1 $ {"t":"red hat","n":1,"tags":["a","b"]}]]
	FT.SEARCH docs hat RETURN 3 t tags $.tags HIGHLIGHT -> [1 j:1 [t red <b>hat</b> tags a $.tags ["a","b"]]]
	FT.SEARCH docs * RETURN 2 n tags DIALECT 3 -> [1 j:1 [n [1] tags ["a","b"]]]
	FT.SEARCH shop '(dress|blue) (red)=>{$weight:3}' NOCONTENT WITHSCORES EXPLAINSCORE SCORER DISMAX LIMIT 0 1 DIALECT 2 -> [2 p:2 [7 [7.00 = ~ [[1.00 = ~ [DISMAX 1.00 = ~]] DISMAX 6.00 = Weight 3.00 * Frequency 2]]]]
	FT.TAGVALS shop kind -> [dress shoe]
	FT.EXPLAIN shop 'red hat' VERBATIM -> INTERSECT {~red~hat~}~
	FT.EXPLAINCLI shop hat VERBATIM GROUPBY 1 @kind -> [hat ]
	FT.PROFILE shop SEARCH QUERY hat RETURN 1 v -> [[1 p:4 [v d]] [Shards [~Type Loader Time ~ Results processed 1]~ Coordinator [Query plan ~]]]
	FT.PROFILE shop AGGREGATE LIMITED QUERY hat LOAD 1 v -> [[1 [v d]] [Shards ~ Coordinator [Total ~]]]`

const aggregateReplies = `
	FT.AGGREGATE shop red GROUPBY 1 @kind REDUCE AVG 1 @price AS mean REDUCE COUNT 0 AS n SORTBY 1 @n -> [2 [kind dress mean 20 n 1] [kind shoe mean 20 n 2]]
	FT.AGGREGATE shop * LOAD 2 @__key @kind LIMIT 0 1 -> [4 [__key p:1 kind Shoe]]
	FT.AGGREGATE shop hat LOAD * -> [1 [title hat v d]]
	FT.AGGREGATE shop red APPLY @price*2 AS twice FILTER @twice>50 -> [1 [price 30 twice 60]]
	FT.AGGREGATE shop red ADDSCORES SCORER BM25STD.NORM SORTBY 2 @__score DESC MAX 2 -> [3 [__score 1] [__score 0.7~]]
	FT.AGGREGATE shop '*=>[KNN 2 @v $q AS d]' GROUPBY 1 @kind REDUCE SUM 1 @d AS s SORTBY 1 @s PARAMS 2 q a DIALECT 2 -> [2 [kind shoe s 0] [kind dress s 1]]
	FT.AGGREGATE shop hat LOAD 1 v WITHCURSOR -> [[1 [v d]] 0]
	FT.AGGREGATE docs * LOAD 4 n $.tags[1] AS second -> [1 [n 1 second b]]`

const hybridReplies = `
	FT.HYBRID shop SEARCH dress VSIM @v $q KNN 2 K 2 COMBINE RRF 2 CONSTANT 0 PARAMS 2 q a -> [total_results 2 results [[__key p:2 __score 1.5] [__key p:1 __score 1]] warnings [] execution_time ~]
	FT.HYBRID shop SEARCH red VSIM @v $q COMBINE RRF 2 WINDOW 1 LOAD 1 @v PARAMS 2 q d -> ~ results [[v b] [v d]] ~
	FT.HYBRID shop SEARCH hat SCORER DOCSCORE YIELD_SCORE_AS t VSIM @v $q RANGE 2 RADIUS 1 YIELD_SCORE_AS s COMBINE LINEAR 6 ALPHA 2 BETA 4 YIELD_SCORE_AS c PARAMS 2 q d -> ~ results [[__key p:4 t 1 s 1 c 6] [__key p:3 s 0.5 c 2]] ~
	FT.HYBRID shop SEARCH none VSIM @v $q FILTER 3 @kind:{shoe} POLICY ADHOC LOAD 1 @price SORTBY 1 @price LIMIT 0 1 PARAMS 2 q a -> [total_results 2 results [[price 10]] ~
	FT.HYBRID shop SEARCH red VSIM @v $q LIMIT 0 1 SORTBY 2 @v DESC LOAD 1 @v PARAMS 2 q a -> ~ results [[v d]] ~
	FT.HYBRID shop SEARCH red VSIM @v $q KNN 2 K 9223372036854775807 COMBINE RRF 2 WINDOW 9223372036854775807 PARAMS 2 q a -> [total_results 4 ~
	FT.HYBRID shop SEARCH red VSIM @v $q WITHCURSOR PARAMS 2 q a -> [SEARCH ~ VSIM ~ warnings []]
	FT.PROFILE shop HYBRID QUERY SEARCH red VSIM @v $q PARAMS 2 q a -> [[total_results 4 ~] [Shards ~]]`

const refusedQueries = `
	FT.SEARCH none * -> No such index none
	FT.SEARCH shop 'red (' -> ERR Syntax error at offset ~
	FT.SEARCH shop * SIDEWAYS -> ERR Unknown argument ~SIDEWAYS~
	FT.SEARCH shop * LIMIT 0 -1 -> ERR Bad arguments for LIMIT~
	FT.SEARCH shop * LIMIT 0 9223372036854775807 -> ERR LIMIT exceeds maximum~
	FT.SEARCH shop * RETURN 9999999999 a -> ERR Bad arguments for RETURN~
	FT.SEARCH shop * PARAMS 1 a -> ERR Parameters must ~
	FT.SEARCH shop * DIALECT 5 -> ERR DIALECT requires ~
	FT.SEARCH shop * SORTBY none -> ERR Property ~ not loaded nor in schema
	FT.SEARCH shop * SCORER mine -> ERR SCORER MINE is not supported
	FT.SEARCH shop * EXPANDER mine -> ERR EXPANDER mine is not supported
	FT.SEARCH shop * LANGUAGE klingon -> ERR LANGUAGE klingon is not supported
	FT.SEARCH shop * FORMAT EXPAND -> ERR ~ only supported with RESP3
	FT.SEARCH docs * HIGHLIGHT -> ERR HIGHLIGHT~ except with RETURN~
	FT.SEARCH docs * RETURN 1 $[ -> ERR ~
	FT.TAGVALS shop title -> ERR Not a tag field
	FT.PROFILE shop AGGREGATE QUERY * WITHCURSOR -> ERR ~WITHCURSOR
	FT.HYBRID shop SEARCH red VSIM @v $q PARAMS 2 q ab -> ERR ~
	FT.HYBRID shop SEARCH red VSIM @title $q PARAMS 2 q a -> ERR VSIM needs a VECTOR field~
	FT.HYBRID shop SEARCH red VSIM @v $q COMBINE FUNCTION 0 -> ERR COMBINE~ FUNCTION is not supported~
	FT.CURSOR READ shop 1 -> ERR Cursor not found, id: 1
	FT.CURSOR DEL shop x -> ERR Bad cursor ID`

const resp3Replies = `
	HELLO 3
	FT.SEARCH shop dress RETURN 1 v WITHSCORES SCORER DOCSCORE WITHPAYLOADS SORTBY kind WITHSORTKEYS -> {attributes [] format STRING results [{id p:2 score 1 payload b sortkey $dress extra_attributes {v b} values []}] total_results 1 warning []}
	FT.AGGREGATE shop hat LOAD 1 v WITHCURSOR -> [{attributes [] format STRING results [{extra_attributes {v d} values []}] total_results 1 warning []} 0]
	FT.HYBRID shop SEARCH hat VSIM @v $q LOAD 1 @v LIMIT 0 1 PARAMS 2 q d -> {total_results 4 results [{v d}] warnings [] execution_time ~}
	FT.PROFILE shop SEARCH QUERY hat -> {Results {~} Profile {Shards [{~}] Coordinator {~}}}`

const shopReplies = searchReplies + aggregateReplies + hybridReplies + refusedQueries + resp3Replies

func TestQueryCommands(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), shopData+shopReplies)
}

func TestCursorCommands(t *testing.T) {
	t.Parallel()
	n := startNode(t, "search-index-cursor-limit 1")
	expectReplies(n, shopData)
	withCursor := func(script string) {
		t.Helper()
		first := n.line("FT.AGGREGATE shop * LOAD 1 v WITHCURSOR COUNT 1")
		require.Equal(t, "[4 [v a]]", outline(first.Elems[0]))
		expectReplies(n, strings.ReplaceAll(script, "ID", first.Elems[1].Str))
	}
	withCursor(`
		FT.AGGREGATE shop * WITHCURSOR COUNT 1 -> ERR too many cursors~
		FT.CURSOR READ docs ID -> ERR Cursor not found~
		ACL SETUSER other on nopass allkeys +@all
		AUTH other x
		FT.CURSOR READ shop ID -> ERR Cursor not found~
		AUTH default x
		HSET p:2 v z
		EVAL 'return redis.call("FT.CURSOR", "READ", "shop", tostring(ID))' 0 -> [[4 [v b]] ID]
		HSET p:2 v b
		FT.ALIASADD store shop
		FT.CURSOR READ store ID COUNT 5 -> [[4 [v c] [v d]] 0]
		FT.CURSOR READ shop ID -> ERR Cursor not found~`)
	withCursor(`
		FT.CURSOR READ shop ID COUNT 3 -> [[4 [v b] [v c] [v d]] ID]
		FT.CURSOR READ shop ID -> [[0] 0]`)
	withCursor(`
		FT.CURSOR GC shop 0 -> 0
		FT.CURSOR DEL shop ID -> OK
		FT.CURSOR DEL shop ID -> ERR Cursor does not exist`)
	withCursor(`
		FT.DROPINDEX shop
		FT.CREATE shop SCHEMA v TAG
		FT.CURSOR READ shop ID -> ERR Cursor not found~`)
}

func TestCursorsGetHalfOfMaxmemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	expectReplies(n, shopData)
	const size = 4 << 20
	n.line("HSET p:4 long", strings.Repeat("x", size))
	const open = "FT.AGGREGATE shop * LOAD 1 long APPLY exists(@long) AS has GROUPBY 2 @has @long WITHCURSOR COUNT 1"
	id := n.line(open).Elems[1].Str
	require.Greater(t, infoNumber(n, "search", "search_used_memory_cursors"), size)
	n.line("FT.CURSOR DEL shop", id)
	expectReplies(n, "CONFIG SET maxmemory 7mb\n"+open+" -> ERR the cursors ~maxmemory~")
}

func TestQueryMemoryLimit(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t, "search-max-query-memory 4kb"), shopData+`
		HSET p:4 long `+strings.Repeat("x", 5000)+`
		FT.SEARCH shop hat -> ERR ~search-max-query-memory~
		FT.SEARCH shop hat RETURN 1 long -> ERR ~search-max-query-memory~
		FT.AGGREGATE shop hat LOAD * -> ERR ~search-max-query-memory~
		FT.SEARCH shop hat RETURN 1 v -> [1 p:4 [v d]]`)
}

// The query would convert 10 GB of text, so the test does not depend on the speed of the machine.
func TestQueryTimeout(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE i SCHEMA n NUMERIC")
	n.do("EVAL", "for i = 1, 5000 do redis.call('HSET', i, 'n', i) end", "0")
	slow := "FT.AGGREGATE i * APPLY $s AS s" + strings.Repeat(" APPLY lower(upper(@s)) AS s", 20) +
		" GROUPBY 0 REDUCE COUNT 0 TIMEOUT 1 DIALECT 2 PARAMS 2 s " + strings.Repeat("x", 50_000)
	expectReplies(n, `
		FT.SEARCH i * LIMIT 0 0 TIMEOUT 0 -> [5000]
		`+slow+` -> ERR Timeout limit was reached~
		CONFIG SET search-on-timeout return
		HELLO 3
		`+slow+` -> {~ warning [Timeout limit was reached]}`)

	// Without a timeout, it delays neither other commands nor the shutdown.
	require.NoError(t, n.dial().Send(quotedWords(slow+" TIMEOUT 0")...))
	poll.Contains(t, "cmd=ft.aggregate", func() string { return n.line("CLIENT LIST").Str }, "the slow query")
	expectReplies(n, `
		HSET 1 n -1
		FT.SEARCH i '@n:[-1 0]' -> {~ total_results 1 warning []}
		FLUSHALL`)
}

// Ten documents always match although their values change, and ten others come and go.
func TestQueriesDuringUpdates(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE i SCHEMA t TEXT n NUMERIC")
	for i := range 10 {
		n.line(fmt.Sprintf("HSET %d t yes n 0", i))
	}
	writer, done := n.dial(), make(chan struct{})
	var writing sync.WaitGroup
	defer writing.Wait()
	defer close(done)
	writing.Go(func() {
		for step := 0; ; step++ {
			select {
			case <-done:
				return
			default:
			}
			const update = "for i = 0, 19 do redis.call('HSET', i, 'n', (ARGV[1] + i) * 7 % 31, 't', (i < 10 or ARGV[1] % 2 == 0) and 'yes' or 'no') end"
			assert.NoError(t, writer.Send("EVAL", update, "0", strconv.Itoa(step)))
			if _, err := writer.Receive(); !assert.NoError(t, err) {
				return
			}
		}
	})
	for range 100 {
		page := n.line("FT.SEARCH i yes SORTBY n RETURN 2 t n").Elems[1:]
		require.Len(t, page, 20)
		seen, previous := map[string]bool{}, 0
		for ; len(page) > 0; page = page[2:] {
			var number int
			_, err := fmt.Sscanf(outline(page[1]), "[t yes n %d]", &number)
			require.NoError(t, err)
			require.GreaterOrEqual(t, number, previous)
			require.False(t, seen[page[0].Str])
			seen[page[0].Str] = true
			previous = number
		}
		expectReplies(n, "FT.AGGREGATE i yes FILTER strlen(@__key)==1 GROUPBY 1 @t REDUCE COUNT 0 AS n -> [1 [t yes n 10]]")
	}
}
