package text

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/schema"
)

const languages = "arabic danish dutch english finnish french german hungarian irish italian norwegian portuguese romanian russian spanish swedish tamil turkish"

func TestTokenizer(t *testing.T) {
	var words, sources []string
	var tokens Tokenizer
	value := "Foo-bar_1\nÉTÉ a\\-B\\\\ \xffx\\\x00y \\"
	for tokens.Reset([]byte(value)); tokens.Next(); {
		words = append(words, string(tokens.Word))
		sources = append(sources, value[tokens.Start:tokens.End])
	}
	require.Equal(t, []string{"foo", "bar_1", "été", `a-b\`, "\xffx", "y"}, words)
	require.Equal(t, []string{"Foo", "bar_1", "ÉTÉ", `a\-B\\`, "\xffx\\", "y"}, sources)
}

func TestSplitTags(t *testing.T) {
	value := []byte(" A b,,c ")
	require.Equal(t, []string{"a b", "c"}, SplitTags(&schema.Field{Separator: ','}, value))
	require.Equal(t, []string{"a b", "", "c"}, SplitTags(&schema.Field{Separator: ',', IndexEmpty: true}, value))
	require.Equal(t, []string{" A b,,c "}, SplitTags(&schema.Field{CaseSensitive: true}, value))
}

func TestStopWords(t *testing.T) {
	own := &schema.Definition{OwnStopWords: true, StopWords: []string{"Foo"}}
	for def, stop := range map[*schema.Definition]string{{}: "the", own: "foo"} {
		for _, word := range []string{"the", "foo"} {
			require.Equal(t, word == stop, IsStopWord(def, word))
			require.Equal(t, word == stop, StopWords(def)([]byte(word)))
		}
	}
}

func TestStem(t *testing.T) {
	require.Equal(t, "run", Stem("english", "running"))
	require.Equal(t, "haus", Stem("german", "häuser"))
	require.Equal(t, "fly", Stem("english", "fly"))
	require.True(t, KnownLanguage("French"))
	require.False(t, KnownLanguage("klingon"))
}

func FuzzWords(f *testing.F) {
	f.Add([]byte("Running häuser \\'s\\' книгами والكتاب kitapları மரங்கள் canción házakért"))
	f.Fuzz(func(t *testing.T, value []byte) {
		var tokens Tokenizer
		for tokens.Reset(value); tokens.Next(); {
			for language := range strings.FieldsSeq(languages) {
				if stem := Stem(language, string(tokens.Word)); stem == "" || strings.Contains(stem, "\x00") {
					t.Fatalf("the %s stem of %q is %q", language, tokens.Word, stem)
				}
			}
		}
	})
}
