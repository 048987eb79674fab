// Package blockfile writes and reads a sequence of byte strings, and detects any damage.
//
// A block is its length in 8 bytes, a checksum, its bytes, and another checksum. Each checksum is the
// CRC-32C of all lengths and bytes so far, so a reader can trust a length before it allocates memory.
// All numbers are little-endian.
package blockfile
