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

func TestLanguages(t *testing.T) {
	t.Parallel()
	expectReplies(startNode(t), languageReplies+`
		MULTI
		HSET n:5 body mop
		FT.DICTADD slang mips
		FT.SPELLCHECK notes mip TERMS INCLUDE slang
		EXEC -> [1 1 {results {mip [{mop 0.4} {map 0.2} {Mup 0} {mips 0}]}}]`)
}
