package text

import (
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Chinese and Japanese have no spaces between words, and Korean attaches particles to them. A Tokenizer
// therefore yields whole sentences in these languages, which a Splitter divides further.

// A Piece is a part of a word: one CJK character, or a word in another script.
type Piece struct {
	// Text is in lower case and in NFKC, which unifies full-width and half-width forms. It is valid during the visit.
	Text []byte
	// Start and End are byte offsets in the divided word.
	Start, End int
	// IsChar is set for a CJK character, and for a symbol such as an emoji.
	IsChar bool
	// Continues means that the character directly follows another one.
	Continues bool
}

// A Splitter divides words into pieces, and reuses its memory.
type Splitter struct {
	visit      func(Piece)
	normalized []byte
	char       [utf8.UTFMax]byte
	afterChar  bool

	// The unfinished word. Its bytes beyond kept are punctuation, which stays only if a letter follows.
	word       []byte
	kept       int
	start, end int
}

// Split visits the pieces of a word. With escapes set, the word is a part of a value, with its backslashes.
func (s *Splitter) Split(word []byte, escapes bool, visit func(Piece)) {
	s.visit = visit
	s.afterChar = false
	for i := 0; i < len(word); {
		start := i
		if escapes && word[i] == '\\' {
			if i++; i == len(word) {
				break
			}
		}
		end := i + max(1, norm.NFKC.NextBoundary(word[i:], true))
		s.addCluster(word[i:end], start, end)
		i = end
	}
	s.endWord()
	s.visit = nil
}

// addCluster takes a character with its combining marks.
func (s *Splitter) addCluster(cluster []byte, start, end int) {
	first, _ := utf8.DecodeRune(cluster)
	if !isSymbol(first) { // NFKC would attach a symbol such as ™ to its word, as letters
		s.normalized = norm.NFKC.Append(s.normalized[:0], cluster...)
		cluster = s.normalized
	}
	for len(cluster) > 0 {
		r, size := utf8.DecodeRune(cluster)
		switch isInvalid := r == utf8.RuneError && size == 1; {
		case isCJKLetter(r) || isSymbol(r):
			s.endWord()
			s.visit(Piece{Text: utf8.AppendRune(s.char[:0], r), Start: start, End: end, IsChar: true, Continues: s.afterChar})
			s.afterChar = true
		case s.afterChar && unicode.In(r, unicode.Mark, unicode.Cf): // such as a variation selector
		case isInvalid || r == '_' || unicode.In(r, unicode.Letter, unicode.Number, unicode.Mark):
			if len(s.word) == 0 {
				s.start = start
			}
			s.word = AppendFolded(s.word, cluster[:size])
			s.kept = len(s.word)
			s.end = end
			s.afterChar = false
		case len(s.word) == 0 || isWide(first) || unicode.IsSpace(r):
			s.endWord()
			s.afterChar = false
		default: // as in other languages, punctuation such as ’ does not divide a word
			s.word = append(s.word, cluster[:size]...)
		}
		cluster = cluster[size:]
	}
}

func (s *Splitter) endWord() {
	if len(s.word) > 0 {
		s.visit(Piece{Text: s.word[:s.kept], Start: s.start, End: s.end})
		s.word = s.word[:0]
	}
}

// firstCJK is the lowest code point of a CJK script, apart from two tone marks.
const firstCJK = 0x1100

func isCJKLetter(r rune) bool {
	// The prolonged sound mark and the closing mark belong to no script.
	return r >= firstCJK && (r == 'ー' || r == '〆' ||
		unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Bopomofo))
}

func isSymbol(r rune) bool { return r != utf8.RuneError && unicode.Is(unicode.So, r) }

// isWide reports whether r is in a block with CJK punctuation, or with full-width and half-width forms.
func isWide(r rune) bool {
	return 0x3000 <= r && r <= 0x30ff || 0xfe10 <= r && r <= 0xfe1f || 0xfe30 <= r && r <= 0xfe6f || 0xff00 <= r && r <= 0xffef
}

// HasCJK reports whether a text has a CJK character, CJK punctuation, or a full-width or half-width form.
func HasCJK[T string | []byte](text T) bool {
	for _, r := range string(text) {
		if r >= firstCJK && (isWide(r) || isCJKLetter(r)) {
			return true
		}
	}
	return false
}

// IsASCII reports whether a word has only ASCII characters. Such a word must not be divided.
func IsASCII[T string | []byte](word T) bool {
	for i := range len(word) {
		if word[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
