package array

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"clusternode/internal/command/errtext"
)

// ARGREP has POSIX extended regular expressions on bytes, with some escapes of Perl. This file translates them
// for package regexp, which works on runes.

const (
	maxRegexp     = 2048 // bytes
	maxRepetition = 255
	// maxRegexpSize bounds the atoms in all expressions of a command, with repetitions written out.
	maxRegexpSize = 1 << 19
	// highRunes plus a byte above 127 is the rune that stands for it. These runes have no case.
	highRunes = 0xe000
)

const (
	errEmptyRegexp   = errtext.Wording("regular expression is empty")
	errBackreference = errtext.Wording("regular expression backreferences are not supported")
	errRegexpSize    = errtext.Wording("regular expression is too complex")
)

func invalidRegexp(why string) error { return errtext.Wording("invalid regular expression: " + why) }

func runeOf(c byte) rune {
	if c >= utf8.RuneSelf {
		return highRunes + rune(c)
	}
	return rune(c)
}

// bytesAsRunes returns a text with one rune for each byte, in buf unless it is ASCII.
func bytesAsRunes(text []byte, buf *[]byte) []byte {
	if !slices.ContainsFunc(text, func(c byte) bool { return c >= utf8.RuneSelf }) {
		return text
	}
	*buf = (*buf)[:0]
	for _, c := range text {
		*buf = utf8.AppendRune(*buf, runeOf(c))
	}
	return *buf
}

// compileRegexp subtracts the size of the expression from budget.
func compileRegexp(pattern []byte, noCase bool, budget *int) (*regexp.Regexp, error) {
	if len(pattern) == 0 {
		return nil, errEmptyRegexp
	}
	t := translator{rest: pattern}
	expr, size := t.alternatives(false)
	if *budget -= size; t.err == nil && *budget < 0 {
		t.err = errRegexpSize
	}
	if t.err == nil && t.backreference {
		t.err = errBackreference
	}
	if t.err != nil {
		return nil, t.err
	}
	flags := "(?s)"
	if noCase {
		flags = "(?si)"
	}
	re, err := regexp.Compile(flags + expr)
	if err != nil { // the syntax is valid, so a limit was exceeded
		return nil, errRegexpSize
	}
	return re, nil
}

type translator struct {
	rest          []byte
	backreference bool
	err           error
}

func (t *translator) fail(why string) string {
	if t.err == nil {
		t.err = invalidRegexp(why)
	}
	t.rest = nil
	return ""
}

func (t *translator) take(prefix string) (ok bool) {
	t.rest, ok = bytes.CutPrefix(t.rest, []byte(prefix))
	return ok
}

func (t *translator) at(set string) bool {
	return len(t.rest) > 0 && strings.IndexByte(set, t.rest[0]) >= 0
}

func (t *translator) next() byte {
	c := t.rest[0]
	t.rest = t.rest[1:]
	return c
}

// alternatives translates up to the end, or in a group up to and including its parenthesis.
func (t *translator) alternatives(inGroup bool) (expr string, size int) {
	var out strings.Builder
	for len(t.rest) > 0 {
		switch {
		case inGroup && t.take(")"):
			return out.String(), size
		case t.take("|"):
			out.WriteByte('|')
		case t.take("(?i)"):
			out.WriteString("(?i)")
		case t.take("(?-i)"):
			out.WriteString("(?-i)")
		default:
			piece, n := t.repetitions(t.atom())
			out.WriteString(piece)
			size = min(size+n, maxRegexpSize+1)
		}
	}
	if inGroup {
		t.fail("Missing ')'")
	}
	return out.String(), size
}

func (t *translator) atom() (expr string, size int) {
	if t.at("*+?{") { // repeats the empty string
		return "", 1
	}
	switch c := t.next(); c {
	case '(':
		return t.group()
	case '[':
		return t.bracket(), 1
	case '\\':
		return t.escape(), 1
	case '.', '^', '$':
		return string(c), 1
	default:
		return literal(c), 1
	}
}

func literal(c byte) string { return fmt.Sprintf(`\x{%x}`, runeOf(c)) }

func (t *translator) group() (expr string, size int) {
	open := "(?:"
	switch {
	case t.take("?i:"):
		open = "(?i:"
	case t.take("?-i:"):
		open = "(?-i:"
	case !t.take("?:") && t.at("?"):
		return t.fail("Invalid regexp"), 0
	}
	expr, size = t.alternatives(true)
	return open + expr + ")", size + 1
}

