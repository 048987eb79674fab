// Package highlight implements HIGHLIGHT and SUMMARIZE of FT.SEARCH.
//
// It splits the stored text into words again, so an index needs no byte offsets. A word is a match if
// any term of the query selects it, wherever it stands. A summary consists of the fragments with the
// most distinct matches, in the order of the text, each with its share of the surrounding words.
package highlight
