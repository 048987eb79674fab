package text

import (
	"slices"

	"clusternode/internal/search/schema"
)

// IsStopWord reports whether an index leaves out a word, which must be in lower case.
func IsStopWord(def *schema.Definition, word string) bool {
	if def.OwnStopWords {
		return slices.ContainsFunc(def.StopWords, func(stop string) bool { return Fold(stop) == word })
	}
	return isDefaultStopWord(word)
}

// StopWords returns a test like IsStopWord that is faster for many words.
func StopWords(def *schema.Definition) func(word []byte) bool {
	if !def.OwnStopWords {
		return isDefaultStopWord[[]byte]
	}
	set := make(map[string]bool, len(def.StopWords))
	for _, word := range def.StopWords {
		set[Fold(word)] = true
	}
	return func(word []byte) bool { return set[string(word)] }
}

func isDefaultStopWord[T string | []byte](word T) bool {
	switch string(word) {
	case "a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not",
		"of", "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was",
		"will", "with":
		return true
	}
	return false
}
