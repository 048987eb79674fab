//go:build !purego

package crc64

import "golang.org/x/sys/cpu"

const (
	// minFold is the shortest input of fold, in bytes.
	minFold = 64
	// maxFold bounds one call of fold, because assembly cannot be preempted.
	maxFold = 64 << 10
)

// factors move the two halves of a 16-byte block forward by 64 bytes and by 16 bytes. The
// exponents are one less than the distances in bits, because a reflected product is shifted by one.
var factors = [4]uint64{power(512 + 63), power(512 - 1), power(128 + 63), power(128 - 1)}

// power is x^n modulo the polynomial, reflected.
func power(n int) uint64 {
	v := uint64(1) << 63
	for range n {
		v = v>>1 ^ reflected*(v&1)
	}
	return v
}

func update(crc uint64, p []byte) uint64 {
	for cpu.X86.HasPCLMULQDQ && len(p) >= minFold {
		n := min(len(p)&^15, maxFold)
		var rest [16]byte
		fold(&rest, crc, p[:n], &factors)
		crc, p = updateTables(0, rest[:]), p[n:]
	}
	return updateTables(crc, p)
}

// fold computes 16 bytes whose CRC is Update(crc, p). len(p) is a multiple of 16 and at least minFold.
//
//go:noescape
func fold(rest *[16]byte, crc uint64, p []byte, factors *[4]uint64)
