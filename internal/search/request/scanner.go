package request

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

// MaxCount caps numbers of results, so that their sums cannot overflow. No index is that large.
const MaxCount = 1 << 40

// maxKeyword is longer than every keyword.
const maxKeyword = 32

// A scanner consumes arguments. After its first error it has no more of them, and returns zeros.
type scanner struct {
	argscan.Scanner[[]byte]
	option string // the last keyword, for errors
}

func scan(args [][]byte, option string) *scanner {
	return &scanner{argscan.Scanner[[]byte]{Rest: args}, option}
}

func (s *scanner) more() bool { return len(s.Rest) > 0 }

func (s *scanner) fail(format string, values ...any) { s.Fail(fmt.Errorf(format, values...)) }

func (s *scanner) bad(reason string) { s.fail("Bad arguments for %s: %s", s.option, reason) }

func (s *scanner) unknown() {
	if s.more() {
		s.fail("Unknown argument `%s`", resp.Quoted(s.Rest[0]))
	}
}

func (s *scanner) unknownIn(clause string) {
	s.fail("Unknown argument `%s` in %s", resp.Quoted(s.Rest[0]), clause)
}

// prefixing puts a text before the error of read, if there is one. Clients look for Redis' words.
func (s *scanner) prefixing(text string, read func()) {
	if s.Err != nil {
		return
	}
	if read(); s.Err != nil {
		s.Err = fmt.Errorf("%s. %w", text, s.Err)
	}
}

// need fails unless n more arguments follow the last keyword.
func (s *scanner) need(n int) {
	switch {
	case len(s.Rest) >= n:
	case n == 1:
		s.fail("Need an argument for %s", s.option)
	default:
		s.fail("%s requires %d arguments", s.option, n)
	}
}

// refuse fails if the next argument is one of the options, which belong to another command.
func (s *scanner) refuse(command string, options ...string) {
	for _, option := range options {
		if s.At(option) {
			s.fail("%s is not supported on %s", option, command)
		}
	}
}

// accept consumes the next argument if it is the keyword.
func (s *scanner) accept(keyword string) bool {
	if !s.Accept(keyword) {
		return false
	}
	s.option = keyword
	return true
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
	_, ok := resp.ParseInt(s.Rest[0])
	return ok
}

func (s *scanner) text() string {
	return s.Next(func() { s.bad("Expected an argument, but none provided") })
}

// name consumes the name of a scorer or a language.
func (s *scanner) name() string {
	name := s.text()
	return name[:min(len(name), maxKeyword)]
}

func (s *scanner) integer(least int) int {
	n, err := strconv.ParseInt(s.text(), 10, 64)
	if err == nil && n >= int64(least) {
		return int(min(n, MaxCount))
	}
	problem := "Value is outside acceptable bounds"
	if err != nil {
		problem = "Could not convert argument to expected type"
	}
	s.bad(fmt.Sprintf("%s. It must be an integer of at least %d", problem, least))
	return 0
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
	var n int
	s.prefixing("Invalid argument count: expected an unsigned integer", func() { n = s.integer(0) })
	if n > len(s.Rest) {
		s.bad(fmt.Sprintf("Expected an argument, but none provided. Expected arguments %d, but %d were provided", n, len(s.Rest)))
		return
	}
	rest := s.Rest[n:]
	for s.Rest = s.Rest[:n]; s.more(); {
		item()
	}
	if s.Err == nil {
		s.Rest = rest
	}
}

// list consumes a count and that many arguments. The result is not nil.
func (s *scanner) list() []string {
	list := []string{}
	s.counted(func() { list = append(list, s.text()) })
	return list
}
