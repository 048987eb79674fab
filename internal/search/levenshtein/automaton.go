package levenshtein

import (
	"math/bits"
	"slices"
	"unicode/utf8"
)

// MaxDistance is the highest distance that an Automaton supports.
const MaxDistance = 4

// A state is a set of states of the nondeterministic automaton. It has a row of bits for each number of
// edits. After i characters, bit j of row e is set if they are within e edits of the first
// i + j - distance characters of the word. The empty set matches nothing.
type state uint64

const (
	rowBits  = 12
	rowMask  = 1<<rowBits - 1
	everyRow = 1 | 1<<rowBits | 1<<(2*rowBits) | 1<<(3*rowBits) | 1<<(4*rowBits)
	// padding equals no character.
	padding = -1
)

// step is the state after a prefix of the current candidate.
type step struct {
	state state
	end   int // the bytes of the prefix
}

// An Automaton is for use by one goroutine.
type Automaton struct {
	distance int
	length   int    // of the word, in characters
	padded   []rune // the word, after distance paddings and before enough of them for any window
	rows     state  // the lowest bit of each row that is in use
	invalid  bool   // the word has utf8.RuneError, which many byte sequences decode to
	// ascii has the positions of each character in the first 64 of padded.
	ascii [utf8.RuneSelf]uint64

	text  []byte // the longest prefix of the candidate that can begin a match
	steps []step // for each prefix of text, including the empty one
	// reusable counts the steps before the first invalid byte, which more bytes could make valid.
	reusable int
	rejected rune // the character after text
}

// New returns an Automaton for a word and a distance from 0 to MaxDistance.
func New(word string, distance int) *Automaton {
	runes := []rune(word)
	a := &Automaton{distance: distance, length: len(runes), invalid: slices.Contains(runes, utf8.RuneError), reusable: 1}
	pad := slices.Repeat([]rune{padding}, distance+1)
	a.padded = slices.Concat(pad[1:], runes, pad, pad)
	for i, c := range a.padded {
		if c >= 0 && c < utf8.RuneSelf {
			a.ascii[c] |= 1 << i
		}
	}
	a.rows = everyRow & (1<<(rowBits*(distance+1)) - 1)
	a.steps = append(make([]step, 0, a.length+distance+1), step{state: a.withDeletions(1<<distance, 0)})
	return a
}

// withDeletions completes the state after i characters, and removes what is beyond the word's end.
func (a *Automaton) withDeletions(s state, i int) state {
	valid := a.rows * (1<<((min(a.length-i, a.distance)+a.distance+1)&63) - 1)
	s &= valid
	s |= s << (rowBits + 1)
	s |= s << (2 * (rowBits + 1))
	s |= s << (4 * (rowBits + 1))
	return s & valid
}

// window returns the characters of the word that the bits of a row expect after i characters.
func (a *Automaton) window(i int) []rune { return a.padded[i : i+2*a.distance+1] }

func (a *Automaton) advance(s state, i int, c rune) state {
	var equal state
	if c < utf8.RuneSelf && len(a.padded) <= 64 {
		equal = state(a.ascii[c&0x7f]>>(i&63)) & rowMask
	} else {
		for j, expected := range a.window(i) {
			if expected == c {
				equal |= 1 << (j & 63)
			}
		}
	}
	replacedOrInserted := (s | s>>1) << rowBits
	return a.withDeletions(s&(equal*everyRow)|replacedOrInserted, i+1)
}

// CanBegin reports whether a match can begin with a prefix.
func (a *Automaton) CanBegin(prefix []byte) bool {
	shared := 0
	for shared < len(prefix) && shared < len(a.text) && prefix[shared] == a.text[shared] {
		shared++
	}
	i := a.reusable - 1
	for a.steps[i].end > shared {
		i--
	}
	steps, last := a.steps[:i+1], a.steps[i]
	a.reusable = i + 1
	text := a.text[:last.end]
	for ; last.end < len(prefix); i++ {
		c, size := rune(prefix[last.end]), 1
		if c >= utf8.RuneSelf {
			c, size = utf8.DecodeRune(prefix[last.end:])
		}
		next := step{a.advance(last.state, i, c), last.end + size}
		if next.state == 0 {
			a.rejected = c
			break
		}
		if c != utf8.RuneError && a.reusable == len(steps) {
			a.reusable++
		}
		for i := last.end; i < next.end; i++ { // one to four bytes, for which a call of memmove is slower
			text = append(text, prefix[i])
		}
		steps, last = append(steps, next), next
	}
	a.text, a.steps = text, steps
	return last.end == len(prefix)
}

// Distance returns the distance of a candidate from the word, and whether it is a match.
func (a *Automaton) Distance(candidate []byte) (distance int, ok bool) {
	if len(candidate) < a.length-a.distance || !a.CanBegin(candidate) {
		return 0, false
	}
	i := len(a.steps) - 1
	if a.length-i > a.distance {
		return 0, false
	}
	ends := a.steps[i].state >> (a.length - i + a.distance) & everyRow
	return bits.TrailingZeros64(uint64(ends)) / rowBits, ends != 0
}

// Matches reports whether a candidate is within the distance.
func (a *Automaton) Matches(candidate []byte) bool {
	_, ok := a.Distance(candidate)
	return ok
}

// AppendNext may be called after CanBegin has rejected a prefix. It appends a bound: no match begins with
// a string that sorts from that prefix up to, but not including, the bound. With invalid UTF-8, the bound
// may be less than the prefix. The result is false if no greater string can begin a match.
func (a *Automaton) AppendNext(dst []byte) ([]byte, bool) {
	if a.invalid || a.reusable < len(a.steps) || a.rejected == utf8.RuneError {
		return dst, true
	}
	for i, after := len(a.steps)-1, a.rejected; ; i-- {
		s := a.steps[i]
		if hasEditsLeft := s.state&(1<<(rowBits*a.distance)-1) != 0; hasEditsLeft {
			// Any character can follow, so this is not the last step. UTF-8 has no byte 0xff.
			dst = append(dst, a.text[:a.steps[i+1].end]...)
			dst[len(dst)-1]++
			return dst, true
		}
		if c, ok := a.leastExpected(i, after); ok {
			return utf8.AppendRune(append(dst, a.text[:s.end]...), c), true
		}
		if i == 0 {
			return dst, false
		}
		after, _ = utf8.DecodeRune(a.text[a.steps[i-1].end:])
	}
}

// leastExpected returns the least character above another that continues step i without an edit.
func (a *Automaton) leastExpected(i int, after rune) (least rune, ok bool) {
	least = utf8.MaxRune + 1
	window := a.window(i)
	for row := uint64(a.steps[i].state) >> (rowBits * a.distance) & rowMask; row != 0; row &= row - 1 {
		if c := window[bits.TrailingZeros64(row)]; c > after {
			least = min(least, c)
		}
	}
	return least, least <= utf8.MaxRune
}
