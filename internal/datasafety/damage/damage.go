package damage

import (
	"bytes"
	"errors"
	"unicode/utf8"
)

// Kind says what a node loses with a damaged file.
type Kind int

// The kinds, from the smallest loss to the largest.
const (
	None     Kind = iota
	Data          // the keys
	Settings      // the shared settings, which say which data file is current
	Votes         // nodes.conf or the Raft file, so the node must not use its ID again
)

type marked struct {
	error
	kind Kind
}

func (m marked) Unwrap() error { return m.error }

// Mark returns an error with the same text that is of this kind. A nil error stays nil.
func (k Kind) Mark(err error) error {
	if err == nil || k == None {
		return err
	}
	return marked{err, k}
}

// MarkIf is Mark if damaged is true, and otherwise returns err.
func (k Kind) MarkIf(damaged bool, err error) error {
	if !damaged {
		return err
	}
	return k.Mark(err)
}

// Of returns the kind of an error.
func Of(err error) Kind {
	m, _ := errors.AsType[marked](err)
	return m.kind
}

// Torn reports whether a text file that does not parse has a block of zeros or was truncated. Such a file may have lost
// its checksum too.
func Torn(text []byte) bool {
	const zeros = 16
	return bytes.Contains(text, make([]byte, zeros)) || utf8.Valid(text) && !bytes.HasSuffix(text, []byte("\n"))
}
