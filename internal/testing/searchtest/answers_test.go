package searchtest_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests have the details in which replies follow those of Redis.

func checkAnswers(t *testing.T, script string) {
	t.Helper()
	t.Parallel()
	expectReplies(startNode(t), script)
}

func TestEscapesInParameters(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE hosts SCHEMA owner TEXT name TAG
	HSET h:1 owner 'anne\-marie' name db-1.example
	HSET h:2 owner root name 'c:\temp'
	FT.SEARCH hosts @name:{$p} NOCONTENT PARAMS 2 p db\-1\.example DIALECT 2 -> [1 h:1]
	FT.SEARCH hosts @name:{$p} NOCONTENT PARAMS 2 p db-1.example DIALECT 2 -> [1 h:1]
	FT.SEARCH hosts @name:{$p*} NOCONTENT PARAMS 2 p db\-1 DIALECT 2 -> [1 h:1]
	FT.SEARCH hosts @name:{$p} NOCONTENT PARAMS 2 p c:\temp DIALECT 2 -> [1 h:2]
	FT.SEARCH hosts @name:{$p} NOCONTENT PARAMS 2 p c:\\temp DIALECT 2 -> [1 h:2]
	FT.SEARCH hosts $p NOCONTENT PARAMS 2 p anne\-marie DIALECT 2 -> [1 h:1]
	FT.SEARCH hosts *$p NOCONTENT PARAMS 2 p e\-marie DIALECT 2 -> [1 h:1]
	FT.SEARCH hosts %$p% NOCONTENT PARAMS 2 p anna\-marie DIALECT 2 -> [1 h:1]`)
}

func TestSortableJSONKeepsItsCase(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE parts ON JSON SCHEMA $.id AS id TAG SORTABLE $.name AS name TEXT SORTABLE
	JSON.SET a $ '{"id":"aB1","name":"axle"}'
	JSON.SET b $ '{"id":"Ab1","name":"Bolt"}'
	FT.AGGREGATE parts * GROUPBY 2 @id @name -> [2 [id Ab1 name Bolt] [id aB1 name axle]]
	FT.SEARCH parts * SORTBY name NOCONTENT WITHSORTKEYS -> [2 b $Bolt a $axle]
	FT.SEARCH parts '@id:{ab1} bolt' NOCONTENT -> [1 b]
	FT.INFO parts -> ~ SORTABLE UNF] ~ SORTABLE UNF]] ~`)
}

func TestTagsAddToScores(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE rooms SCHEMA about TEXT has TAG v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2
	HSET r:1 about quiet has bath v a
	HSET r:2 about quiet has bath v a
	HSET r:3 about quiet has bath,view v a
	HSET r:4 about quiet has desk v a
	FT.SEARCH rooms 'quiet ~@has:{view}' NOCONTENT LIMIT 0 1 DIALECT 2 -> [4 r:3]
	FT.SEARCH rooms @has:{bath|desk} NOCONTENT -> [4 r:4 r:1 r:2 r:3]
	FT.SEARCH rooms '@has:{bath}=>{$weight:9}|@has:{desk}' NOCONTENT DIALECT 2 -> [4 r:1 r:2 r:3 r:4]
	FT.SEARCH rooms @has:{vi*} NOCONTENT WITHSCORES -> [1 r:3 1]
	FT.SEARCH rooms -@has:{bath} NOCONTENT WITHSCORES -> [1 r:4 0]
	FT.AGGREGATE rooms @has:{desk} ADDSCORES -> [1 [__score 1.2039~]]
	FT.HYBRID rooms SEARCH @has:{desk} YIELD_SCORE_AS text VSIM @v $q LIMIT 0 1 PARAMS 2 q a -> ~[__key r:4 ~text 0~`)
}

func TestExplainScore(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE notes SCHEMA body TEXT kind TAG n NUMERIC
	HSET n:1 body 'rain rain sun' kind daily n 1
	HSET n:2 body sun
	HSET n:3 n 2
	FT.SEARCH notes rain NOCONTENT WITHSCORES EXPLAINSCORE -> [1 n:1 [0.99~ [Final BM25 : words BM25 1.00 * document score 1.00 [rain: (1.00 = Weight 1.00 * IDF 0.98 * (F 2.00 ~ Doc Len 3 / Average Doc Len 1.33)))]]]]
	FT.SEARCH notes 'ra* @kind:{daily} @n:[1 1] ~snow' NOCONTENT WITHSCORES EXPLAINSCORE -> [1 n:1 [1.64~ [Final ~ [[(Weight 1.00 * children BM25 1.65) [rain: ~ daily: (0.65 ~ (0.00: ~ (0.00: ~]]]]]]
	FT.SEARCH notes sun NOCONTENT WITHSCORES EXPLAINSCORE SCORER BM25STD.NORM LIMIT 1 1 -> [2 n:1 [0.59~ [Final BM25STD.NORM: 0.59 = Original Score: 0.31 / Max Score: 0.52 [sun: ~]]]]
	FT.SEARCH notes rain NOCONTENT WITHSCORES EXPLAINSCORE SCORER BM25STD.TANH -> [1 n:1 [0.24~ [Final Normalized BM25 : tanh(stretch factor 1/4 ~ [[Final BM25 ~]]]]]
	FT.SEARCH notes rain NOCONTENT WITHSCORES EXPLAINSCORE SCORER TFIDF -> [1 n:1 [2 [Final TFIDF : words TFIDF 4.00 ~ / norm 2 / slop 1 [(TFIDF 4.00 = Weight 1.00 * TF 2 * IDF 2.00)]]]]
	FT.SEARCH notes * INKEYS 1 n:3 NOCONTENT WITHSCORES EXPLAINSCORE SCORER TFIDF -> [1 n:3 [0 Document max frequency is 0]]`)
}

