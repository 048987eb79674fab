package query

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/search/schema"
)

var testSchema = &schema.Definition{Language: "english", Fields: []schema.Field{
	{Name: "t", Type: schema.Text},
	{Name: "u", Type: schema.Text, IndexEmpty: true, IndexMissing: true},
	{Name: "tag", Type: schema.Tag},
	{Name: "id", Type: schema.Tag, CaseSensitive: true, IndexEmpty: true},
	{Name: "n", Type: schema.Numeric},
	{Name: "g", Type: schema.Geo},
	{Name: "v", Type: schema.Vector, Vector: schema.VectorOptions{Algorithm: schema.HNSW, Dim: 1}},
}}

func options(dialect int) Options {
	return Options{Dialect: dialect, MinPrefix: 2, Params: map[string]string{"w": "A|b", "n": "5", "v": "abcd"}}
}

func explained(t *testing.T, text string, o Options) string {
	t.Helper()
	q, err := Parse(text, testSchema, o)
	require.NoError(t, err, text)
	return strings.ReplaceAll(strings.Join(strings.Fields(Explain(q, testSchema, nil)), " "), ".000000", "")
}

var parsed = []struct {
	dialect    int
	text, want string
}{
	{1, `*`, `<WILDCARD>`},
	{1, ``, `<empty>`},
	{1, `the`, `<empty>`},
	{1, `-x y`, `NOT{ INTERSECT { x y } }`},
	{2, `-x y`, `INTERSECT { NOT{ x } y }`},
	{1, `@t:x y`, `@t:INTERSECT { @t:x @t:y }`},
	{2, `@t:x y`, `INTERSECT { @t:x y }`},
	{1, `x y | "z" q`, `INTERSECT { UNION { INTERSECT { x y } z } q }`},
	{2, `x y | "z" q`, `UNION { INTERSECT { x y } INTERSECT { EXACT { z } q } }`},
	{1, `@t:x|y | @u:z`, `UNION { @t:x @t:y @u:z }`},
	{1, `@nope:x | @nope:{x} | @nope:[1 2]`, `UNION { <empty> <empty> <empty> }`},
	{2, `@u|t:(Big AND ~dog)`, `INTERSECT { @t|u:big OPTIONAL{ @t|u:dog } }`},
	{2, `"state-of-the-art x\-y"`, `EXACT { state art x-y }`},
	{2, `don't 'x y'`, `INTERSECT { don t EXACT { x y } }`},
	{2, `ab* *cd *ef* w'g?h' %ij% k*`, `INTERSECT { PREFIX{ab*} SUFFIX{*cd} INFIX{*ef*} WILDCARD{g?h} FUZZY{ij} <empty> }`},
	{1, `@n:[3..inf] @n:[- 2 + 4]`, `INTERSECT { NUMERIC {3 <= @n <= inf} NUMERIC {-2 <= @n <= 4} }`},
	{2, `up\down x\\y`, `INTERSECT { up\down x\y }`},
	{2, `@tag:{$n $w | size $n | only $5}`, `TAG:@tag { INTERSECT { 5 a|b } INTERSECT { size 5 } INTERSECT { only $5 } }`},
	{2, `@tag:{x}=>{$weight:2; $inorder:true}`, `TAG:@tag { x } => { $weight: 2; $inorder: true; }`},
	{2, `$w -1.5`, `INTERSECT { a|b -1.5 }`},
	{2, `@tag:{ New York | a\|b | me@x.org | "q}" | pre* | $w }`, `TAG:@tag { INTERSECT { new york } a\|b me@x.org q} PREFIX{pre*} a|b }`},
	{2, `@id:{Ab|""} @u:"" ismissing(@u)`, `INTERSECT { TAG:@id { Ab "" } @u:"" ISMISSING{u} }`},
	{2, `@n:[(-$n, +inf]`, `NUMERIC {-5 < @n <= inf}`},
	{2, `@n:[1e1]|@n!=2|(@n < $n)`, `UNION { NUMERIC {10 <= @n <= 10} NOT{ NUMERIC {2 <= @n <= 2} } NUMERIC {-inf <= @n < 5} }`},
	{1, `@g:[-1 2 3 KM]`, `GEO g:{-1,2 --> 3 km}`},
	{2, `(x y)=>{$slop:2; $weight:0.5;} z`, `INTERSECT { INTERSECT { x y } => { $slop: 2; $inorder: false; } => { $weight: 0.5; } z }`},
}

