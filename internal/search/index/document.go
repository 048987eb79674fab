package index

import (
	"cmp"

	"clusternode/slots"
)

// Document holds the indexed values of a key. The index copies what it keeps.
type Document struct {
	Key  []byte
	Slot slots.Slot
	// Deadline is when the key or one of its indexed hash fields expires, in Unix milliseconds, or 0.
	Deadline int64
	// Digest is set by SetDigests.
	Digest   uint64
	Score    float64
	Language string
	// Values has one element for each field of the schema.
	Values []Value
}

// Value holds what a document has in one field. Only JSON has more than one element in a list.
type Value struct {
	Present bool
	Digest  uint64   // set by SetDigests
	Strings [][]byte // TEXT and TAG, as stored; for GEOSHAPE, see shapes.go
	Numbers []float64
	Points  []Point
	Vectors [][]byte // each of the field's BlobSize
}

// Point is the value of a GEO field.
type Point struct{ Lon, Lat float64 }

// CompareKeys orders results that are otherwise equal, in the same way on every node. A shorter key
// comes first, so that doc:9 precedes doc:10.
func CompareKeys(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return cmp.Compare(a, b)
}
