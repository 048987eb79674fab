package errtext

import (
	"errors"
	"strings"
	"syscall"
)

// Cause is the innermost error, as strerror prints it: with a capital.
func Cause(err error) string {
	text := err.Error()
	var errno syscall.Errno
	if errors.As(err, &errno) {
		text = errno.Error()
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