func TestParse(t *testing.T) {
	for _, c := range parsed {
		assert.Equal(t, c.want, explained(t, c.text, options(c.dialect)), "%s in dialect %d", c.text, c.dialect)
	}
}

func TestOptions(t *testing.T) {
	o := Options{Dialect: 2, Slop: new(3), NoStopWords: true, InFields: []string{"u"}}
	assert.Equal(t, `INTERSECT { @u:the @u:EXACT { @u:x @u:y } <empty> } => { $slop: 3; $inorder: false; }`, explained(t, `the "x y" @t:z`, o))
}

const vectorQuery = `(@v:[VECTOR_RANGE .5 $v]=>{$YIELD_DISTANCE_AS: r; $EPSILON: 2})=>[KNN $n @v $v EF_RUNTIME 7 AS d]=>{$HYBRID_POLICY: BATCHES}`

func TestVectors(t *testing.T) {
	q, err := Parse(vectorQuery, testSchema, options(2))
	require.NoError(t, err)
	assert.Equal(t, &VectorRange{Field: 6, Vector: []byte("abcd"), Param: "v", Radius: 0.5, Epsilon: 2, As: "r"}, q.Root)
	assert.Equal(t, &KNN{Field: 6, Vector: []byte("abcd"), Param: "v", K: 5, EFRuntime: 7, Policy: Graph, As: "d"}, q.KNN)
	assert.Equal(t, []string{"d", "r"}, q.Distances())
}

func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		`x (y`:                   "Syntax error at offset 4 near the end: expected )",
		`x y]`:                   "Syntax error at offset 3 near ]",
		`x "y`:                   "offset 2",
		`x |`:                    "offset 3",
		`x @nope:y`:              "Unknown field at offset 2",
		`@t:{x}`:                 "Syntax error: Expected a TAG field at offset 0",
		`@tag:{}`:                "offset 6",
		`@tag:{""}`:              "INDEXEMPTY",
		`ismissing(@t)`:          "INDEXMISSING",
		`@n:[1 nan]`:             "`nan` is not a number",
		`@g:[1 2 3 yd]`:          "the unit must be",
		`@g:[WITHIN $w]`:         "GEOSHAPE",
		`x=>{$phonetic: true}`:   "PHONETIC",
		`x=>{$size: 1}`:          "Invalid attribute size at offset 4",
		`$nope`:                  "No such parameter `nope`",
		`*=>[KNN 1 @v $n]`:       "blob size (1) does not match index's expected size (4)",
		`*=>[KNN -1 @v $v]`:      "an integer of at least 0",
		`*=>[KNN 1 @v $v AS n]`:  "already exists in schema",
		strings.Repeat("(", 1e5): "levels deep",
		strings.Repeat("-", 1e5): "levels deep",

		strings.Repeat("x ", MaxClauses+1): "clauses",
	} {
		_, err := Parse(text, testSchema, options(2))
		assert.ErrorContains(t, err, want, clip(text))
	}
	_, err := Parse(`*=>[KNN 1 @v $v]`, testSchema, options(1))
	assert.ErrorContains(t, err, "KNN needs DIALECT 2")
}

func FuzzParse(f *testing.F) {
	f.Add(vectorQuery, 2)
	for _, c := range parsed {
		f.Add(c.text, c.dialect)
	}
	f.Fuzz(func(t *testing.T, text string, dialect int) {
		q, err := Parse(text, testSchema, options(dialect))
		if err != nil {
			require.Regexp(t, `at offset \d+|name of a distance`, err.Error())
			return
		}
		Walk(q.Root, func(n Node) { require.NotNil(t, n) })
		require.NotEmpty(t, Explain(q, testSchema, strings.ToUpper))
	})
}
