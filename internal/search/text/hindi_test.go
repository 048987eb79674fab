package text

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHindiInflectionsShareAStem(t *testing.T) {
	for stem, words := range map[string]string{
		"लडक":   "लडका लडके लडकों लडकी लडकियाँ लडकियों",
		"किताब": "किताब किताबें किताबों",
		"चल":    "चलना चलता चलती चलते चलेगा चलकर",
		"माल":   "माला मालाएं मालाओं",
		"run":   "runs running",
	} {
		for word := range strings.FieldsSeq(words) {
			require.Equal(t, stem, Stem("hindi", word), word)
		}
	}
}
