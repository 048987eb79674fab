package jsonpath

import (
	"bytes"
	"fmt"
	"math"
	"unicode/utf8"

	"clusternode/internal/datatype/json/document"
)

// Limits that bound the recursion of the parser and of the evaluation.
const (
	maxSteps   = 1024 // in a path, including its filters
	maxNesting = 64   // of filters, parentheses and negations
)

// Path is a parsed path. It refers to its text.
type Path struct {
	// Legacy is set if the path does not start with $.
	Legacy bool
	steps  []step
}

// step selects children of a value, or with descend also of all its descendants.
type step struct {
	selector
	union   []selector // the selectors after the first
	descend bool
}

type selectorKind uint8

const (
	byName selectorKind = iota
	byIndex
	bySlice
	byWildcard
	byFilter
)

type selector struct {
	kind   selectorKind
	name   []byte
	index  int
	slice  *slice
	filter *expr
}

// slice has omitted for a bound that is not given.
type slice struct{ start, end, stride int }

const omitted = math.MinInt

// IsRoot reports whether the path has no steps.
func (p *Path) IsRoot() bool { return len(p.steps) == 0 }

// IsStatic reports whether each step is one name or index.
func (p *Path) IsStatic() bool {
	for i := range p.steps {
		if s := &p.steps[i]; s.descend || s.union != nil || s.kind > byIndex {
			return false
		}
	}
	return true
}

// IsSimple reports whether each step is one name, index or wildcard.
func (p *Path) IsSimple() bool {
	for i := range p.steps {
		if s := &p.steps[i]; s.descend || s.union != nil || s.kind == bySlice || s.kind == byFilter {
			return false
		}
	}
	return true
}

// SplitName splits a simple path, which must not be the root, before its last step if that is a name.
func (p *Path) SplitName() (parent Path, name []byte, ok bool) {
	last := &p.steps[len(p.steps)-1]
	return Path{p.Legacy, p.steps[:len(p.steps)-1]}, last.name, last.kind == byName
}

// Parse replaces p by the path in text. It charges the work to d.
func (p *Path) Parse(d *document.Doc, text []byte) error {
	d.Spend(len(text))
	ps := parser{doc: d, text: text}
	p.steps = p.steps[:0]
	p.Legacy = len(text) == 0 || text[0] != '$' || len(text) > 1 && text[1] != '.' && text[1] != '['
	switch {
	case !utf8.Valid(text):
		ps.fail("valid UTF-8")
	case len(text) == 1 && text[0] == '.':
		return nil
	case !p.Legacy:
		ps.at++
	case ps.peek() != '.' && ps.peek() != '[':
		p.steps = append(p.steps, step{selector: ps.dotted()})
	}
	if p.steps = ps.steps(p.steps); ps.at < len(text) {
		ps.fail("'.' or '['")
	}
	return ps.err
}

// parser moves to the end of the text at its first error, which ends all loops.
type parser struct {
	doc            *document.Doc
	text           []byte
	at             int
	count, nesting int
	err            error
}

func (p *parser) fail(expected string) {
	if p.err == nil {
		p.err = fmt.Errorf("invalid JSON path at position %d: expected %s", p.at+1, expected)
	}
	p.at = len(p.text)
}

// peek returns 0 at the end.
func (p *parser) peek() byte {
	if p.at < len(p.text) {
		return p.text[p.at]
	}
	return 0
}

func (p *parser) take(c byte) bool {
	if p.peek() != c {
		return false
	}
	p.at++
	return true
}

func (p *parser) space() {
	for p.take(' ') || p.take('\t') || p.take('\n') || p.take('\r') {
		if p.text[p.at-1] != ' ' {
			p.extension()
		}
	}
}

// token consumes white space, and then s if it follows.
func (p *parser) token(s string) bool {
	if p.space(); len(p.text)-p.at < len(s) || string(p.text[p.at:p.at+len(s)]) != s {
		return false
	}
	p.at += len(s)
	return true
}

func (p *parser) expect(s string) {
	if !p.token(s) {
		p.fail("'" + s + "'")
	}
}

// extension notes syntax that Redis or release 0.3.0 refuses, or reads differently.
func (p *parser) extension() { p.doc.Unportable = true }

// gap skips the spaces that Redis allows around steps.
func (p *parser) gap() {
	if p.peek() != ' ' || !p.doc.Dialect.LikeRedis() {
		return
	}
	afterDot := p.text[p.at-1] == '.'
	for p.take(' ') {
	}
	if p.nesting == 0 || afterDot || p.peek() == '.' || p.peek() == '[' {
		p.extension()
	}
}

