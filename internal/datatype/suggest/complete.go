package suggest

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"
	"unicode/utf8"
)

const (
	// exactScore is the score of a suggestion that equals the prefix, as in Redis.
	exactScore = 1 << 31
	// typoFactor lowers the score of a suggestion that only FUZZY finds.
	typoFactor = 0.125
)

// completion is a suggestion with its score for a prefix.
type completion struct {
	suggestion
	score float32
}

func betterFirst(a, b completion) int {
	if a.score != b.score {
		return cmp.Compare(b.score, a.score)
	}
	return bytes.Compare(a.text, b.text)
}

// complete returns the best completions of a prefix. The limit must be positive.
func (d *dictionary) complete(prefix []byte, fuzzy bool, limit int) (best []completion) {
	prefix = bytes.ToLower(prefix)
	matches := d.withPrefix(prefix)
	if fuzzy {
		matches = d.withSimilarPrefix(prefix)
	}
	full := false // whether best begins with limit sorted completions
	for s, lower := range matches {
		c := completion{s, score(s.weight, lower, prefix)}
		if full && betterFirst(c, best[limit-1]) > 0 {
			continue
		}
		if best = append(best, c); len(best)/2 >= limit {
			slices.SortFunc(best, betterFirst)
			best, full = best[:limit], true
		}
	}
	slices.SortFunc(best, betterFirst)
	return best[:min(limit, len(best))]
}

// score prefers suggestions whose length is near that of the prefix.
func score(weight float32, lower, prefix []byte) float32 {
	switch {
	case !bytes.HasPrefix(lower, prefix):
		weight *= typoFactor
	case len(lower) == len(prefix):
		return exactScore
	}
	extra := math.Abs(float64(utf8.RuneCount(lower) - utf8.RuneCount(prefix)))
	return float32(float64(weight) / math.Sqrt(1+extra))
}

// withPrefix yields the suggestions that begin with a prefix, each with its text in lower case.
func (d *dictionary) withPrefix(prefix []byte) iter.Seq2[suggestion, []byte] {
	return func(yield func(suggestion, []byte) bool) {
		for at, _ := d.seek(prefix); at.Valid(); d.Next(&at) {
			if s, lower := d.read(&at); !bytes.HasPrefix(lower, prefix) || !yield(s, lower) {
				return
			}
		}
	}
}

// withSimilarPrefix is withPrefix for all prefixes within a Levenshtein distance of 1.
func (d *dictionary) withSimilarPrefix(prefix []byte) iter.Seq2[suggestion, []byte] {
	return func(yield func(suggestion, []byte) bool) {
		var next []byte
		for at := d.At(0); at.Valid(); {
			s, lower := d.read(&at)
			matches, failsAt := matchFuzzy(lower, prefix)
			if matches && !yield(s, lower) {
				return
			}
			if matches || failsAt == len(lower) {
				d.Next(&at)
				continue
			}
			next = append(append(next[:0], lower[:failsAt]...), lower[failsAt]+1)
			at, _ = d.seek(next)
		}
	}
}

// matchFuzzy reports whether a text begins with a prefix after at most one edit. If it does not,
// neither does any text that has the same bytes up to and including the position failsAt.
func matchFuzzy(text, prefix []byte) (matches bool, failsAt int) {
	same := commonLength(text, prefix)
	if same == len(prefix) {
		return true, 0
	}
	for !utf8.RuneStart(prefix[same]) {
		same--
	}
	_, inText := utf8.DecodeRune(text[same:])
	_, inPrefix := utf8.DecodeRune(prefix[same:])
	for _, skip := range [...]struct{ text, prefix int }{{inText, inPrefix}, {inText, 0}, {0, inPrefix}} {
		start, rest := same+skip.text, prefix[same+skip.prefix:]
		n := commonLength(text[start:], rest)
		if n == len(rest) {
			return true, 0
		}
		failsAt = max(failsAt, start+n)
	}
	return false, failsAt
}

func commonLength(a, b []byte) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
