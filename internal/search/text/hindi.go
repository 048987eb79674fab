package text

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/english"
)

// Hindi is stemmed by the method of Ramanathan and Rao: the longest inflectional ending is removed.

// hindiEndings has each ending in the form that follows a vowel, and in the one that follows a consonant.
var hindiEndings = sync.OnceValue(func() map[string]bool {
	const (
		nominal = "आ इ ई उ ऊ ए ओ एं ओं आं उआं उएं उओं आएं आओं इयां इयों आइयां आइयों आँ इयाँ आइयाँ ईं " +
			"अताएं अताओं अनाएं अनाओं"
		verbal = "अता अती अतीं अते आता आती आतीं आते अना अनी अने आना आने ऊंगा ऊंगी आऊंगा आऊंगी " +
			"एंगे एंगी आएंगे आएंगी ओगे ओगी आओगे आओगी एगा एगी आएगा आएगी आया आए आई आईं इए आओ आइए अकर आकर"
	)
	// After a consonant, a vowel is written as a sign. The consonant already includes a short a.
	signs := map[rune]string{'अ': "", 'आ': "ा", 'इ': "ि", 'ई': "ी", 'उ': "ु", 'ऊ': "ू", 'ए': "े", 'ओ': "ो"}
	endings := map[string]bool{}
	for ending := range strings.FieldsSeq(nominal + " " + verbal) {
		vowel, size := utf8.DecodeRuneInString(ending)
		endings[ending] = false
		endings[signs[vowel]+ending[size:]] = vowel == 'अ'
	}
	return endings
})

// stemHindi keeps at least one character. In hindiEndings, true marks the endings that need a consonant before them.
func stemHindi(env *snowballstem.Env) bool {
	word, previous := env.Current(), rune(0)
	if !strings.ContainsFunc(word, func(r rune) bool { return unicode.Is(unicode.Devanagari, r) }) {
		return english.Stem(env) // Hindi text often has English words
	}
	for i, r := range word {
		needsConsonant, isEnding := hindiEndings()[word[i:]]
		if i > 0 && isEnding && (!needsConsonant || isDevanagariConsonant(previous)) {
			env.SetCurrent(word[:i])
			break
		}
		previous = r
	}
	return true
}

// isDevanagariConsonant includes the nukta, which modifies the consonant before it.
func isDevanagariConsonant(r rune) bool {
	return 0x915 <= r && r <= 0x939 || 0x958 <= r && r <= 0x95f || r == 0x93c
}
