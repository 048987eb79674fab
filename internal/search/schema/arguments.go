package schema

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/argscan"
)

// arguments reads the words of a command. The first error sticks, and ends the input.
type arguments struct {
	argscan.Scanner[string]
	valkey *valkeyOptions // nil unless the command is that of valkey-search
}

func newArguments(words []string) *arguments {
	return &arguments{Scanner: argscan.Scanner[string]{Rest: words}}
}

func (a *arguments) fail(format string, args ...any) { a.Fail(errtext.Phrase("ERR "+format, args...)) }

// has reports whether the word at an offset is one of the keywords.
func (a *arguments) has(offset int, keywords ...string) bool {
	return offset < len(a.Rest) && slices.Contains(keywords, strings.ToUpper(a.Rest[offset]))
}

// accept consumes the next word if it is the keyword. Stored definitions depend on the case folding of has.
func (a *arguments) accept(keyword string) bool { return a.has(0, keyword) && a.Accept(a.Rest[0]) }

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
	return a.Next(func() { a.fail("%s needs a value", option) })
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

// vectorSize reads an attribute that determines the memory of each vector.
func (a *arguments) vectorSize(option string, lowest, highest int) int {
	if len(a.Rest) > 0 {
		if n, _ := strconv.Atoi(a.Rest[0]); n > highest {
			a.fail("Vector index element size is too large: %s must be an integer from %d to %d, not %.100q", option, lowest, highest, a.Rest[0])
		}
	}
	return a.integer(option, lowest, highest)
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
	if n > len(a.Rest) {
		a.fail("The count of %s is %d, but it is followed by %s", option, n, errtext.Count(len(a.Rest), "argument"))
		return nil
	}
	words := append([]string(nil), a.Rest[:n]...)
	a.Rest = a.Rest[n:]
	return words
}
