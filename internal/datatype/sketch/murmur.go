package sketch

import "encoding/binary"

// Murmur2 replaces each seed with the 32-bit MurmurHash2 of b. The seeds share the work on the input.
func Murmur2(b []byte, seeds []uint32) {
	const m = 0x5bd1e995
	pending := uint32(len(b)) // not yet mixed into the seeds
	for ; len(b) >= 4; b = b[4:] {
		for i, h := range seeds {
			seeds[i] = (h ^ pending) * m
		}
		k := binary.LittleEndian.Uint32(b) * m
		pending = (k ^ k>>24) * m
	}
	factor := uint32(1)
	for i, c := range b {
		pending ^= uint32(c) << (8 * i & 31)
		factor = m
	}
	for i, h := range seeds {
		h = (h ^ pending) * factor
		h = (h ^ h>>13) * m
		seeds[i] = h ^ h>>15
	}
}

// Cells holds the result of Locate for a usual depth.
type Cells [16]uint32

// Locate returns the index of an item's cell in each row of a matrix. The number of a row is its seed.
func (c *Cells) Locate(item []byte, width, depth int) []uint32 {
	cells := c[:0]
	for row := range uint32(depth) {
		cells = append(cells, row)
	}
	Murmur2(item, cells)
	for row, hash := range cells {
		cells[row] = uint32(row*width) + hash%uint32(width)
	}
	return cells
}
