package argscan

import (
	"slices"
	"strings"
)

func is[T string | []byte](arg T, keyword string) bool {
	return len(arg) == len(keyword) && strings.EqualFold(string(arg), keyword)
}

// Find returns the position of the first argument that is the keyword in any case, or -1.
func Find(args [][]byte, keyword string) int {
	return slices.IndexFunc(args, func(arg []byte) bool { return is(arg, keyword) })
}

// After returns the arguments after the first occurrence of a keyword.
func After[S ~[][]byte](args S, keyword string) (rest S, found bool) {
	if at := Find(args, keyword); at >= 0 {
		return args[at+1:], true
	}
	return nil, false
}

// Scanner consumes arguments in order. It keeps its first error, and has no arguments left after that.
type Scanner[T string | []byte] struct {
	Rest []T
	Err  error
}

// Fail ends the scan with an error.
func (s *Scanner[T]) Fail(err error) {
	if s.Err == nil {
		s.Err = err
	}
	s.Rest = nil
}

// At reports whether the next argument is the keyword in any case.
func (s *Scanner[T]) At(keyword string) bool { return len(s.Rest) > 0 && is(s.Rest[0], keyword) }

// Accept consumes the next argument if it is the keyword.
func (s *Scanner[T]) Accept(keyword string) bool {
	found := s.At(keyword)
	if found {
		s.Rest = s.Rest[1:]
	}
	return found
}

// Next consumes an argument. If there is none, it calls missing and returns "".
func (s *Scanner[T]) Next(missing func()) string {
	if len(s.Rest) == 0 {
		missing()
		return ""
	}
	arg := s.Rest[0]
	s.Rest = s.Rest[1:]
	return string(arg)
}