func TestIndexFilterAndMissingFields(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE open FILTER '@state != "done"' SCHEMA title TEXT
	FT.CREATE same FILTER '@state == @wanted' SCHEMA title TEXT
	FT.CREATE unset FILTER '@state == NULL' SCHEMA title TEXT
	HSET t:1 title a state done wanted done
	HSET t:2 title b state new
	HSET t:3 title c
	FT.SEARCH open * NOCONTENT -> [1 t:2]
	FT.SEARCH same * NOCONTENT -> [1 t:1]
	FT.SEARCH unset * NOCONTENT -> [1 t:3]`)
}

func TestDefinitionDetails(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE books PREFIX 1 b: ASYNC NOSCOREIDX SCORE_FIELD rank LANGUAGE_FIELD lang SCHEMA title TEXT lang TAG at GEO
	HSET b:1 title dune rank 0.5 lang english
	FT.SEARCH books dune -> [1 b:1 [title dune lang english]]
	FT.SEARCH books dune RETURN 1 rank -> [1 b:1 [rank 0.5]]
	HSET b:2 at 200,0
	FT.INFO books -> ~Invalid geo coordinates: 200.000000, 0.000000 last indexing error key b:2 background indexing status OK]~
	FT.DROP books ALL -> ERR Unknown argument ~ALL~
	FT.DROP books _FORCEKEEPDOCS -> OK
	EXISTS b:1 -> 1
	FT.CREATE loose ON JSON SCHEMA $type AS kind TAG
	JSON.SET j:1 $ '{"type":"cat"}'
	JSON.SET j:2 $ '{"$type":"cat"}'
	JSON.SET j:3 $ '{"$type":"dog","type":"cat"}'
	FT.SEARCH loose @kind:{cat} NOCONTENT -> [2 j:1 j:2]`)
}

