package text

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSplit(t *testing.T) {
	for word, want := range map[string]string{
		"北京，上海":          " 北京 上海",
		"ＡＢＣ１２年":         " abc12 年",
		"ﾊﾞｽとハ\u3099ス":   " バスとバス",
		"“l’été”は３．５":    " l’été は 3 5",
		"葛\U000e0100城™x": " 葛城™ x",
		`a\-b用\\`:        " a-b 用",
		"。":              "",
		"\xff中":          " \xff 中",
	} {
		var got []byte
		new(Splitter).Split([]byte(word), true, func(p Piece) {
			if !p.Continues {
				got = append(got, ' ')
			}
			got = append(got, p.Text...)
		})
		require.Equal(t, want, string(got))
	}
}

func FuzzSplit(f *testing.F) {
	f.Add([]byte("ﾊﾞｽ㌔ a\\-b，½\xe4"))
	f.Fuzz(func(t *testing.T, word []byte) {
		var last Piece
		new(Splitter).Split(bytes.ReplaceAll(word, []byte{0}, nil), true, func(p Piece) {
			inOrder := last.Start <= p.Start && p.Start < p.End && last.End <= p.End && p.End <= len(word)
			if !inOrder || len(p.Text) == 0 || bytes.IndexByte(p.Text, 0) >= 0 || p.Continues && !last.IsChar {
				t.Fatalf("%+v after %+v", p, last)
			}
			last = p
		})
	})
}
