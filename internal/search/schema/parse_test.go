package schema

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const everything = "on json PREFIX 2 a: b: FILTER @n>1 LANGUAGE German LANGUAGE_FIELD $.l SCORE 0.5 SCORE_FIELD $.s PAYLOAD_FIELD $.p " +
	"MAXTEXTFIELDS NOOFFSETS NOFIELDS NOFREQS STOPWORDS 2 Der die INDEXALL ENABLE SCHEMA " +
	"$.t AS t text NOSTEM WEIGHT 2 SORTABLE UNF WITHSUFFIXTRIE $.t AS g TAG SORTABLE CASESENSITIVE INDEXEMPTY $.n AS n NUMERIC NOINDEX $.at GEO " +
	"$.v AS v VECTOR hnsw 10 type float16 DIM 3 DISTANCE_METRIC cosine M 8 INITIAL_CAP 10 INDEXMISSING"

func TestParse(t *testing.T) {
	d, err := Parse("i", strings.Fields(everything))
	require.NoError(t, err)
	require.Equal(t, &Definition{
		Name: "i", On: JSON, Prefixes: []string{"a:", "b:"}, Filter: "@n>1", Language: "german", LanguageField: "$.l",
		Score: 0.5, ScoreField: "$.s", PayloadField: "$.p", StopWords: []string{"der", "die"}, OwnStopWords: true,
		NoOffsets: true, NoHighlight: true, NoFields: true, NoFreqs: true,
		Fields: []Field{
			{Path: "$.t", Name: "t", Type: Text, NoStem: true, Weight: 2, Sortable: true, Unnormalized: true, WithSuffixTrie: true},
			{Path: "$.t", Name: "g", Type: Tag, Sortable: true, Unnormalized: true, CaseSensitive: true, IndexEmpty: true},
			{Path: "$.n", Name: "n", Type: Numeric, NoIndex: true},
			{Path: "$.at", Name: "$.at", Type: Geo},
			{Path: "$.v", Name: "v", Type: Vector, IndexMissing: true, Vector: VectorOptions{HNSW, Float16, Cosine, 3, 8, 200, 10, 0.01}},
		},
	}, d)
}

func TestFieldsNamedLikeKeywords(t *testing.T) {
	d, err := Parse("i", strings.Fields("SCHEMA a TEXT SORTABLE text TEXT weight NUMERIC tag TAG"))
	require.NoError(t, err)
	altered, err := d.WithFields(strings.Fields("sortable TAG SORTABLE as AS geo GEO"))
	require.NoError(t, err)
	require.Len(t, d.Fields, 4)
	require.Len(t, altered.Fields, 6)
	again, err := Parse("i", altered.Arguments())
	require.NoError(t, err)
	require.Equal(t, altered, again)
}

func TestRefusals(t *testing.T) {
	many := func(n int, kind string) string {
		text := []byte("SCHEMA")
		for i := range n {
			text = fmt.Appendf(text, " f%d %s", i, kind)
		}
		return string(text)
	}
	for _, c := range [][2]string{
		{"ON HASH", "No schema"},
		{"SCHEMA", "at least one field"},
		{"ON SET SCHEMA a TAG", "ON must be one of HASH, JSON"},
		{"PREFIX 9 a", "followed by 1 argument"},
		{"PREFIX -1 SCHEMA a TAG", "count of PREFIX"},
		{"SCORE nan SCHEMA a TAG", "SCORE must be"},
		{"FAST SCHEMA a TAG", "Unknown argument `FAST`"},
		{"TEMPORARY 5 SCHEMA a TAG", "TEMPORARY is not supported"},
		{"SKIPINITIALSCAN SCHEMA a TAG", "SKIPINITIALSCAN is not supported"},
		{"SCHEMA a GEOSHAPE ROUND", "ROUND"},
		{"SCHEMA a TEXT PHONETIC dm:xx", "PHONETIC matcher must be one of dm:en"},
		{"SCHEMA a VECTOR SVS-VAMANA 2 REDUCE 8", "REDUCE is not supported"},
		{"SCHEMA a TAG a TEXT", "Duplicate field in schema - a"},
		{"SCHEMA a TAG NOSTEM", `field "NOSTEM"`},
		{"SCHEMA a TAG SEPARATOR ab", "single character"},
		{"SCHEMA a VECTOR FLAT 4 TYPE INT8 DIM 2", "attribute DISTANCE_METRIC"},
		{"SCHEMA a VECTOR FLAT 2 DIM 0", "DIM must be"},
		{"SCHEMA a VECTOR FLAT 2 M 4", `no attribute "M"`},
		{many(MaxTextFields+1, "TEXT"), "128 TEXT fields"},
		{many(MaxFields+1, "TAG"), "1024 fields"},
		{"SCHEMA " + strings.Repeat("a", MaxSize) + " TAG", "limited to 1048576 bytes"},
	} {
		_, err := Parse("i", strings.Fields(c[0]))
		require.ErrorContains(t, err, c[1])
	}
}

func FuzzParse(f *testing.F) {
	f.Add(everything)
	f.Add("STOPWORDS 0 SCHEMA a TAG SEPARATOR \xff v VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC IP")
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse("i", strings.Split(text, " "))
		if err != nil {
			return
		}
		again, err := Parse("i", d.Arguments())
		require.NoError(t, err)
		require.Equal(t, d, again)
	})
}