// Release 0.4.0 gave these answers, and programs may rely on them.
func TestEarlierAnswersRemain(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE users PREFIX 1 u: SCORE_FIELD rank LANGUAGE_FIELD lang SCHEMA name TEXT share TAG lang TAG
	HSET u:1 name 'corp\\alice' share '\\srv\home' lang german rank 0.5
	FT.SEARCH users corp\alice NOCONTENT -> [1 u:1]
	FT.SEARCH users @share:{$p} NOCONTENT PARAMS 2 p \\srv\home DIALECT 2 -> [1 u:1]
	FT.SEARCH users * -> [1 u:1 [name ~ lang german]]
	FT.AGGREGATE users * LOAD * -> [1 [name ~ lang german rank 0.5]]
	FT.CREATE flags ON JSON SCHEMA $.on AS on TAG SORTABLE
	JSON.SET f:1 $ '{"on":true}'
	FT.AGGREGATE flags * FILTER '@on=="true"' DIALECT 3 -> [1 [on true]]
	FT.CONFIG SET MAXSEARCHRESULTS unlimited -> OK
	CONFIG SET search-on-oom return search-max-aggregate-groups 4294967296 -> OK`)
}

func TestFilterOptions(t *testing.T) {
	checkAnswers(t, shopData+`
	FT.SEARCH shop * FILTER none 1 2 -> [0]
	FT.SEARCH shop * GEOFILTER price 1 2 3 km -> [0]
	FT.SEARCH shop * NOCONTENT FILTER price '' 10 -> [1 p:3]
	FT.SEARCH shop * FILTER price '' 10 DIALECT 2 -> ERR ~cannot be empty
	FT.SEARCH shop * FILTER none 1 2 DIALECT 2 -> ERR Unknown Field ~
	FT.SEARCH shop * FILTER at 1 2 DIALECT 2 -> ERR Field is not a numeric field~
	FT.SEARCH shop * FILTER price 1 high -> ERR Bad upper range: high~
	FT.SEARCH shop * FILTER price 1 -> ERR FILTER requires 3 arguments
	FT.SEARCH shop 'hat|@kind:{$k}' NOCONTENT PARAMS 2 k '' DIALECT 2 -> [1 p:4]`)
}

func TestPipelineDetails(t *testing.T) {
	checkAnswers(t, shopData+`
	FT.AGGREGATE shop hat GROUPBY 0 REDUCE SUM 1 @price AS sum -> [1 [sum nan]]
	FT.AGGREGATE shop dress APPLY -@price/0 AS x APPLY upper(@price) AS y -> [1 [price 20 x -inf y nil]]
	FT.AGGREGATE shop * LIMIT 0 1 SORTBY 1 @price MAX 2 -> [4 [price 10]]
	FT.AGGREGATE shop hat LOAD * LOAD 1 @__key -> [1 [__key p:4 title hat v d]]
	FT.AGGREGATE shop * APPLY price AS x -> ERR ~Unknown symbol 'price'~
	FT.AGGREGATE shop * HIGHLIGHT -> ERR HIGHLIGHT is not supported on FT.AGGREGATE
	FT.HYBRID shop SEARCH hat VSIM @v $q LOAD * LIMIT 0 1 PARAMS 2 q d -> ~ results [[title hat v d]] ~
	FT.HYBRID shop SEARCH hat VSIM @v $q LOAD * LOAD 1 @__key LIMIT 0 1 PARAMS 2 q d -> ~ results [[__key p:4 title hat v d]] ~
	FT.HYBRID shop SEARCH hat VSIM @v $q LOAD 3 @v @__score @__key LIMIT 0 1 PARAMS 2 q d -> ~ results [[v d __score 0.03~ __key p:4]] ~`)
}

func TestFormatExpand(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	expectReplies(n, shopData+`
	HELLO 3
	JSON.SET j:1 $.more '{"ok":true,"none":null,"list":[[],{},2.5]}'
	FT.SEARCH docs * FORMAT EXPAND -> ~ format EXPAND results [{id j:1 extra_attributes {$ [{t red hat n 1 tags [a b] more {ok t none nil list [[] {} 2.5]}}]} ~
	FT.SEARCH docs * RETURN 2 tags __key FORMAT EXPAND -> ~ extra_attributes {__key j:1 tags [a b]} ~
	FT.AGGREGATE docs * LOAD 1 n APPLY @n+1 AS m FORMAT EXPAND -> ~extra_attributes {n [1] m 2} ~
	FT.SEARCH docs * FORMAT EXPAND DIALECT 2 -> ERR ~ requires dialect 3 or greater
	FT.SEARCH shop * FORMAT EXPAND -> ERR ~ only supported with JSON
	FT.AGGREGATE docs * FORMAT EXPAND WITHCURSOR -> ERR ~ not supported with WITHCURSOR`)
	result := n.line("FT.SEARCH docs * RETURN 1 n FORMAT EXPAND").Elems[5].Elems[0]
	require.EqualValues(t, ':', result.Elems[3].Elems[1].Elems[0].Type, "a JSON integer is a RESP integer")
}

func TestOlderScorersPenalizeDistanceInUnions(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE walks SCHEMA path TEXT
	HSET w:1 path 'hill wood lake'
	HSET w:2 path 'hill lake wood'
	FT.SEARCH walks hill|lake NOCONTENT WITHSCORES SCORER TFIDF -> [2 w:2 2 w:1 1]`)
}

func TestIndexWithoutTextRanksOnlyOnRequest(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE pets SCHEMA kind TAG
	HSET a kind cat
	HSET b kind cat
	HSET c kind newt
	FT.SEARCH pets @kind:{cat|newt} NOCONTENT -> [3 a b c]
	FT.SEARCH pets '* ~@kind:{newt}' NOCONTENT DIALECT 2 -> [3 c a b]`)
}

func TestEmptyValues(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE forms SCHEMA note TEXT INDEXEMPTY
	HSET f:1 note ''
	HSET f:2 note ok
	HSET f:3 other x
	FT.SEARCH forms '@note:""' HIGHLIGHT DIALECT 2 -> [1 f:1 [note <b></b>]]
	FT.AGGREGATE forms * GROUPBY 1 @note -> [3 [note ] [note ok] [note nil]]`)
}

