// Package chunk encodes runs of samples with ascending timestamps. It knows nothing of keys or arena
// memory. The encodings are those of the RDB format, so saving a chunk only copies it.
//
// # Encodings
//
// A chunk is a string of bits that starts at the lowest bit of its first byte. An uncompressed chunk
// has 64 bits for each timestamp, and 64 for each value.
//
// A compressed chunk uses a variant of Gorilla compression. Its first sample is in the Head. Each
// further sample starts with the change of the interval between timestamps, in two's complement:
//
//	prefix  0  10  110  1110  11110  111110  111111
//	bits    0   5    8    11     15      32      64
//
// The XOR of the value and the previous value follows. Only a window of its bits is stored:
//
//	0                                       the XOR is 0
//	10 | bits                               in the previous window
//	11 | leading zeros 5 | width-1 6 | bits in a new window
//
// The last word of 64 bits is kept in the Head. Most appends of a regular series therefore touch
// nothing else, and the other words of a chunk of 4096 bytes fit in a blob of the same size.
//
// chunk.go appends, decoder.go reads and validates, and edit.go handles late and deleted samples.
package chunk
