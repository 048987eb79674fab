package source

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

func newRecord(t testing.TB, words string) *Record {
	def, err := schema.Parse("i", strings.Fields(words))
	require.NoError(t, err)
	s, err := New(def)
	require.NoError(t, err)
	r := s.NewRecord()
	r.key = []byte("key")
	return r
}

func hashRecord(t testing.TB, words string, pairs ...string) *Record {
	r := newRecord(t, words)
	for i := 0; i < len(pairs); i += 2 {
		r.hash.add([]byte(pairs[i]), []byte(pairs[i+1]))
	}
	return r
}

func setJSON(r *Record, text string) (err error) {
	r.json.doc = document.Doc{Budget: math.MaxInt64, Dialect: dialect.Client}
	r.json.doc.Root, _, err = r.json.doc.Parse([]byte(text), nil)
	return err
}

func jsonRecord(t testing.TB, words, text string) *Record {
	r := newRecord(t, "ON JSON "+words)
	require.NoError(t, setJSON(r, text))
	return r
}

// firstValue describes the first attribute of a record's document.
func firstValue(r *Record) string {
	doc, err := r.Document()
	switch {
	case err != nil:
		return "error"
	case doc == nil:
		return "excluded"
	case !doc.Values[0].Present:
		return "missing"
	}
	v := doc.Values[0]
	return strings.ReplaceAll(fmt.Sprintf("%q%v%v%v", v.Strings, v.Numbers, v.Points, v.Vectors), "[]", "")
}

const vector = "VECTOR FLAT 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2"

func TestHashValues(t *testing.T) {
	for _, c := range []struct{ kind, value, want string }{
		{"TEXT", "", `[""]`}, {"TAG", "a,b", `["a,b"]`},
		{"NUMERIC", "1e3", "[1000]"}, {"NUMERIC", "-inf", "[-Inf]"}, {"NUMERIC", "", ""},
		{"NUMERIC", "nan", "error"}, {"NUMERIC", "1x", "error"}, {"NUMERIC", "1_0", "error"},
		{"GEO", "1, 2", "[{1 2}]"}, {"GEO", "1 2", "[{1 2}]"}, {"GEO", "1", "error"}, {"GEO", "1,89", "error"},
		{vector, "\x01\x02", "[[1 2]]"}, {vector, "\x01", "error"},
	} {
		require.Equal(t, c.want, firstValue(hashRecord(t, "SCHEMA f "+c.kind, "other", "x", "f", c.value)), c)
	}
}

func TestJSONValues(t *testing.T) {
	for _, c := range []struct{ field, value, want string }{
		{"$.g TEXT", `1`, "missing"}, {"$.f TEXT", `null`, ""}, {"$.f TAG", `[]`, ""},
		{"$.f TEXT", `["a",null,"b"]`, `["a" "b"]`}, {"$.f TEXT", `true`, "error"}, {"$.f TEXT", `{}`, "error"},
		{"$.f[*] TAG", `[true,"a",["b"]]`, `["true" "a" "b"]`}, {"$.f TAG", `[["a"]]`, "error"},
		{"$..n NUMERIC", `[{"n":1},{"n":2.5}]`, "[1 2.5]"}, {"$.f NUMERIC", `"1"`, "error"},
		{"$.f GEO", `["1,2","3,4"]`, "[{1 2} {3 4}]"},
		{"$.f " + vector, `[1,2]`, "[[1 2]]"}, {"$.f[*] " + vector, `[1,2]`, "[[1 2]]"},
		{"$.f[*] " + vector, `[[1,2],null,[3,4]]`, "[[1 2] [3 4]]"}, {"$.f " + vector, `[[1,2],[3,4]]`, "[[1 2] [3 4]]"},
		{"$.f " + vector, `null`, ""}, {"$.f " + vector, `[1,2,3]`, "error"}, {"$.f " + vector, `[1,"2"]`, "error"}, {"$.f " + vector, `[1,300]`, "error"},
	} {
		require.Equal(t, c.want, firstValue(jsonRecord(t, "SCHEMA "+c.field, `{"f":`+c.value+`}`)), c)
	}
}

func TestFilter(t *testing.T) {
	const adults = `FILTER @age>17&&startswith(@__key,"k") SCHEMA f TAG`
	require.Equal(t, "missing", firstValue(hashRecord(t, adults, "age", "100")))
	require.Equal(t, "excluded", firstValue(hashRecord(t, adults, "age", "9")))
	require.Equal(t, "excluded", firstValue(hashRecord(t, adults, "f", "x")))
	require.Equal(t, "[3]", firstValue(jsonRecord(t, "FILTER @n>2 SCHEMA $.a AS n NUMERIC", `{"a":3}`)))
}

func TestSpecialFields(t *testing.T) {
	const words = "SCORE 0.5 SCORE_FIELD s LANGUAGE_FIELD l PAYLOAD_FIELD p SCHEMA f TEXT"
	r := hashRecord(t, words, "s", "0.25", "l", "German", "p", "data")
	doc, _ := r.Document()
	payload, _ := r.Payload()
	require.Equal(t, []any{0.25, "german", "data"}, []any{doc.Score, doc.Language, string(payload)})
	r.All(2, func(name, _ []byte) { require.NotEqual(t, "p", string(name)) })

	other, _ := hashRecord(t, words, "s", "x", "l", "x").Document()
	require.Equal(t, []any{0.5, "english"}, []any{other.Score, other.Language})
	require.NotEqual(t, doc.Digest, other.Digest)
}

func TestJSONReplies(t *testing.T) {
	r := jsonRecord(t, "SCHEMA $.a[*] AS a TAG", `{"a":["x","y"],"n":1.5,"b":true,"z":null}`)
	for _, c := range []struct {
		name, first, all string
		value            expr.Value
	}{
		{"a", "x", `["x","y"]`, expr.Str("x")}, {"$.a", `["x","y"]`, `[["x","y"]]`, expr.Str(`["x","y"]`)},
		{"$.n", "1.5", "[1.5]", expr.Num(1.5)}, {"$.b", "1", "[true]", expr.Num(1)},
		{"$.z", "", "[null]", expr.Value{Kind: expr.Null}}, {"n", "", "", expr.Value{}},
	} {
		s, err := r.source.Select(c.name)
		require.NoError(t, err)
		first, _ := r.Get(s, 2)
		all, _ := r.Get(s, 3)
		require.Equal(t, []any{c.first, c.all, c.value}, []any{string(first), string(all), r.Value(s, 2)})
	}
}

func TestExpensivePath(t *testing.T) {
	testrun.Tier2(t)
	r := jsonRecord(t, "SCHEMA $..*..*..*..*..*..x TAG", strings.Repeat("[", 100)+strings.Repeat("]", 100))
	_, err := r.Document()
	require.EqualError(t, err, errTooExpensive.Error())
}

func FuzzJSON(f *testing.F) {
	f.Add("$.a[*]", `{"a":[[1,2],null]}`, uint8(schema.Vector))
	f.Add(`$..a[?(@=~"1")]`, `{"a":["1,2"]}`, uint8(schema.Geo))
	f.Fuzz(func(t *testing.T, path, text string, kind uint8) {
		field := schema.Field{Path: path, Type: schema.FieldType(kind % 5), Vector: schema.VectorOptions{Dim: 2}}
		s, err := New(&schema.Definition{On: schema.JSON, Fields: []schema.Field{field}})
		if err != nil {
			return
		}
		if r := s.NewRecord(); setJSON(r, text) == nil {
			firstValue(r)
			r.Get(s.fields[0], 3)
			r.Value(s.fields[0], 2)
		}
	})
}