func TestVamanaIsServedByHNSW(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE near SCHEMA v VECTOR SVS-VAMANA 12 TYPE UINT8 DIM 1 DISTANCE_METRIC L2 GRAPH_MAX_DEGREE 40 CONSTRUCTION_WINDOW_SIZE 90 SEARCH_WINDOW_SIZE 30
	HSET a v a
	HSET b v f
	FT.SEARCH near '*=>[KNN 1 @v $q SEARCH_WINDOW_SIZE 5]' NOCONTENT PARAMS 2 q e DIALECT 2 -> [1 b]
	FT.INFO near -> ~algorithm HNSW ~ M 20 ef_construction 90 ef_runtime 30]~
	FT.CREATE small SCHEMA v VECTOR SVS-VAMANA 8 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 COMPRESSION LVQ8 -> ERR COMPRESSION is not supported~`)
}

const dialect3Replies = `
	FT.CREATE runs ON JSON PREFIX 1 r: SCHEMA $.laps AS laps NUMERIC SORTABLE $.who[*] AS who TAG
	JSON.SET r:1 $ '{"laps":[10,1],"who":["ida","max"]}'
	JSON.SET r:2 $ '{"laps":[9,50],"who":["ida"]}'
	JSON.SET r:3 $ '{"laps":100,"who":["ida"]}'
	FT.AGGREGATE runs * SORTBY 1 @laps DIALECT 3 -> [3 [laps [[9,50]]] [laps [[10,1]]] [laps 100]]
	FT.AGGREGATE runs * FILTER @laps==10 APPLY upper(@who) AS first DIALECT 3 -> [1 [laps [[10,1]] who ["ida","max"] first IDA]]
	FT.AGGREGATE runs * GROUPBY 1 @who REDUCE SUM 1 @laps AS sum DIALECT 3 -> [2 [who ["ida","max"] sum 10] [who ["ida"] sum 109]]
	FT.AGGREGATE runs * SORTBY 1 @laps DIALECT 2 -> [3 [laps 9] [laps 10] [laps 100]]`

func TestDialect3ShowsAllValuesAndComputesWithTheFirst(t *testing.T) {
	checkAnswers(t, dialect3Replies)
}

func TestReturnedNumbers(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE bills SCHEMA a NUMERIC b NUMERIC c NUMERIC d TAG
	HSET b:1 a 19.90 b 20.0 c 12345678901234567890 d 1.0
	FT.SEARCH bills * RETURN 4 a b c d -> [1 b:1 [a 19.9 b 20 c 12345678901234567890 d 1.0]]
	FT.SEARCH bills * -> [1 b:1 [a 19.90 b 20.0 ~]]`)
}

