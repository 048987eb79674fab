package spell

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/catalog"
	"clusternode/internal/search/index"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
	"clusternode/resp"
)

// run checks a query against shards with the given documents, each of which has two fields.
func run(t testing.TB, args string, maxBytes int64, shards ...[][2]string) (string, error) {
	def, err := schema.Parse("i", strings.Fields("SCHEMA a TEXT b TEXT"))
	require.NoError(t, err)
	x := &catalog.Index{Definition: def}
	var words [][]byte
	for word := range strings.SplitSeq(args, ";") {
		words = append(words, []byte(word))
	}
	r, err := request.ParseSpellCheck(words)
	if err != nil {
		return "", err
	}
	c, err := New(r, x, nil, query.Options{Dialect: 2}, Budget{MaxBytes: maxBytes})
	if err != nil {
		return "", err
	}
	q, err := DecodeQuestion(c.Question(x))
	require.NoError(t, err)
	for _, docs := range shards {
		ix := index.New(def, new(memory.Heap))
		defer ix.Close()
		for i, doc := range append(docs, [2]string{"abab", "cc"}) {
			values := []index.Value{{Strings: [][]byte{[]byte(doc[0])}}, {Strings: [][]byte{[]byte(doc[1])}}}
			require.NoError(t, ix.Put(&index.Document{Key: fmt.Append(nil, i), Values: values}))
		}
		ix.Delete(fmt.Append(nil, len(docs))) // its words must not count
		ix.Publish()
		view := ix.Acquire()
		defer view.Release()
		answer, err := q.Answer(t.Context(), view, Budget{MaxBytes: maxBytes})
		if err != nil {
			return "", err
		}
		require.NoError(t, c.AddAnswer(answer))
	}
	var w resp.Writer
	c.Write(&w)
	return string(w.Buf), nil
}

func TestScoresDoNotDependOnTheShards(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	word := func() string { return strings.Map(func(rune) rune { return 'a' + r.Int32N(3) }, "xxxxx"[:2+r.IntN(4)]) }
	var docs [][2]string
	for range 30 {
		docs = append(docs, [2]string{word() + " " + word(), word()})
	}
	for range 50 {
		args := fmt.Sprintf("%s @b:%s;DISTANCE;%d", word(), word(), 1+r.IntN(4))
		one, err := run(t, args, 1<<20, docs[:30:30])
		require.NoError(t, err)
		three, err := run(t, args, 1<<20, docs[:3:3], docs[3:20:20], docs[20:30:30])
		require.NoError(t, err)
		require.Equal(t, one, three, args)
	}
}

func TestDeletedWordsAreNeitherKnownNorSuggested(t *testing.T) {
	reply, err := run(t, "abab", 1<<20, [][2]string{{"abac", "abac"}, {"x", "y"}})
	require.NoError(t, err)
	require.Equal(t, "*1 *3 $4 TERM $4 abab *1 *2 $3 0.5 $4 abac ", strings.ReplaceAll(reply, "\r\n", " "))
}

func TestSuggestionsMeetTheBudget(t *testing.T) {
	_, err := run(t, "xy", 2*suggestionSize, [][2]string{{"x", "y"}})
	require.ErrorIs(t, err, errTooLarge)
}

func FuzzCheck(f *testing.F) {
	f.Add(`"x yy" | -@a:ab;DISTANCE;2;FULLSCOREINFO;TERMS;INCLUDE;d;e;DIALECT;2`, []byte{1, 'i', 0, 1, 1, 1, 'x', 0})
	f.Fuzz(func(t *testing.T, args string, message []byte) {
		if reply, err := run(t, args, 1<<20, [][2]string{{"x", "y"}}); err == nil {
			require.True(t, strings.HasPrefix(reply, "*"))
		}
		if q, err := DecodeQuestion(message); err == nil {
			require.LessOrEqual(t, len(q.terms), len(message))
		}
	})
}
