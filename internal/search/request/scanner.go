package request

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"clusternode/resp"
)

// MaxCount caps numbers of results, so that their sums cannot overflow. No index is that large.
const MaxCount = 1 << 40

// maxKeyword is longer than every keyword.
const maxKeyword = 32

// A scanner consumes arguments. After its first error it has no more of them, and returns zeros.
type scanner struct {
	args   [][]byte
	option string // the last keyword, for errors
	err    error
}

func (s *scanner) more() bool { return len(s.args) > 0 }

func (s *scanner) fail(format string, values ...any) {
	if s.err == nil {
		s.err = fmt.Errorf(format, values...)
	}
	s.args = nil
}

func (s *scanner) bad(reason string) { s.fail("Bad arguments for %s: %s", s.option, reason) }

func (s *scanner) unknown() {
	if s.more() {
		s.fail("Unknown argument `%s`", resp.Quoted(s.args[0]))
	}
}

// accept consumes the next argument if it is the keyword.
func (s *scanner) accept(keyword string) bool {
	if !s.at(keyword) {
		return false
	}
	s.option = keyword
	s.args = s.args[1:]
	return true
}

func (s *scanner) at(keyword string) bool {
	return s.more() && len(s.args[0]) == len(keyword) && strings.EqualFold(string(s.args[0]), keyword)
}

func (s *scanner) expect(keyword string) {
	if !s.accept(keyword) {
		s.fail("Missing required argument %s", keyword)
	}
}

func (s *scanner) atInteger() bool {
	if !s.more() {
		return false
	}
	_, ok := resp.ParseInt(s.args[0])
	return ok
}

func (s *scanner) text() string {
	if !s.more() {
		s.bad("Expected an argument, but none provided")
		return ""
	}
	arg := s.args[0]
	s.args = s.args[1:]
	return string(arg)
}

// name consumes the name of a scorer or a language.
func (s *scanner) name() string {
	name := s.text()
	return name[:min(len(name), maxKeyword)]
}

func (s *scanner) integer(least int) int {
	n, err := strconv.ParseInt(s.text(), 10, 64)
	if err != nil || n < int64(least) {
		s.bad(fmt.Sprintf("must be an integer of at least %d", least))
		return 0
	}
	return int(min(n, MaxCount))
}

func (s *scanner) milliseconds(least int) time.Duration {
	return time.Duration(s.integer(least)) * time.Millisecond
}

func (s *scanner) number() float64 {
	f, err := strconv.ParseFloat(s.text(), 64)
	if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
		s.bad("must be a finite number")
		return 0
	}
	return f
}

func (s *scanner) nonNegative() float64 {
	f := s.number()
	if f < 0 {
		s.bad("must not be negative")
	}
	return f
}

// counted consumes a count, and calls item until that many arguments are consumed.
func (s *scanner) counted(item func()) {
	n := s.integer(0)
	if n > len(s.args) {
		s.bad("Expected an argument, but none provided")
		return
	}
	rest := s.args[n:]
	for s.args = s.args[:n]; s.more(); {
		item()
	}
	if s.err == nil {
		s.args = rest
	}
}

// list consumes a count and that many arguments. The result is not nil.
func (s *scanner) list() []string {
	list := []string{}
	s.counted(func() { list = append(list, s.text()) })
	return list
}