func TestDirectivesOfQueries(t *testing.T) {
	checkAnswers(t, shopData+`
	FT.CONFIG SET MAX_AGGREGATE_GROUPS 2 -> OK
	FT.AGGREGATE shop red GROUPBY 1 @kind -> [2 ~]
	FT.AGGREGATE shop * GROUPBY 1 @kind -> ERR GROUPBY has more than 2 groups~
	CONFIG SET search-bm25std-tanh-factor 100 -> OK
	FT.SEARCH shop * NOCONTENT WITHSCORES SCORER BM25STD.TANH LIMIT 0 1 -> [4 p:1 0.00999~]
	FT.SEARCH shop * NOCONTENT WITHSCORES SCORER BM25STD.TANH BM25STD_TANH_FACTOR 1 LIMIT 0 1 -> [4 p:1 0.76~]
	CONFIG SET search-on-oom fail -> OK
	FT.SEARCH shop hat NOCONTENT -> [1 p:4]
	CONFIG SET maxmemory 1 -> OK
	FT.SEARCH shop hat NOCONTENT -> OOM Not enough memory ~`)
}

func TestMatchedTerms(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE notes SCHEMA head TEXT body TEXT n NUMERIC
	HSET n:1 head 'Boats sail' body 'a boat on the river, the River' n 1
	HSET n:2 head road body sail n 2
	FT.AGGREGATE notes 'boat riv*' APPLY matched_terms() AS m -> [1 [m [boats boat river]]]
	FT.AGGREGATE notes 'boat riv*' APPLY matched_terms(2) AS m APPLY matched_terms(0) AS all -> [1 [m [boats boat] all [boats boat river]]]
	FT.AGGREGATE notes '@head:(sail|road)' LOAD 1 n APPLY matched_terms() AS m -> [2 [n 1 m [sail]] [n 2 m [road]]]
	FT.AGGREGATE notes 'sail|road' APPLY matched_terms() AS m GROUPBY 1 @m REDUCE COUNT 0 AS c -> [2 [m road c 1] [m sail c 2]]
	FT.AGGREGATE notes '@n:[2 2]' APPLY exists(matched_terms()) AS m -> [1 [m 0]]
	FT.AGGREGATE notes sail GROUPBY 1 @n APPLY matched_terms() AS m -> ERR matched_terms() cannot follow GROUPBY~
	FT.CREATE other FILTER matched_terms() SCHEMA head TEXT -> ERR ~Unknown function name~`)
}

func TestSortKeysOfAggregations(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE notes SCHEMA head TEXT n NUMERIC
	HSET n:1 head x n 1
	HSET n:2 head x n 2.5
	FT.AGGREGATE notes * WITHSORTKEYS SORTBY 2 @n DESC -> [2 #2.5 [n 2.5] #1 [n 1]]
	FT.AGGREGATE notes * WITHSORTKEYS GROUPBY 1 @head SORTBY 1 @head APPLY 1 AS one -> [1 $x [head x one 1]]
	FT.AGGREGATE notes * WITHSORTKEYS WITHCURSOR -> ERR WITHSORTKEYS is not supported with WITHCURSOR`)
}

func TestInfoOfWideSchemaAndIndexingTime(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	create := "FT.CREATE wide SCHEMA"
	for i := range 32 {
		create += " f" + strconv.Itoa(i) + " TEXT"
	}
	expectReplies(n, create+`
	FT.SEARCH wide * -> [0]
	FT.INFO wide -> ~index_options [] ~total_indexing_time 0 ~
	FT.ALTER wide SCHEMA ADD last TEXT
	HSET w:1 last word
	FT.SEARCH wide word NOCONTENT -> [1 w:1]
	FT.INFO wide -> ~index_options [MAXTEXTFIELDS] ~`)
	require.NotContains(t, outline(n.line("FT.INFO wide")), "total_indexing_time 0 ")
}

