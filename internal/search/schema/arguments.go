package schema

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/errtext"
)

// arguments reads the words of a command. The first error sticks, and ends the input.
type arguments struct {
	rest []string
	err  error
}

func (a *arguments) fail(format string, args ...any) {
	if a.err == nil {
		a.err = errtext.Phrase("ERR "+format, args...)
	}
	a.rest = nil
}

// has reports whether the word at an offset is one of the keywords.
func (a *arguments) has(offset int, keywords ...string) bool {
	return offset < len(a.rest) && slices.Contains(keywords, strings.ToUpper(a.rest[offset]))
}

// accept consumes the next word if it is the keyword.
func (a *arguments) accept(keyword string) bool {
	if !a.has(0, keyword) {
		return false
	}
	a.rest = a.rest[1:]
	return true
}

// acceptFlag consumes the next word if it is an allowed flag, and sets that.
func (a *arguments) acceptFlag(flags []flag) bool {
	for _, f := range flags {
		if f.allowed && a.accept(f.keyword) {
			*f.on = true
			return true
		}
	}
	return false
}

func (a *arguments) value(option string) string {
	if len(a.rest) == 0 {
		a.fail("%s needs a value", option)
		return ""
	}
	word := a.rest[0]
	a.rest = a.rest[1:]
	return word
}

func (a *arguments) integer(option string, lowest, highest int) int {
	word := a.value(option)
	n, err := strconv.Atoi(word)
	if err != nil || n < lowest || n > highest {
		a.fail("%s must be an integer from %d to %d, not %.100q", option, lowest, highest, word)
		return 0
	}
	return n
}

func (a *arguments) number(option string, highest float64) float64 {
	word := a.value(option)
	n, err := strconv.ParseFloat(word, 64)
	if inRange := n >= 0 && n <= highest; err != nil || !inRange {
		a.fail("%s must be a number from 0 to %.0f, not %.100q", option, highest, word)
	}
	return n
}

// choice returns the position of the next word among the keywords.
func (a *arguments) choice(option string, keywords []string) int {
	word := a.value(option)
	i := slices.Index(keywords, strings.ToUpper(word))
	if i < 0 {
		a.fail("%s must be one of %s, not %.100q", option, strings.Join(keywords, ", "), word)
	}
	return max(i, 0)
}

// list reads a count, and returns a copy of that many words.
func (a *arguments) list(option string, limit int) []string {
	n := a.integer("The count of "+option, 0, limit)
	if n > len(a.rest) {
		a.fail("The count of %s is %d, but it is followed by %s", option, n, errtext.Count(len(a.rest), "argument"))
		return nil
	}
	words := append([]string(nil), a.rest[:n]...)
	a.rest = a.rest[n:]
	return words
}
