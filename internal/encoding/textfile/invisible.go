package textfile

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// InvisibleEdges describes the invisible characters at the start and the end of a secret, which usually come from an
// editor or from copying. The text continues a sentence whose subject is the secret, and is "" if there are none.
func InvisibleEdges(secret string) string {
	const consequence = ", which is part of it. Remove that character unless it is intended"
	first, _ := utf8.DecodeRuneInString(secret)
	last, _ := utf8.DecodeLastRuneInString(secret)
	switch {
	case invisible(first) && invisible(last):
		return fmt.Sprintf("starts with %s and ends with %s, which are part of it. Remove those characters unless they are intended", describe(first), describe(last))
	case invisible(first):
		return "starts with " + describe(first) + consequence
	case invisible(last):
		return "ends with " + describe(last) + consequence
	}
	return ""
}

// invisible is false for the replacement character, and so for bytes that are not UTF-8.
func invisible(r rune) bool {
	const blankBraille = '\u2800'
	return r == blankBraille || unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

func describe(r rune) string {
	name := map[rune]string{
		' ': "a space", '\t': "a tab", '\n': "a line feed", '\r': "a carriage return",
		'\u00a0': "a no-break space", '\u200b': "a zero-width space", '\ufeff': "a byte order mark",
	}[r]
	if name == "" {
		name = "an invisible character"
	}
	return fmt.Sprintf("%s (%U)", name, r)
}
