// Package filesum puts a checksum into a text file, and tells damage from an edit when the file is read.
//
// The checksum follows a label that the file's other readers ignore. It has 16 hexadecimal digits: the length of the
// text, and its CRC-32C with those digits set to zero. A failing disk changes bytes but not their number, so a text of
// another length counts as edited. A CRC also gives the position of a single flipped bit.
package filesum
