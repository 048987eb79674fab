package highlight

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func style(fragments, words int) *Style {
	return &Style{Matches: func(w string) bool { return w == "x" || w == "é" }, Open: "<", Close: ">", Fragments: fragments, Words: words, Separator: "|"}
}

func TestFormat(t *testing.T) {
	for _, c := range []struct {
		fragments, words int
		value, want      string
	}{
		{0, 0, " X, xx É!", " <X>, xx <É>!"},
		{3, 3, "a b x c d e x f g", "b <x> c|e <x> f|"},
		{1, 4, "x a b c d x é e f", "d <x> <é> e|"},
		{3, 3, "a x b", "a <x> |"},
		{3, 0, "a x x", "<x>|<x>|"},
		{2, 1, "a b c", "a b"},
		{1 << 40, 1 << 40, "a b c", "a b c"},
		{3, 3, "", ""},
	} {
		got, err := style(c.fragments, c.words).Format(t.Context(), []byte(c.value), 1000)
		require.NoError(t, err)
		require.Equal(t, c.want, got)
	}
}

func TestEmptyValueCanMatch(t *testing.T) {
	s := style(1, 3)
	s.Matches = func(word string) bool { return word == "" }
	got, err := s.Format(t.Context(), nil, 1000)
	require.NoError(t, err)
	require.Equal(t, "<>|", got)
}

func TestLongTagsMeetTheLimit(t *testing.T) {
	s := style(0, 0)
	s.Open = strings.Repeat("<", 400)
	_, err := s.Format(t.Context(), []byte("x x x"), 1000)
	require.ErrorIs(t, err, ErrTooLarge)
}

func FuzzFormat(f *testing.F) {
	f.Add("a x\\ b x é c", uint8(2), uint8(3))
	f.Add("㌔キロ½x、キ", uint8(0), uint8(2))
	f.Fuzz(func(t *testing.T, value string, fragments, words uint8) {
		s := style(int(fragments), int(words))
		s.SplitsCJK, s.Runs = words%2 == 0, []string{"キ", "ロキ"}
		s.Open, s.Close, s.Separator = "", "", ""
		got, err := s.Format(t.Context(), []byte(value), 1<<30)
		if err != nil || len(got) > len(value) || fragments == 0 && got != value {
			t.Fatalf("got %q, %v", got, err)
		}
	})
}

func TestCJK(t *testing.T) {
	for _, c := range []struct {
		fragments   int
		value, want string
	}{
		{0, "東京都と京都、東京", "<東京都>と京都、東京"},
		{0, "ｶﾞｽとＸです", "<ｶﾞｽ>と<Ｘ>です"},
		{0, "ははは。は", "<ははは>。は"},
		{0, "“x” é", "“<x>” <é>"},
		{1, "一二三四五六東京都七八九十百千", "五六<東京都>七八|"},
	} {
		s := style(c.fragments, 3)
		s.SplitsCJK, s.Runs = true, []string{"東京都", "ガス", "はは"}
		got, err := s.Format(t.Context(), []byte(c.value), 10000)
		require.NoError(t, err)
		require.Equal(t, c.want, got)
	}
}
