package searchtest_test

import "testing"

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
