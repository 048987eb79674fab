package digest

import (
	"encoding/binary"

	"clusternode/internal/listpack"
)

// The first bytes of a listpack's integers of 16, 24, 32 and 64 bits.
const firstWideInt, lastWideInt = 0xF1, 0xF4

var wideIntBytes = [...]int{2, 3, 4, 8}

// hashAt hashes an element of a listpack, and returns the position after it. BGSAVE copies a listpack without decoding
// it, so the common elements have fast paths.
func hashAt(lp []byte, pos int) (hash uint64, next int) {
	first := lp[pos]
	if n, ok := listpack.ShortString(first); ok {
		return hashText(lp[pos+1 : pos+1+n]), pos + n + 2
	}
	if first >= firstWideInt && first <= lastWideInt && pos+9 <= len(lp) {
		size := wideIntBytes[first-firstWideInt]
		unused := uint(64-8*size) & 63
		return hashInt(int64(binary.LittleEndian.Uint64(lp[pos+1:])) << unused >> unused), pos + size + 2
	}
	if n, next, ok := listpack.CanonicalInt(lp, pos); ok {
		return hashInt(n), next
	}
	return hashPacked(listpack.Get(lp, pos)), pos + listpack.Size(lp, pos)
}
