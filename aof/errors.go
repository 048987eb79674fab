package aof

import (
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/command/errtext"
)

// Reasons for a manifestError. Apart from the first letter, they are Redis' messages.
var (
	errEmptyManifest = errors.New("found an empty AOF manifest")
	errFormat        = errors.New("invalid AOF manifest file format")
	errLongLine      = errors.New("the AOF manifest file contains too long line")
	errPath          = errors.New("file can't be a path, just a filename")
	errTwoBases      = errors.New("found duplicate base file information")
	errSequence      = errors.New("found a non-monotonic sequence number")
	errKind          = errors.New("unknown AOF file type")

	errNoNewline = fmt.Errorf("%w: missing newline", errFormat)
)

// manifestError is a manifest that cannot be parsed.
type manifestError struct {
	line int // from 1; 0 if no single line is at fault
	text string
	err  error
}

func (e *manifestError) Error() string {
	if e.line == 0 {
		return e.err.Error()
	}
	return fmt.Sprintf("line %d: %v", e.line, e.err)
}

func (e *manifestError) redisLog() []string {
	reason := errFormat
	for _, known := range []error{errEmptyManifest, errLongLine, errPath, errTwoBases, errSequence, errKind} {
		if errors.Is(e.err, known) {
			reason = known
		}
	}
	if e.err == errNoNewline { // Redis cannot tell the two apart
		reason = errLongLine
	}
	lines := []string{"*** FATAL AOF MANIFEST FILE ERROR ***"}
	if e.line > 0 && reason != errLongLine {
		lines = append(lines, fmt.Sprintf("Reading the manifest file, at line %d", e.line), ">>> '"+strings.TrimSpace(e.text)+"'")
	}
	return append(lines, errtext.Cause(reason))
}

// fileError is a file that cannot be used, with Redis' message for that.
type fileError struct {
	error
	redis string
}

func (e *fileError) Unwrap() error      { return e.error }
func (e *fileError) redisLog() []string { return []string{e.redis} }

// sizeError wraps err, which says that a listed file cannot be examined because of cause.
func sizeError(f File, err, cause error) error {
	return &fileError{err, fmt.Sprintf("Unable to obtain the AOF file %s length. stat: %s", f.Name, errtext.Cause(cause))}
}

// RedisLog returns the lines that Redis logs for the same fault as an error of Open or ParseManifest, or nil.
// Alerts on logs match them.
func RedisLog(err error) []string {
	var known interface{ redisLog() []string }
	if errors.As(err, &known) {
		return known.redisLog()
	}
	return nil
}
