package phonetic

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

const (
	// Only words with this many bytes have a code. The minimum is Redis' default for MIN_PHONETIC_TERM_LEN.
	minWord = 3
	maxWord = 256

	maxCode = 4
)

// AppendCode appends the code of a word in lower case. It is empty if the word is too short, too long or has
// no Latin letters, and otherwise consists of ASCII characters.
func AppendCode(dst, word []byte) []byte {
	if len(word) < minWord || len(word) > maxWord {
		return dst
	}
	w := speller{text: withoutAccents(string(word))}
	w.slavic = strings.ContainsAny(w.text, "wk") || strings.Contains(w.text, "cz")
	w.germanic = w.startsWith("van ", "von ", "sch")
	limit := len(dst) + maxCode
	if w.startsWith("gn", "kn", "pn", "wr", "ps") {
		w.pos = 1
	}
	for w.pos < len(w.text) && len(dst) < limit {
		sound, letters := w.next()
		dst = append(dst, sound...)
		w.pos += letters
	}
	return dst[:min(len(dst), limit)]
}

// withoutAccents reduces French, Portuguese and Spanish letters to those that the rules know.
func withoutAccents(word string) string {
	if !strings.ContainsFunc(word, func(r rune) bool { return r > unicode.MaxASCII }) {
		return word
	}
	word = strings.ReplaceAll(norm.NFD.String(word), "c\u0327", "s")
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, word)
}

// speller reads a word from left to right. The offsets of its methods are relative to the current letter.
type speller struct {
	text             string
	pos              int
	slavic, germanic bool
}

// at reports whether one of the texts begins at an offset.
func (w *speller) at(offset int, texts ...string) bool {
	i := w.pos + offset
	return i >= 0 && i < len(w.text) && slices.ContainsFunc(texts, func(s string) bool { return strings.HasPrefix(w.text[i:], s) })
}

// oneOf reports whether one of the letters is at an offset.
func (w *speller) oneOf(offset int, letters string) bool {
	i := w.pos + offset
	return i >= 0 && i < len(w.text) && strings.IndexByte(letters, w.text[i]) >= 0
}

func (w *speller) vowel(offset int) bool           { return w.oneOf(offset, "aeiouy") }
func (w *speller) startsWith(texts ...string) bool { return w.at(-w.pos, texts...) }
func (w *speller) isLast(offset int) bool          { return w.pos+offset == len(w.text)-1 }

// absorbing returns how many letters make the current sound: two if one of the given ones comes next.
func (w *speller) absorbing(letters string) int {
	if w.oneOf(1, letters) {
		return 2
	}
	return 1
}

// next returns the sound that begins at the current letter, and its number of letters.
func (w *speller) next() (sound string, letters int) {
	switch letter := w.text[w.pos : w.pos+1]; letter {
	case "a", "e", "i", "o", "u", "y":
		if w.pos == 0 {
			return "A", 1
		}
	case "b":
		return "P", w.absorbing("b")
	case "c":
		return w.c()
	case "d":
		return w.d()
	case "f", "v":
		return "F", w.absorbing(letter)
	case "g":
		return w.g()
	case "h":
		if (w.pos == 0 || w.vowel(-1)) && w.vowel(1) {
			return "H", 2
		}
	case "j":
		return w.j()
	case "k", "q":
		return "K", w.absorbing(letter)
	case "l":
		return "L", w.absorbing("l")
	case "m":
		if w.at(-1, "umb") && (w.isLast(1) || w.at(2, "er")) { // thumb, plumber
			return "M", 2
		}
		return "M", w.absorbing("m")
	case "n":
		return "N", w.absorbing("n")
	case "p":
		if w.at(1, "h") {
			return "F", 2
		}
		return "P", w.absorbing("pb")
	case "r":
		if isFrench := w.isLast(0) && !w.slavic && w.at(-2, "ie") && !w.at(-4, "me", "ma"); !isFrench { // Olivier
			return "R", w.absorbing("r")
		}
	case "s":
		return w.s()
	case "t":
		return w.t()
	case "w":
		return w.w()
	case "x":
		return w.x()
	case "z":
		if w.at(1, "h") {
			return "J", 2
		}
		return "S", w.absorbing("z")
	}
	return "", 1
}
