package catalog

import (
	"errors"
	"slices"
	"strings"

	"clusternode/internal/sharedstate"
)

// Changes travel as a message: messagePrefix, and then a list of words with the name and the value of
// each entry. An empty value deletes the entry.
//
// In the replication stream and the AOF, a message is the argument of a PING. Redis and older releases
// ignore that. An FT command would be an error there, and would discard the other writes of its transaction.
// In an RDB file, the message that creates all entries is the value of the AUX field AuxName.

const (
	// AuxName is the name of the AUX field.
	AuxName = "clusternode-search"
	// Carrier is the command that carries a message. A replica does not execute a PING in upper case,
	// which carries the marks of the archive.
	Carrier = "ping"

	messagePrefix = "clusternode-search/1 "
)

var errFormat = errors.New("it is damaged, or from a newer release")

// Message encodes changes. It is empty if there are none.
func Message(changes []sharedstate.Change) string {
	if len(changes) == 0 {
		return ""
	}
	words := make([]string, 0, 2*len(changes))
	for _, c := range changes {
		words = append(words, c.Name, c.Value)
	}
	return messagePrefix + joinWords(words...)
}

// IsMessage reports whether the argument of a PING is a message, of any format.
func IsMessage(text []byte) bool {
	return len(text) > len(AuxName) && string(text[:len(AuxName)]) == AuxName
}

// Encode returns the message from which Decode makes the set again.
func (s *Set) Encode() string { return Message(Diff(nil, s)) }

// Decode returns the set that a message creates.
func Decode(message string) (*Set, error) { return (*Set)(nil).Apply(message) }

// Apply returns the set after the changes of a message.
func (s *Set) Apply(message string) (*Set, error) {
	if message == "" {
		return s, nil
	}
	list, known := strings.CutPrefix(message, messagePrefix)
	words, valid := splitWords(list)
	if !known || !valid || len(words)%2 != 0 {
		return nil, errors.New("the definitions of the search indexes are damaged, or from a newer release")
	}
	var changes []sharedstate.Change
	for pair := range slices.Chunk(words, 2) {
		changes = append(changes, sharedstate.Change{Kind: sharedstate.Search, Name: pair[0], Value: pair[1], Delete: pair[1] == ""})
	}
	return s.With(changes...)
}
