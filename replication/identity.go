package replication

import "strings"

// IDLen is the length of a replication ID.
const IDLen = 40

// NoID stands in place of the second ID of a node that has none.
const NoID = "0000000000000000000000000000000000000000"

// Identity names the history of a node's data.
type Identity struct {
	ID string // replid, 40 hex digits
	// ID2 is the history that the node followed before, replid2: what comes
	// before offset Second is the same in both. NoID and -1 if there is none.
	ID2    string
	Second int64 // second_repl_offset
}

// NewIdentity is a history without a past.
func NewIdentity(id string) Identity { return Identity{ID: id, ID2: NoID, Second: -1} }

// Shift is the identity after the node, a replica so far, became a primary at an
// offset: its data goes its own way from there.
func (i Identity) Shift(id string, offset int64) Identity {
	return Identity{ID: id, ID2: i.ID, Second: offset + 1}
}

// Continued is the identity of a replica whose primary lets it continue at an
// offset, under an ID that may be another than before.
func (i Identity) Continued(id string, offset int64) Identity {
	if id == "" || id == i.ID {
		return i
	}
	return i.Shift(id, offset)
}

// ValidID reports whether a text has the shape of a replication ID.
func ValidID(id string) bool {
	return len(id) == IDLen && strings.Trim(id, "0123456789abcdefABCDEF") == ""
}
