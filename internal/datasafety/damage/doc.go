// Package damage tells a damaged file from other reasons why a node cannot start. The reader of a file marks an error
// only if it has evidence, such as a checksum mismatch. Missing permissions, a newer format and an operator's edit stay
// unmarked, because the files are good and another start may load them.
//
// Package rejoin acts on a marked error, and package aside moves the files.
package damage
