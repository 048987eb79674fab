package rdb

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"math/rand/v2"

	"clusternode/internal/listpack"
)

// distinct reports whether the first entry of every step of a canonical listpack
// with n entries occurs once: equal elements are equal bytes.
func distinct(b []byte, n, step int) bool {
	var seen []uint32                             // the positions of entries, by their hash; 0: none
	switch size := 2 << bits.Len(uint(n/step)); { // constant sizes are on the stack
	case size <= 2*fewNames:
		seen = make([]uint32, 2*fewNames)
	case size <= 32*fewNames:
		seen = make([]uint32, 64*fewNames)
	default:
		seen = make([]uint32, size)
	}
	mask := uint64(len(seen) - 1)
	for at := listpack.HeaderSize; at < len(b)-1; {
		size, short := listpack.ShortString(b[at])
		if size += 2; !short {
			size = listpack.Size(b, at)
		}
		entry := b[at : at+size]
		var slot uint64
		switch {
		case size > 32 || size < 4:
			slot = maphash.Bytes(entrySeed, entry)
		case size < 8:
			slot = mixWords(uint64(binary.LittleEndian.Uint32(entry)), uint64(binary.LittleEndian.Uint32(entry[size-4:])))
		case size <= 16:
			slot = mixWords(binary.LittleEndian.Uint64(entry), binary.LittleEndian.Uint64(entry[size-8:]))
		default:
			slot = mixWords(binary.LittleEndian.Uint64(entry), binary.LittleEndian.Uint64(entry[8:]))
			slot = mixWords(binary.LittleEndian.Uint64(entry[size-16:])+slot, binary.LittleEndian.Uint64(entry[size-8:]))
		}
		for slot &= mask; seen[slot] != 0; slot = (slot + 1) & mask {
			// An entry begins with its length, and an earlier one has at least as many bytes behind it.
			if string(b[seen[slot]:][:size]) == string(entry) {
				return false
			}
		}
		seen[slot] = uint32(at)
		at += size
		for i := 1; i < step && at < len(b)-1; i++ {
			if size, short := listpack.ShortString(b[at]); short {
				at += size + 2
			} else {
				at += listpack.Size(b, at)
			}
		}
	}
	return true
}

// fewNames are as many as packed values mostly have.
const fewNames = 128

// The seeds are random, so that a payload cannot be made to collide.
var (
	entrySeed = maphash.MakeSeed()
	wordSeeds = [2]uint64{rand.Uint64(), rand.Uint64()}
)

// mixWords hashes 16 bytes, and is inlined.
func mixWords(a, b uint64) uint64 {
	high, low := bits.Mul64(a^wordSeeds[0], b^wordSeeds[1])
	return bits.RotateLeft64((high^low)*0x9e3779b97f4a7c15, 32)
}
