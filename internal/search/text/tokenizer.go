package text

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"clusternode/internal/search/schema"
)

// IsSeparator reports whether c ends a word. That is true of ASCII white space, control characters
// and punctuation, except for the underscore and the backslash.
func IsSeparator(c byte) bool {
	return !isPlain(c) && c-'A' >= 26 && c != '\\' && c < utf8.RuneSelf
}

// isPlain reports whether c is a part of a word that needs no conversion.
func isPlain(c byte) bool { return c-'a' < 26 || c-'0' < 10 || c == '_' }

// Fold returns s in lower case.
func Fold(s string) string {
	for i := range len(s) {
		if s[i]-'A' < 26 || s[i] >= utf8.RuneSelf {
			return string(AppendFolded(make([]byte, 0, len(s)), []byte(s)))
		}
	}
	return s
}

// AppendFolded appends s in lower case.
func AppendFolded(dst, s []byte) []byte {
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c-'A' < 26 {
			c += 'a' - 'A'
		} else if c >= utf8.RuneSelf {
			if r, size := utf8.DecodeRune(s[i:]); size > 1 {
				dst = utf8.AppendRune(dst, unicode.ToLower(r))
				i += size - 1
				continue
			}
		}
		dst = append(dst, c)
	}
	return dst
}

// A Tokenizer yields the words of a value, including stop words. A backslash makes the next byte a
// part of the word, unless that is a zero byte. The zero Tokenizer has no words.
type Tokenizer struct {
	// Word is in lower case, without escapes, and not empty. It is valid until the next call of Next.
	Word []byte
	// Start and End are the byte offsets of the word in the value.
	Start, End int

	value, converted []byte
}

// Reset starts on a new value.
func (t *Tokenizer) Reset(value []byte) { *t = Tokenizer{value: value, converted: t.converted} }

// Next advances to the next word, and reports whether there is one.
func (t *Tokenizer) Next() bool {
	value := t.value
	for i := t.End; i < len(value); i++ {
		if IsSeparator(value[i]) {
			continue
		}
		t.Start = i
		for i < len(value) && isPlain(value[i]) {
			i++
		}
		t.Word = value[t.Start:i]
		if i < len(value) && !IsSeparator(value[i]) {
			i = t.convert(i)
		}
		if len(t.Word) > 0 {
			t.End = i
			return true
		}
	}
	return false
}

// convert reads the rest of a word from offset i, and returns the offset of its end.
func (t *Tokenizer) convert(i int) int {
	value, word, from := t.value, t.converted[:0], t.Start
	for ; i < len(value) && !IsSeparator(value[i]); i++ {
		if value[i] == '\\' {
			word = AppendFolded(word, value[from:i])
			from = i + 1
			if from < len(value) && value[from] != 0 {
				i++
			}
		}
	}
	t.converted = AppendFolded(word, value[from:i])
	t.Word = t.converted
	return i
}

// SplitTags returns the tags in a value, in lower case unless the field is case-sensitive. White
// space around a separated tag is removed. Empty tags count only with INDEXEMPTY.
func SplitTags(field *schema.Field, value []byte) []string {
	var tags []string
	EachTag(field, value, func(tag []byte) { tags = append(tags, string(tag)) })
	return tags
}

// EachTag visits the tags that SplitTags returns.
func EachTag(field *schema.Field, value []byte, visit func(tag []byte)) {
	var folded []byte
	for more := true; more; {
		tag := value
		more = false
		if field.Separator != 0 {
			tag, value, more = bytes.Cut(value, []byte{field.Separator})
			tag = bytes.Trim(tag, " \t\n\v\f\r")
		}
		if !field.CaseSensitive {
			folded = AppendFolded(folded[:0], tag)
			tag = folded
		}
		if len(tag) > 0 || field.IndexEmpty {
			visit(tag)
		}
	}
}
