package searchtest_test

import "testing"

func TestDocumentCommands(t *testing.T) {
	checkAnswers(t, `
	FT.CREATE films PREFIX 1 f: SCORE_FIELD rank PAYLOAD_FIELD extra SCHEMA title TEXT year NUMERIC
	FT.ADD films f:1 0.5 PAYLOAD p FIELDS title heat year 1995 note x -> OK
	FT.GET films f:1 -> [title heat year 1995 note x]
	FT.SEARCH films heat NOCONTENT WITHSCORES WITHPAYLOADS SCORER DOCSCORE -> [1 f:1 0.5 p]
	FT.ADD films f:1 1 FIELDS title x -> ERR Document already exists
	FT.ADD films f:2 1 REPLACE NOCREATE FIELDS title x -> ERR Document does not exist
	FT.ADD films f:1 1 REPLACE PARTIAL IF @year>2000 FIELDS year 1 -> NOADD
	FT.ADD films f:1 1 REPLACE PARTIAL IF @note==1 FIELDS year 1 -> ERR Property ~ not loaded nor in schema
	FT.ADD films f:1 1 REPLACE PARTIAL IF @year<2000 FIELDS year 1996 -> OK
	HGETALL f:1 -> [title heat year 1996 note x extra p rank 1]
	FT.ADD films f:1 1 REPLACE FIELDS -> ERR A document needs at least one field
	FT.ADD films f:1 1 REPLACE FIELDS title -> ERR Fields must be specified in FIELD VALUE pairs
	FT.ADD films f:1 2 REPLACE FIELDS title x -> ERR Score must be between 0 and 1
	FT.ADD films f:1 1 REPLACE LANGUAGE french FIELDS title x -> ERR ~ Create it with LANGUAGE_FIELD
	FT.ADD films f:1 1 REPLACE PAYLOAD -> ERR An option of FT.ADD lacks its value
	HSET other title heat
	HSET f:bad year soon
	SET f:text x
	FT.ADD films f:text 1 REPLACE FIELDS title x -> WRONGTYPE ~
	FT.MGET films f:1 f:2 other f:bad f:text -> [[title heat year 1996 note x] nil nil nil nil]
	FT.DEL films other -> 0
	FT.DEL films f:text DD -> 0
	FT.DEL films f:1 NOW -> ERR syntax error
	FT.DEL films f:1 -> 1
	DBSIZE -> 3
	FT.CREATE docs ON JSON SCHEMA $.t TEXT
	FT.GET docs f:1 -> ERR FT.GET needs an index of hashes~`)
}

// The AOF has the same commands as the replication stream.
func TestDocumentCommandsAreReplayed(t *testing.T) {
	t.Parallel()
	n := startNode(t, "appendonly yes")
	expectReplies(n, `
	FT.CREATE films SCHEMA title TEXT
	HSET replaced title old note x
	EXPIRE replaced 1000
	HEXPIRE replaced 1000 FIELDS 1 note
	FT.ADD films replaced 1 REPLACE FIELDS title new
	FT.ADD films merged 1 FIELDS title old note x
	FT.ADD films merged 1 REPLACE PARTIAL FIELDS title new
	FT.ADD films merged 1 REPLACE IF 0 FIELDS title never
	FT.ADD films deleted 1 FIELDS title old
	FT.DEL films deleted`)
	const state = `
	FT.SEARCH films new|old|never -> [2 merged [title new note x] replaced [title new]]
	TTL replaced -> -1`
	expectReplies(n, state)
	n.restart()
	expectReplies(n, state)
}
