// Package varint reads and writes messages that consist of unsigned varints and length-prefixed strings.
//
// Nodes exchange such messages for fan-out and search, so a Reader bounds every length by its input. It remembers a
// failure, so a decoder can read all fields of a message and check only once, at the end.
package varint