// repetitions applies the operators that follow an atom.
func (t *translator) repetitions(expr string, size int) (string, int) {
	for t.at("*+?{") {
		op := string(t.next())
		if op == "{" {
			var times int
			op, times = t.bounds()
			size = min(size*max(times, 1), maxRegexpSize+1)
		}
		if !t.take("?") && t.at("*+") { // whether it is greedy does not change what matches
			t.fail("Invalid use of repetition operators")
		}
		expr = "(?:" + expr + ")" + op
	}
	return expr, size
}

func (t *translator) bounds() (op string, times int) {
	lo := t.number()
	hi, comma := lo, t.take(",")
	if comma {
		hi = t.number()
	}
	switch {
	case hi >= 0 && lo > hi:
		return t.fail("Invalid contents of {}"), 0
	case max(lo, hi) > maxRepetition:
		return t.fail("Maximum repetition in {} larger than " + strconv.Itoa(maxRepetition)), 0
	case len(t.rest) == 0:
		return t.fail("Missing '}'"), 0
	case lo < 0 && !comma || !t.take("}"):
		return t.fail("Invalid contents of {}"), 0
	case hi < 0:
		return fmt.Sprintf("{%d,}", max(lo, 0)), lo
	}
	return fmt.Sprintf("{%d,%d}", max(lo, 0), hi), hi
}

// number returns -1 if there are no digits.
func (t *translator) number() int {
	n := -1
	for t.at("0123456789") {
		n = min(max(n, 0)*10+int(t.next()-'0'), maxRepetition+1)
	}
	return n
}

var escapes = map[byte]string{
	'a': `\a`, 'e': `\x1b`, 'f': `\f`, 'n': `\n`, 'r': `\r`, 't': `\t`,
	'd': `\d`, 'D': `\D`, 'w': `\w`, 'W': `\W`, 's': `[[:space:]]`, 'S': `[^[:space:]]`,
	'b': `\b`, 'B': `\B`, '<': `\b`, '>': `\b`,
}

func (t *translator) escape() string {
	if len(t.rest) == 0 {
		return t.fail("Trailing backslash")
	}
	c := t.next()
	switch {
	case escapes[c] != "":
		return escapes[c]
	case c == 'x':
		return t.hex()
	case c == 'Q':
		var out strings.Builder
		for len(t.rest) > 0 && !t.take(`\E`) {
			out.WriteString(literal(t.next()))
		}
		return out.String()
	case c-'0' <= 9:
		t.backreference = true
	}
	return literal(c)
}

func (t *translator) hex() string {
	braces, n := t.take("{"), uint64(0)
	for i := 0; (braces || i < 2) && t.at("0123456789abcdefABCDEF"); i++ {
		digit, _ := strconv.ParseUint(string(t.next()), 16, 8) // it is one
		n = min(n*16+digit, 256)
	}
	switch {
	case braces && !t.take("}"):
		return t.fail("Missing '}'")
	case n > 255:
		return `[^\x00-\x{10ffff}]` // matches nothing
	}
	return literal(byte(n))
}

var classNames = strings.Fields("alnum alpha blank cntrl digit graph lower print punct space upper xdigit")

// bracket translates a bracket expression, in which a backslash is an ordinary character.
func (t *translator) bracket() string {
	out := "["
	if t.take("^") {
		out += "^"
	}
	for first := true; len(t.rest) > 0; first = false {
		switch r := t.rest; {
		case !first && t.take("]"):
			return out + "]"
		case len(r) > 2 && r[1] == '-' && r[2] != ']':
			if r[0] > r[2] {
				return t.fail("Invalid character range")
			}
			out, t.rest = out+literal(r[0])+"-"+literal(r[2]), r[3:]
		case t.take("[.") || t.take("[="):
			return t.fail("Unknown collating element")
		case t.take("[:"):
			name, rest, ok := bytes.Cut(t.rest, []byte(":]"))
			if !ok || !slices.Contains(classNames, string(name)) {
				return t.fail("Unknown character class name")
			}
			out, t.rest = out+"[:"+string(name)+":]", rest
		case !first && r[0] == '-' && len(r) > 1 && r[1] != ']':
			return t.fail("Invalid character range")
		default:
			out += literal(t.next())
		}
	}
	return t.fail("Missing ']'")
}
