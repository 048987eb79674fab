package text

import (
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/danish"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/finnish"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/hungarian"
	"github.com/blevesearch/snowballstem/irish"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/norwegian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/tamil"
	"github.com/blevesearch/snowballstem/turkish"
)

// Only words with this many bytes are stemmed. The minimum is Redis' default for MINSTEMLEN.
const (
	MinStemmed = 4
	MaxStemmed = 96
)

// KnownLanguage reports whether a language is supported. Its name may be in any case.
func KnownLanguage(name string) bool { return name != "" && stemmer(Fold(name)) != nil }

// Stem returns the stem of a word, or the word if it has none. Both arguments must be in lower case.
// The empty language is English.
func Stem(language, word string) string {
	stem := stemmer(language)
	if stem == nil || len(word) < MinStemmed || len(word) > MaxStemmed || !utf8.ValidString(word) {
		return word
	}
	env := snowballstem.NewEnv(word)
	stem(env)
	if env.Current() == "" {
		return word
	}
	return env.Current()
}

func stemmer(language string) func(*snowballstem.Env) bool {
	switch language {
	case "arabic":
		return arabic.Stem
	case "danish":
		return danish.Stem
	case "dutch":
		return dutch.Stem
	case "english", "", "chinese", "japanese", "korean": // CJK text often has English words
		return english.Stem
	case "finnish":
		return finnish.Stem
	case "french":
		return french.Stem
	case "german":
		return german.Stem
	case "hindi":
		return stemHindi
	case "hungarian":
		return hungarian.Stem
	case "irish":
		return irish.Stem
	case "italian":
		return italian.Stem
	case "norwegian":
		return norwegian.Stem
	case "portuguese":
		return portuguese.Stem
	case "romanian":
		return romanian.Stem
	case "russian":
		return russian.Stem
	case "spanish":
		return spanish.Stem
	case "swedish":
		return swedish.Stem
	case "tamil":
		return tamil.Stem
	case "turkish":
		return turkish.Stem
	}
	return nil
}
