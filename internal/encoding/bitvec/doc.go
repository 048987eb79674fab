// Package bitvec has the loops of BITOP and BITCOUNT over byte slices.
//
// On amd64 with AVX2, whole blocks of 64 bytes are processed in assembly. Everything
// else uses the portable functions in bitvec.go. XOR is crypto/subtle.XORBytes.
//
// The caller owns all slices. A destination is either the same memory as a source, or does
// not overlap it. Start reading at bitvec.go.
package bitvec
