package query

import (
	"fmt"
	"strings"
)

// scanner reads the text of a query. After the first error it stays at the end of the text, so
// that every loop of the parser ends.
type scanner struct {
	src string
	pos int
	err error
}

// maxQuoted limits how much of the user's text an error repeats.
const maxQuoted = 40

func clip(s string) string { return s[:min(len(s), maxQuoted)] }

func (s *scanner) stop(err error) {
	if s.err == nil {
		s.err = err
	}
	s.pos = len(s.src)
}

// failAt records an error in Redis' form, followed by its reason.
func (s *scanner) failAt(pos int, kind, reason string) {
	s.stop(fmt.Errorf("%s at offset %d near %s: %s", kind, pos, s.tokenAt(pos), reason))
}

// tokenAt returns the name of the field or parameter at an offset, or else the text up to the next space.
func (s *scanner) tokenAt(pos int) string {
	rest := scanner{src: clip(s.src[pos:])}
	if (rest.take("@") || rest.take("$")) && rest.wordAt(0) {
		return rest.word()
	}
	if words := strings.Fields(rest.src); len(words) > 0 {
		return words[0]
	}
	return "the end"
}

const syntaxError = "Syntax error"

func (s *scanner) fail(reason string) { s.failAt(s.pos, syntaxError, reason) }

func (s *scanner) done() bool { return s.pos >= len(s.src) }

// peek returns the byte n places ahead, or 0 beyond the end.
func (s *scanner) peek(n int) byte {
	if s.pos+n >= len(s.src) {
		return 0
	}
	return s.src[s.pos+n]
}

func (s *scanner) at(token string) bool { return strings.HasPrefix(s.src[s.pos:], token) }

// take consumes token if it comes next.
func (s *scanner) take(token string) bool {
	found := s.at(token)
	if found {
		s.pos += len(token)
	}
	return found
}

// accept is like take, but skips spaces first.
func (s *scanner) accept(token string) bool {
	s.skipSpaces()
	return s.take(token)
}

func (s *scanner) expect(token string) {
	if !s.accept(token) {
		s.fail("expected " + token)
	}
}

// keyword consumes the next word if it equals name in any case.
func (s *scanner) keyword(name string) bool {
	s.skipSpaces()
	start := s.pos
	if strings.EqualFold(s.word(), name) {
		return true
	}
	s.pos = start
	return false
}

func isSpace(c byte) bool { return c <= ' ' || c == 0x7f }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isWordByte(c byte) bool {
	letter := 'a' <= c|0x20 && c|0x20 <= 'z'
	return letter || isDigit(c) || c == '_' || c >= 0x80
}

func (s *scanner) skipSpaces() {
	for !s.done() && isSpace(s.peek(0)) {
		s.pos++
	}
}

// escapeAt reports whether a backslash with a character after it stands n places ahead.
func (s *scanner) escapeAt(n int) bool { return s.peek(n) == '\\' && s.pos+n+1 < len(s.src) }

func (s *scanner) wordAt(n int) bool { return isWordByte(s.peek(n)) || s.escapeAt(n) }

// word reads letters, digits, underscores and escaped characters.
func (s *scanner) word() string {
	start := s.pos
	for s.wordAt(0) {
		s.advance()
	}
	return unescape(s.src[start:s.pos])
}

func isEscapable(c byte) bool { return !isWordByte(c) || c == '_' }

// advance skips one byte, or an escape.
func (s *scanner) advance() {
	if s.escapeAt(0) {
		s.pos++
	}
	s.pos++
}

// quoted reads from the quote at the current position to its partner, and returns what is between
// them with its escapes. It consumes nothing if there is no partner.
func (s *scanner) quoted() (raw string, ok bool) {
	start, quote := s.pos, s.peek(0)
	for s.pos++; !s.done(); s.advance() {
		if s.peek(0) == quote {
			s.pos++
			return s.src[start+1 : s.pos-1], true
		}
	}
	s.pos = start
	return "", false
}

// numberLength returns the length of the decimal number that comes next, or 0 if there is none or
// if it is the start of a longer word.
func (s *scanner) numberLength() int {
	n := 0
	if s.peek(0) == '-' {
		n++
	}
	if !isDigit(s.peek(n)) {
		return 0
	}
	for isDigit(s.peek(n)) {
		n++
	}
	if s.peek(n) == '.' && isDigit(s.peek(n+1)) {
		for n++; isDigit(s.peek(n)); n++ {
		}
	}
	if s.wordAt(n) {
		return 0
	}
	return n
}

// unescape removes each backslash that stands before punctuation or a space.
func unescape(s string) string {
	if !strings.Contains(s, `\`) {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+1 < len(s) && isEscapable(s[i+1]) {
			i++
		}
		out = append(out, s[i])
	}
	return string(out)
}
