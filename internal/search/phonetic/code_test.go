package phonetic

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCodes(t *testing.T) {
	for code, words := range map[string]string{
		"SM0": "smith smyth", "XMT": "schmidt", "NT": "knight night", "RF": "rough ruff", "FLP": "philip filip",
		"TMSN": "thomson", "AKSN": "accent", "KMST": "chemistry", "PRJ": "bridge", "SKL": "school", "PRT": "bordeaux",
		"FRNS": "françois", "MNS": "muñoz munoz", "HS": "josé jose", "SF": "xavier", "NXN": "nation", "": "ab 2024 東京",
	} {
		for word := range strings.FieldsSeq(words) {
			require.Equal(t, code, string(AppendCode(nil, []byte(word))), word)
		}
	}
}

func FuzzCode(f *testing.F) {
	f.Add([]byte("wicz\xffgh"))
	f.Fuzz(func(t *testing.T, word []byte) {
		require.Regexp(t, "^-[A-Z0]{0,4}$", string(AppendCode([]byte("-"), word)))
	})
}
