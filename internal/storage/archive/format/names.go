package format

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// IDLen is the number of hexadecimal digits in the ID of a lineage, shard, branch, writer or shared state.
const IDLen = 16

// ValidID reports whether id is one of those.
func ValidID(id string) bool {
	return len(id) == IDLen && strings.Trim(id, "0123456789abcdef") == ""
}

// Kind is the type of an object.
type Kind byte

const (
	BaseManifest Kind = iota + 1
	BasePart
	EndManifest
	LayoutManifest
	SharedState
	Segment     // the end of a segment's bytes, and its marks
	SegmentPart // PartSize earlier bytes
)

// Folder has the objects of one branch.
type Folder struct {
	Lineage string `json:"lineage"`
	Shard   string `json:"shard"`
	Branch  string `json:"branch"`
}

// Prefix is how their names begin.
func (f Folder) Prefix() string { return f.Lineage + "/" + f.Shard + "/" + f.Branch + "/" }

// BasePrefix is how the names of base snapshots begin.
func (f Folder) BasePrefix() string { return f.Prefix() + "base/" }

// StreamPrefix is how the names of segments begin.
func (f Folder) StreamPrefix() string { return f.Prefix() + "stream/" }

// StreamFrom sorts just before the segments from an offset on.
func (f Folder) StreamFrom(offset int64) string {
	return fmt.Sprintf("%s%019d", f.StreamPrefix(), offset)
}

func (f Folder) valid() bool { return ValidID(f.Lineage) && ValidID(f.Shard) && ValidID(f.Branch) }

// Name is the parsed name of an object. A listing has a branch's segments last, in order. It has each manifest or
// segment before its parts, which are written first, so a listing during uploads misses no part.
type Name struct {
	Folder
	Kind Kind
	// ID tells apart the writers of a base or a segment. A shared state has the same one on all nodes.
	ID     string
	Offset int64 // of a base, or the one before a segment's first byte
	Number int64 // of a part or a layout; for a segment, that of its layout

	// Only a segment has these.
	To         int64 // the offset of its last byte
	Start, End int64 // the times of its first and last mark
}

func (n Name) String() string {
	switch n.Kind {
	case BaseManifest:
		return fmt.Sprintf("%s%019d-%s.json", n.BasePrefix(), n.Offset, n.ID)
	case BasePart:
		return fmt.Sprintf("%s%019d-%s.part-%08d", n.BasePrefix(), n.Offset, n.ID, n.Number)
	case EndManifest:
		return n.Prefix() + "end.json"
	case LayoutManifest:
		return fmt.Sprintf("%slayout/%08d.json", n.Prefix(), n.Number)
	case SharedState:
		return n.Prefix() + "shared/" + n.ID
	case Segment:
		return fmt.Sprintf("%s-%s-%d-%d-%d-%d", n.StreamFrom(n.Offset), n.ID, n.To, n.Start, n.End, n.Number)
	case SegmentPart:
		return fmt.Sprintf("%s-%s.part-%08d", n.StreamFrom(n.Offset), n.ID, n.Number)
	}
	return ""
}

// Part returns the name of a part of a base or a segment.
func (n Name) Part(number int64) Name {
	part := Name{Folder: n.Folder, Kind: SegmentPart, ID: n.ID, Offset: n.Offset, Number: number}
	if n.Kind == BaseManifest {
		part.Kind = BasePart
	}
	return part
}

// Parts returns the number of a segment's parts.
func (n Name) Parts() int64 { return (n.To - n.Offset - 1) / PartSize }

// maxNumber keeps sums of offsets or times from overflowing.
const maxNumber = 1 << 61

func inRange(numbers ...int64) bool {
	return !slices.ContainsFunc(numbers, func(n int64) bool { return n < 0 || n > maxNumber })
}

// ParseName reports false for anything that Name.String does not produce.
func ParseName(text string) (Name, bool) {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == '/' || r == '-' || r == '.' })
	if len(words) < 5 {
		return Name{}, false
	}
	n := Name{Folder: Folder{words[0], words[1], words[2]}}
	group, words := words[3], words[4:]
	number := func(i int) int64 {
		v, _ := strconv.ParseInt(words[i], 10, 64) // the comparison below finds an error
		return v
	}
	if len(words) >= 3 {
		n.Offset, n.ID = number(0), words[1]
	}
	switch {
	case group == "end":
		n.Kind = EndManifest
	case group == "layout":
		n.Kind, n.Number = LayoutManifest, number(0)
	case group == "shared":
		n.Kind, n.ID = SharedState, words[0]
	case group == "base" && len(words) == 3:
		n.Kind = BaseManifest
	case group == "base" && len(words) == 4:
		n.Kind, n.Number = BasePart, number(3)
	case group == "stream" && len(words) == 4:
		n.Kind, n.Number = SegmentPart, number(3)
	case group == "stream" && len(words) == 6:
		n.Kind, n.Number = Segment, number(5)
		n.To, n.Start, n.End = number(2), number(3), number(4)
	}
	ordered := n.Kind != Segment || n.To > n.Offset && n.End >= n.Start
	idsValid := n.valid() && (n.ID == "" || ValidID(n.ID))
	return n, ordered && idsValid && inRange(n.Offset, n.Number, n.To, n.Start, n.End) && n.String() == text
}
