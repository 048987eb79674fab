// Package segment stores a part of the documents of a search index. They are numbered from 0.
//
// New documents go to a Buffer, which only grows and is on the Go heap (buffer.go). A Segment is
// immutable. It is either a snapshot of a Buffer, or sealed: the result of a Merge, in compact blocks
// outside the Go heap (merge.go). Both kinds have these contents:
//
//   - terms, each with a posting list (terms.go, dictionary.go)
//   - columns with the keys and values of the documents (columns.go)
//   - a hash table that finds a document by its key or by one of its vectors (table.go)
//
// A Part is a Segment with what changes later: deletions and deadlines (part.go), and amendments, which
// replace the tags and numbers of a document without its words (amend.go). file.go saves sealed parts.
package segment
