package client

import (
	"cmp"
	"math"
	"strconv"
	"strings"
)

// StreamID is the ID of a stream entry.
type StreamID struct{ Time, Sequence uint64 }

// ParseStreamID reads a complete ID.
func ParseStreamID(text string) (id StreamID, ok bool) {
	left, right, _ := strings.Cut(text, "-")
	ms, errTime := strconv.ParseUint(left, 10, 64)
	sequence, errSequence := strconv.ParseUint(right, 10, 64)
	if errTime != nil || errSequence != nil {
		return id, false
	}
	return StreamID{ms, sequence}, true
}

func (id StreamID) String() string {
	return strconv.FormatUint(id.Time, 10) + "-" + strconv.FormatUint(id.Sequence, 10)
}

// Compare orders IDs as a stream does.
func (id StreamID) Compare(other StreamID) int {
	return cmp.Or(cmp.Compare(id.Time, other.Time), cmp.Compare(id.Sequence, other.Sequence))
}

// Next returns the start of the range after id, which servers before Redis 6.2 cannot express otherwise. ok is false
// for the highest ID.
func (id StreamID) Next() (next StreamID, ok bool) {
	if id.Sequence < math.MaxUint64 {
		return StreamID{id.Time, id.Sequence + 1}, true
	}
	return StreamID{id.Time + 1, 0}, id.Time < math.MaxUint64
}
