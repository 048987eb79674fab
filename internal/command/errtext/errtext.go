package errtext

import (
	"errors"
	"fmt"
)

// ErrStopping ends background work when the server shuts down.
var ErrStopping = errors.New("the server is shutting down")

// Wording is an error whose text clients or operators read as Redis words it.
type Wording string

func (w Wording) Error() string { return string(w) }

// Phrase formats such an error.
func Phrase(format string, args ...any) error { return Wording(fmt.Sprintf(format, args...)) }
