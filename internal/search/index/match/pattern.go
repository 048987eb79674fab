package match

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/query"
)

// literalPrefix returns a prefix of everything that a pattern selects.
func literalPrefix(pattern query.Pattern) string {
	switch pattern.Kind {
	case query.Exact, query.Prefix:
		return pattern.Text
	case query.Wildcard:
		return pattern.Text[:strings.IndexAny(pattern.Text+"*", `*?\`)]
	}
	return ""
}

// selector returns the test of a pattern. A test that may be slow calls spend, and stops if that fails.
func selector(pattern query.Pattern, spend func(work int) bool) func(word []byte) bool {
	literal := []byte(pattern.Text)
	switch pattern.Kind {
	case query.Prefix:
		return func(word []byte) bool { return bytes.HasPrefix(word, literal) }
	case query.Suffix:
		return func(word []byte) bool { return bytes.HasSuffix(word, literal) }
	case query.Infix:
		return func(word []byte) bool { return bytes.Contains(word, literal) }
	case query.Wildcard:
		return func(word []byte) bool { return matchWildcard(literal, word, spend) }
	case query.Fuzzy:
		return levenshtein.New(pattern.Text, pattern.Distance).Matches
	}
	return func(word []byte) bool { return bytes.Equal(word, literal) }
}

// matchWildcard differs from package glob in that ? is a character rather than a byte, and that there
// are no classes. After a mismatch, only the last * needs to take one more character.
func matchWildcard(pattern, word []byte, spend func(work int) bool) bool {
	p, w, afterStar, starEnd := 0, 0, -1, 0
	for w < len(word) {
		if p < len(pattern) {
			literal := p
			if pattern[p] == '\\' && p+1 < len(pattern) {
				literal++
			}
			switch {
			case pattern[p] == '*':
				p++
				afterStar, starEnd = p, w
				continue
			case pattern[p] == '?':
				_, size := utf8.DecodeRune(word[w:])
				p, w = p+1, w+size
				continue
			case pattern[literal] == word[w]:
				p, w = literal+1, w+1
				continue
			}
		}
		if afterStar < 0 || !spend(p) {
			return false
		}
		_, size := utf8.DecodeRune(word[starEnd:])
		starEnd += size
		p, w = afterStar, starEnd
	}
	return len(bytes.TrimLeft(pattern[p:], "*")) == 0
}
