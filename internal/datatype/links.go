package datatype

// Linker gives access to the keys that a value names, such as the destinations of a time series. A link counts only
// while both values name each other, so deleting or overwriting a key needs no change to the other one.
type Linker interface {
	// Append appends the names that v links to. They alias the value.
	Append(names [][]byte, v Value) [][]byte
	// Remove removes the links to a name.
	Remove(b Body, name []byte)
	// Rename changes the name in a link. It fails only if memory runs out.
	Rename(b Body, from, to []byte) error
}
