package format

import "strings"

// Hint is what a segment's ID says about FLUSHALL and FLUSHDB, so that a search can skip the segment.
// To older releases, such an ID is as good as any other.
type Hint byte

const (
	// NoFlush says that the segment has no flush.
	NoFlush Hint = 1 << iota
	// NoFlushInPrevious says that of the same writer's previous segment. A segment with parts gets its ID before its
	// content is known, so it cannot say NoFlush itself.
	NoFlushInPrevious
)

// hintTag begins an ID with a hint. One in 2^34 of the random IDs of older releases looks like one.
const hintTag = "f1a5c0de"

// SegmentID returns a writer's ID with a hint. The last 7 digits stay, and tell the writers of a branch apart.
func SegmentID(id string, h Hint) string {
	return hintTag + string('0'+rune(h)) + id[len(hintTag)+1:]
}

// ParseSegmentID returns the hint of a valid ID, and the part that all segments of its writer share.
func ParseSegmentID(id string) (h Hint, writer string) {
	rest, ok := strings.CutPrefix(id, hintTag)
	if !ok || Hint(rest[0]-'0') > NoFlush|NoFlushInPrevious {
		return 0, id
	}
	return Hint(rest[0] - '0'), rest[1:]
}
