package config

import (
	"fmt"
	"strings"
	"unicode"
)

// pasteHint names the first character of a rejected line that looks like
// ASCII or is invisible, as in text copied from a web page. It returns "" if
// there is none.
func pasteHint(line string) string {
	for _, r := range line {
		switch {
		case r <= unicode.MaxASCII:
		case unicode.IsSpace(r):
			return fmt.Sprintf("The line contains the Unicode space %U. Replace it with an ordinary space.", r)
		case unicode.Is(unicode.Cf, r):
			return fmt.Sprintf("The line contains the invisible character %U. Remove it.", r)
		case strings.ContainsRune("‘’“”„", r):
			return fmt.Sprintf("The line contains the typographic quote %c. Replace it with a straight quote.", r)
		}
	}
	return ""
}
