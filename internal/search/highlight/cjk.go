package highlight

import (
	"slices"
	"strings"

	"clusternode/internal/search/text"
)

const (
	// charsPerWord is how many CJK characters count as one word of a fragment.
	charsPerWord = 2
	// bytesPerSplitByte bounds the temporary memory for dividing a word.
	bytesPerSplitByte = 64
)

// cjkSplitter divides a sentence into words, some of which are matches.
type cjkSplitter struct {
	*scan
	splitter text.Splitter
	words    []word

	// The current run of characters.
	run   []byte
	chars []char
}

// char is a CJK character. offset is its position in the normalized run.
type char struct {
	word
	offset int
}

// split returns the words in value[start:end]. They are valid until the next call.
func (c *cjkSplitter) split(value []byte, start, end int) []word {
	c.words = c.words[:0]
	c.splitter.Split(value[start:end], true, func(piece text.Piece) {
		if !piece.Continues {
			c.endRun()
		}
		w := word{start: start + piece.Start, end: start + piece.End}
		if piece.IsChar {
			c.chars = append(c.chars, char{w, len(c.run)})
			c.run = append(c.run, piece.Text...)
			return
		}
		w.match = c.number(piece.Text)
		c.add(w, false)
	})
	c.endRun()
	return c.words
}

// add appends a word, or extends the previous one. Pieces that come from one character are never separated.
func (c *cjkSplitter) add(w word, extends bool) {
	if n := len(c.words); n > 0 && (extends || w.start < c.words[n-1].end) {
		c.words[n-1].end = w.end
		c.words[n-1].match = max(c.words[n-1].match, w.match)
		return
	}
	c.words = append(c.words, w)
}

// endRun turns the characters into words. Matches that touch or overlap become one word.
func (c *cjkSplitter) endRun() {
	if len(c.chars) == 0 {
		return
	}
	run := string(c.run)
	for i := 0; i < len(c.style.Runs) && c.ctx.Err() == nil; i++ {
		c.mark(run, c.style.Runs[i])
	}
	length := 0
	for i, ch := range c.chars {
		sameKind := i > 0 && (ch.match > 0) == (c.chars[i-1].match > 0)
		extends := sameKind && (ch.match > 0 || length < charsPerWord)
		if !extends {
			length = 0
		}
		length++
		c.add(ch.word, extends)
	}
	c.run = c.run[:0]
	c.chars = c.chars[:0]
}

// mark finds all occurrences of wanted in the current run, including overlapping ones.
func (c *cjkSplitter) mark(run, wanted string) {
	marked := 0 // the offset up to which earlier occurrences reach
	for from := 0; c.ctx.Err() == nil; from++ {
		found := strings.Index(run[from:], wanted)
		if found < 0 {
			return
		}
		from += found
		i, _ := slices.BinarySearchFunc(c.chars, max(from, marked), func(ch char, offset int) int { return ch.offset - offset })
		marked = from + len(wanted)
		for number := c.assign(wanted); i < len(c.chars) && c.chars[i].offset < marked; i++ {
			c.chars[i].match = number
		}
	}
}