func TestConfigHelpAndRefusals(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), shopData+`
	FT.CONFIG HELP minprefix -> [[MINPREFIX Description The fewest characters ~ Value 2]]
	FT.CONFIG HELP nothing -> []
	FT.CONFIG SET DEFAULT_DIALECT 9 -> ERR Value is outside acceptable bounds: DEFAULT_DIALECT must be between 1 and 4~
	FT.CONFIG SET TIMEOUT soon -> ERR Could not convert argument to expected type: TIMEOUT ~
	FT.CONFIG SET MULTI_TEXT_SLOP 5 -> ERR Not modifiable at runtime: set search-multi-text-slop~
	FT.CONFIG SET DEFAULT_SCORER best -> ERR ~Invalid default scorer value~HAMMING
	FT.CONFIG SET DEFAULT_SCORER hamming -> OK
	FT.CREATE bits PREFIX 1 b: PAYLOAD_FIELD p SCHEMA t TEXT
	HSET b:1 t x p a
	HSET b:2 t x p c
	FT.SEARCH bits * PAYLOAD c WITHSCORES NOCONTENT -> [2 b:2 1 b:1 0.5]`)
}

func TestMultiTextSlop(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t, "search-multi-text-slop 3"), `
	FT.CREATE lists ON JSON SCHEMA $.items AS items TEXT
	JSON.SET l:1 $ '{"items":["tea","milk"]}'
	FT.SEARCH lists 'tea milk' NOCONTENT SLOP 1 -> [0]
	FT.SEARCH lists 'tea milk' NOCONTENT SLOP 2 -> [1 l:1]
	EVAL 'redis.call("JSON.SET", "l:2", "$", ARGV[1]) return redis.call("FT.SEARCH", "lists", "rice salt", "NOCONTENT", "SLOP", 2)' 0 '{"items":["rice","salt"]}' -> [1 l:2]`)
}

func TestExplainShowsGroupsAndEscapes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE notes SCHEMA head TEXT kind TAG")
	for query, want := range map[string]string{
		"(b c) d e":       "INTERSECT { b c d e }",
		"b c (d e)":       "INTERSECT { b c INTERSECT { d e } }",
		"@head:(b c) d":   "INTERSECT { @head:INTERSECT { @head:b @head:c } d }",
		`@kind:{re\-use}`: `TAG:@kind { re\-use }`,
	} {
		lines := n.do("FT.EXPLAIN", "notes", query, "VERBATIM", "DIALECT", "2").Str
		require.Equal(t, want, strings.Join(strings.Fields(lines), " "))
	}
}

func TestFuzzyTermsAndEmptyValues(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE notes SCHEMA head TEXT INDEXEMPTY body TEXT
	HSET n:1 head '' body ''
	HSET n:2 head ox
	FT.SEARCH notes %o% LIMIT 0 0 DIALECT 2 -> [2]
	FT.SEARCH notes %o% NOCONTENT DIALECT 1 -> [1 n:2]
	FT.SEARCH notes %ax% NOCONTENT DIALECT 2 -> [1 n:2]
	FT.SEARCH notes @body:%o% NOCONTENT DIALECT 2 -> [0]
	FT.SEARCH notes '%""%' NOCONTENT DIALECT 2 -> [1 n:1]`)
}

func TestErrorsOfLargeSchemas(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	create := []string{"FT.CREATE", "wide", "SCHEMA"}
	for i := range 5000 {
		create = append(create, strings.Repeat("f", 300)+strconv.Itoa(i), "TAG")
	}
	require.Contains(t, n.try(create...).Str, "Schema is limited to 1024 fields")
	expectReplies(n, "FT.CREATE v SCHEMA v VECTOR FLAT 6 TYPE INT8 DIM 40000 DISTANCE_METRIC L2 -> ERR Vector index element size is too large: DIM ~")
}

func TestConditionalAddWithMissingField(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), `
	FT.CREATE notes SCHEMA head TEXT body TEXT
	HSET n:1 head tea
	FT.ADD notes n:1 1 REPLACE PARTIAL IF !strlen(@body) FIELDS head milk -> NOADD
	FT.ADD notes n:1 1 REPLACE PARTIAL IF to_number(@head) FIELDS head milk -> ~cannot convert string 'tea'~
	FT.ADD notes n:1 1 REPLACE PARTIAL IF !exists(@body) FIELDS head milk -> OK`)
}
