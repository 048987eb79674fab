// Package bitmap is the family of commands that treat a string as an array of bits. commands.go has the table
// rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// commands.go also has SETBIT, GETBIT, BITCOUNT and BITPOS, which count and search with bits.go. bitop.go has
// BITOP. bitfield.go has BITFIELD, and fieldtype.go the arithmetic of its integer types.
package bitmap
