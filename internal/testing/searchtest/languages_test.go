package searchtest_test

import "testing"

// languageReplies is the same for a server and for the proxy of a cluster.
const languageReplies = `
	FT.CREATE notes PREFIX 1 n: LANGUAGE_FIELD lang SCHEMA body TEXT who TEXT PHONETIC dm:en
	HSET n:1 lang japanese body 明日はＧｏで東京都の地図を作る。 who Stephen
	HSET n:2 lang zh-TW body 我們在東京 who Steven
	HSET n:3 lang greek body 'maps of cities' who Stefan
	HSET n:4 body 'map mop' who Ann
	FT.SEARCH notes 東京 NOCONTENT -> [2 n:2 n:1]
	FT.SEARCH notes '東京都 go' RETURN 1 body HIGHLIGHT -> [1 n:1 [body 明日は<b>Ｇｏ</b>で<b>東京都</b>の地図を作る。]]
	FT.SEARCH notes 地図 RETURN 1 body LANGUAGE chinese SUMMARIZE LEN 3 -> [1 n:1 [body の地図を作... ]]
	FT.SEARCH notes city NOCONTENT -> [1 n:3]
	FT.SEARCH notes 'stephen city' RETURN 1 who HIGHLIGHT -> [1 n:3 [who <b>Stefan</b>]]
	FT.SEARCH notes @body:map=>{$phonetic:true} -> ERR field does not support phonetics~
	FT.DICTADD slang Mup mope mop mop -> 3
	FT.DICTADD slang mope zap -> 1
	FT.DICTDEL slang zap none -> 1
	FT.DICTDUMP slang -> [Mup mop mope]
	FT.DICTDUMP none -> []
	FT.SPELLCHECK notes 'Mip the maps 東京 cit* mip' -> [[TERM mip [[0.25 map] [0.25 mop]]]]
	FT.SPELLCHECK notes mip TERMS INCLUDE slang DISTANCE 1 -> [[TERM mip [[0.25 map] [0.25 mop] [0 Mup]]]]
	FT.SPELLCHECK notes 'mup @who:amp' TERMS EXCLUDE slang DISTANCE 2 -> [[TERM amp [[0.25 ann]]]]
	FT.SPELLCHECK notes $w PARAMS 2 w stevan DIALECT 2 FULLSCOREINFO -> [4 [TERM stevan [[1 stefan] [1 steven]]]]
	FT.SPELLCHECK notes mip TERMS INCLUDE slang none -> ERR Dict does not exist: none
	FT.SPELLCHECK notes mip DISTANCE 5 -> ERR Bad arguments for DISTANCE~
	FT.SPELLCHECK notes mip NEARBY -> ERR Unknown argument~
	FT.SPELLCHECK none mip -> ~no such index~
	HELLO 3
	FT.SPELLCHECK notes 'mip qqq' -> {results {mip [{map 0.25} {mop 0.25}] qqq []}}`

const shapeReplies = `
	FT.CREATE zones PREFIX 1 z: SCHEMA area GEOSHAPE INDEXMISSING kind TAG
	FT.CREATE plans ON JSON PREFIX 1 p: SCHEMA $.rooms AS room GEOSHAPE FLAT
	HSET z:1 area 'POLYGON((10 50, 12 50, 12 52, 10 52, 10 50))' kind park
	HSET z:2 area 'POINT(11 51)' kind tree
	HSET z:3 area 'POINT(-70 -30)' kind tree
	HSET z:4 kind tree
	HSET z:5 area 'POINT(500 0)'
	JSON.SET p:1 $ '{"rooms":["POLYGON((0 0, 400 0, 400 300, 0 300, 0 0))","POINT(900 900)"]}'
	FT.SEARCH zones '@area:[WITHIN $s]' PARAMS 2 s 'POLYGON((9 49, 13 49, 13 53, 9 53, 9 49))' DIALECT 2 NOCONTENT -> [2 z:1 z:2]
	FT.SEARCH zones '@area:[contains $s] @kind:{park}' PARAMS 2 s 'POINT(11 51)' DIALECT 3 NOCONTENT -> [1 z:1]
	FT.SEARCH zones '@area:[DISJOINT $s]' PARAMS 2 s 'POINT(11 51)' DIALECT 2 RETURN 1 area -> [1 z:3 [area POINT(-70 -30)]]
	FT.SEARCH zones ismissing(@area) DIALECT 2 NOCONTENT -> [1 z:4]
	FT.SEARCH zones @kind:{tree} SORTBY area NOCONTENT -> [3 z:3 z:2 z:4]
	FT.AGGREGATE zones '@area:[INTERSECTS $s]' PARAMS 2 s 'POINT(10 51)' DIALECT 2 GROUPBY 1 @area -> [1 [area POLYGON((10 50~))]]
	FT.SEARCH plans '@room:[INTERSECTS $s]' PARAMS 2 s 'POINT(900 900)' DIALECT 2 NOCONTENT -> [1 p:1]
	FT.SEARCH zones '@area:[WITHIN $s]' PARAMS 2 s 'CIRCLE(1)' DIALECT 2 -> ERR ~Expected POINT~
	FT.SEARCH zones '@kind:[WITHIN $s]' PARAMS 2 s 'POINT(1 1)' DIALECT 2 -> ERR ~Expected a GEOSHAPE field~
	FT.INFO zones -> ~coord_system SPHERICAL~Error indexing geoshape: the longitude~z:5~`

func TestShapes(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), shapeReplies)
}

func TestLanguages(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), languageReplies+`
		MULTI
		HSET n:5 body mop
		FT.DICTADD slang mips
		FT.SPELLCHECK notes mip TERMS INCLUDE slang
		EXEC -> [1 1 {results {mip [{mop 0.4} {map 0.2} {Mup 0} {mips 0}]}}]`)
}
