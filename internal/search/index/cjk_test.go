package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

// cjkIndexes returns the same documents in a CJK index, and in an English one with LANGUAGE_FIELD.
// The first half is in a sealed segment.
func cjkIndexes(t *testing.T, change func(*schema.Definition), bodies ...string) (indexes []*Index) {
	for _, def := range []*schema.Definition{{Language: "japanese"}, {Language: "english", LanguageField: "l"}} {
		def.Fields = textDefinition().Fields
		change(def)
		ix, _ := newIndex(t, def)
		for i, body := range bodies {
			doc := textDocument(i, []byte(body))
			doc.Language = "japanese"
			require.NoError(t, ix.Put(doc))
			if i == len(bodies)/2 {
				ix.buffer = nil
				settle(ix)
			}
		}
		indexes = append(indexes, ix)
	}
	return indexes
}

func matchingIDs(t *testing.T, ix *Index, text string) []int {
	result, err := published(t, ix).Search(t.Context(), &Request{Query: parse(t, ix.def, text), Limit: 1000, MaxExpansions: 1e5})
	require.NoError(t, err, text)
	ids := []int{}
	for _, hit := range result.Hits {
		id, _ := strconv.Atoi(hit.Key)
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

func TestCJKQueries(t *testing.T) {
	synonyms := func(def *schema.Definition) { def.Synonyms = map[string][]string{"seoul": {"g"}, "서울": {"g"}} }
	indexes := cjkIndexes(t, synonyms,
		"東京都の天気は晴れ、明日は雨。",
		"京都でｶﾞｲﾄﾞを探す",
		"新しいＳｅｒｖｅｒｓは２０台です",
		"서울에서 친구를 만났다 “hello”",
		"東京 京都 the servers",
		`我用multi\-master集群🚀`,
	)
	for text, want := range map[string][]int{
		"京都": {0, 1, 4}, "東京都": {0}, "雨": {0}, "都": {0, 1, 4}, "晴れ明日": {}, "-京": {2, 3, 5},
		"天気　明日": {0}, "雨、天気": {0}, `"晴れ 明日"`: {0}, `"明日 晴れ"`: {}, `"東京 都の 天気"`: {0},
		"ガイド": {1}, "ｶﾞｲﾄﾞ": {1}, "カイト": {}, "server": {2, 4}, "ｓｅｒｖｅｒ": {2, 4}, "20": {2}, "20台": {2}, "2台": {},
		`"しい servers は"`: {2}, "東京*": {0, 4}, "*天気": {0}, "*天気は*": {0}, "しいser*": {2}, "*versは": {2}, "serv*": {2, 4},
		"서울": {3}, "친구": {3}, "seoul": {3}, "hello": {3}, "%만낫다%": {3}, "w'친구?'": {3},
		`multi\-master`: {5}, "🚀": {5}, "集群 | 探す": {1, 5},
		"(天気 明日)=>{$slop:3}": {0}, "(天気 明日)=>{$slop:2}": {}, "(明日 天気)=>{$slop:3; $inorder:true}": {},
	} {
		for _, ix := range indexes {
			require.Equal(t, want, matchingIDs(t, ix, text), "%s in %s", text, ix.def.Language)
		}
	}
}

func TestCJKAlternativesWithSlop(t *testing.T) {
	synonyms := func(def *schema.Definition) {
		def.Synonyms = map[string][]string{"친구를": {"g"}, "동무를": {"g"}, "pal": {"g"}}
	}
	indexes := cjkIndexes(t, synonyms, "나는 친구를 만났다", "나는 pal 만났다", "친구를 어제 구를 만났다", "we 친구를 met")
	for text, want := range map[string][]int{
		"나는 (친구를|개를) 만났다": {0, 1}, "나는 동무를 만났다": {0, 1}, "나는 pal 만났다": {0, 1},
		"(친구를|개를) 만났다": {0, 1}, "(we|they) 친구를 met": {3}, "(we|나는) (친구를|개를) (met|만났다)": {0, 1, 3},
	} {
		for _, ix := range indexes {
			require.Equal(t, want, matchingIDs(t, ix, "("+text+")=>{$slop:0; $inorder:true}"), "%s in %s", text, ix.def.Language)
		}
	}
	tooMany := parse(t, indexes[0].def, "("+strings.Repeat("(나는|너는) ", 70)+")=>{$slop:0}")
	_, err := published(t, indexes[0]).Search(t.Context(), &Request{Query: tooMany})
	require.ErrorContains(t, err, "too many combinations")
}

func TestCJKWithoutOffsets(t *testing.T) {
	for _, ix := range cjkIndexes(t, func(def *schema.Definition) { def.NoOffsets = true }, "東京都の天気", "京都") {
		require.Equal(t, []int{0}, matchingIDs(t, ix, "東京都"))
	}
}

func randomSentence(r *rand.Rand, alphabet []string, most int) string {
	var s strings.Builder
	for range 1 + r.IntN(most) {
		s.WriteString(alphabet[r.IntN(len(alphabet))])
	}
	return s.String()
}

func TestCJKTermsMatchSubstrings(t *testing.T) {
	r, chars := rand.New(rand.NewPCG(1, 2)), []string{"山", "川", "の", "물"}
	var bodies []string
	for range 200 {
		bodies = append(bodies, randomSentence(r, append(chars, "。", " ", "x"), 40))
	}
	indexes := cjkIndexes(t, func(*schema.Definition) {}, bodies...)
	for range 200 {
		term, want := randomSentence(r, chars, 5), []int{}
		for id, body := range bodies {
			if strings.Contains(body, term) {
				want = append(want, id)
			}
		}
		for _, ix := range indexes {
			require.Equal(t, want, matchingIDs(t, ix, term), term)
		}
	}
}

// Release 0.4.0 indexed a CJK document in the language of its index.
func TestCJKDocumentsMatchWhatTheirWholeWordsMatch(t *testing.T) {
	testrun.Tier2(t)
	r, parts := rand.New(rand.NewPCG(3, 4)), []string{"山", "川", "。", "running", "Ｘ", "“", "™", "é", "the"}
	var bodies []string
	for range 300 {
		bodies = append(bodies, randomSentence(r, append(parts, " ", " ", " "), 14))
	}
	whole, divided := textIndex(t, textDefinition(), bodies...), cjkIndexes(t, func(*schema.Definition) {}, bodies...)[1]
	for range 1500 {
		words := strings.Fields(bodies[r.IntN(len(bodies))] + " run")
		at := r.IntN(len(words))
		text := fmt.Sprintf([]string{"%s", "%s*", "*%s", "*%s*", "%%%s%%", "w'?%s*'"}[r.IntN(6)], words[at])
		if r.IntN(2) == 0 {
			text = `"` + strings.Join(words[at:min(at+3, len(words))], " ") + `"`
		}
		require.Subset(t, matchingIDs(t, divided, text), matchingIDs(t, whole, text), text)
	}
}

func TestPhonetic(t *testing.T) {
	def := textDefinition()
	def.Fields[0].Phonetic = "dm:en"
	ix := textIndex(t, def, "Stephen Smyth", "Steven Smith", "Smith meets Stefan", "4711")
	for text, want := range map[string][]int{
		"steven": {0, 1, 2}, "steven=>{$phonetic:false}": {1}, `"steven smith"`: {1}, `"steven smith"=>{$phonetic:true}`: {0, 1},
		"(steven smith)=>{$slop:0}": {0, 1}, "(steven=>{$phonetic:true} smith)=>{$phonetic:false}": {1, 2}, "4712": {}, "st*": {0, 1, 2},
	} {
		require.Equal(t, want, matchingIDs(t, ix, text), text)
	}
	require.Equal(t, "1", find(t, ix, "steven", BM25Std).Hits[0].Key, "the exact spelling comes first")
}