func (p *parser) steps(steps []step) []step {
	for p.gap(); p.peek() == '.' || p.peek() == '['; p.gap() {
		if p.count++; p.count > maxSteps {
			p.fail(fmt.Sprintf("at most %d steps", maxSteps))
		}
		dot := p.take('.')
		steps = append(steps, step{descend: dot && p.take('.')})
		s := &steps[len(steps)-1]
		if p.gap(); !p.take('[') {
			s.selector = p.dotted()
			continue
		}
		for s.selector = p.bracketed(); p.token(","); {
			s.union = append(s.union, p.bracketed())
			if s.kind > byIndex || s.kind != s.union[len(s.union)-1].kind {
				p.extension()
			}
		}
		p.expect("]")
	}
	return steps
}

// endsName has, for each byte, whether it ends a name after a dot: 1 in a filter, 2 everywhere.
var endsName = func() (ends [256]uint8) {
	for _, c := range []byte(" \t\r\n=!<>&|,~") {
		ends[c] = 1
	}
	for _, c := range []byte(`.[]()*"'`) {
		ends[c] = 2
	}
	return ends
}()

// dotted parses what follows a dot.
func (p *parser) dotted() selector {
	if p.take('*') {
		return selector{kind: byWildcard}
	}
	start, ends := p.at, uint8(2)
	if p.nesting > 0 {
		ends = 1
	}
	for p.at < len(p.text) && endsName[p.text[p.at]] < ends {
		if !isPlain(p.text[p.at]) {
			p.extension()
		}
		p.at++
	}
	if p.at == start {
		p.fail("a name")
	}
	name := p.text[start:p.at]
	if p.doc.Dialect.LikeRedis() {
		name = bytes.Trim(name, " ")
	}
	return selector{name: name}
}

// isPlain reports whether all dialects allow a byte in a name without quotes.
func isPlain(c byte) bool { return (c|0x20)-'a' < 26 || c-'0' <= 9 || c == '_' || c == '-' || c == ':' }

// bracketed parses one selector between brackets.
func (p *parser) bracketed() selector {
	p.space()
	switch {
	case p.peek() == '"' || p.peek() == '\'':
		return selector{name: p.quoted()}
	case p.take('*'):
		return selector{kind: byWildcard}
	case p.take('?'):
		return selector{kind: byFilter, filter: p.or()}
	}
	start := p.integer()
	if !p.token(":") {
		if start == omitted {
			p.fail("an index, a slice, a quoted name, '*' or a filter")
		}
		return selector{kind: byIndex, index: start}
	}
	s := &slice{start: start, end: p.integer(), stride: 1}
	if p.token(":") {
		if stride := p.integer(); stride == 0 {
			p.fail("a step other than 0")
		} else if stride != omitted {
			s.stride = stride
		}
		if s.stride <= 1 {
			p.extension()
		}
	}
	return selector{kind: bySlice, slice: s}
}

// integer returns omitted if there is none. It saturates far beyond the length of any array.
func (p *parser) integer() (n int) {
	p.space()
	negative := p.take('-')
	start := p.at
	for ; p.peek()-'0' <= 9; p.at++ {
		n = min(n*10+int(p.peek()-'0'), math.MaxInt/16)
	}
	if digits := p.at - start; digits > 15 || digits > 0 && p.text[start] == '0' && (digits > 1 || negative) {
		p.extension()
	}
	switch {
	case p.at == start && negative:
		p.fail("a digit")
	case p.at == start:
		return omitted
	case negative:
		return -n
	}
	return n
}

// quoted parses a string in single or double quotes. A backslash that begins no escape stays, so that a regular
// expression can have \d.
func (p *parser) quoted() (s []byte) {
	quote := p.text[p.at]
	p.at++
	if n := bytes.IndexByte(p.text[p.at:], quote); n >= 0 && bytes.IndexByte(p.text[p.at:p.at+n], '\\') < 0 {
		p.at += n + 1
		return p.text[p.at-n-1 : p.at-1]
	}
	for p.at < len(p.text) {
		c := p.text[p.at]
		p.at++
		if c == '\\' && (p.nesting > 0 || p.peek() != quote && p.peek() != c) {
			p.extension()
		}
		switch {
		case c == quote:
			return s
		case c != '\\':
			s = append(s, c)
		case p.take('\''):
			s = append(s, '\'')
		default:
			r, n := document.Unescape(p.text[p.at:])
			if n == 0 {
				r = '\\'
			}
			s = utf8.AppendRune(s, r)
			p.at += n
		}
	}
	p.fail("a closing quote")
	return nil
}
