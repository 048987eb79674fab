package postings

import (
	"math"
	"math/bits"
)

// End is greater than every document.
const End = math.MaxInt32

// A Cursor reads a list. It moves in both directions.
type Cursor struct {
	list  List
	skips skipTable

	// The decoded block answers the targets from low to below high.
	block               int
	low, high           uint32
	freqs               []byte // followed by the gaps between positions
	freqWidth, gapWidth uint
	n, at               int
	hasStarts           bool
	docs                [BlockSize + 1]uint32 // padded with End
	starts              [BlockSize + 1]uint32 // of each document's positions
}

// Reset starts on a list, which must not be empty. The first move must be a Seek.
func (c *Cursor) Reset(list List) {
	c.list, c.skips = list, list.skips()
	c.block, c.low, c.high = -1, 0, 0
	if c.n == 0 { // the first decode must pad the whole array
		c.n, c.docs[BlockSize] = BlockSize, End
	}
}

// Seek moves to the first document that is at least target, and returns it or End.
func (c *Cursor) Seek(target uint32) uint32 {
	if target < c.low {
		c.decode(c.skips.find(0, target))
	} else if target >= c.high {
		c.decode(c.skips.find(c.block+1, target))
	}
	c.at = int(rank(&c.docs, target))
	return c.docs[c.at]
}

// Advance is Seek for a target after the current document. It is faster if the next one reaches it.
func (c *Cursor) Advance(target uint32) uint32 {
	if next := c.docs[c.at+1]; next >= target && next != End {
		c.at++
		return next
	}
	return c.Seek(target)
}

// Next moves from a document to the next one, and returns it or End.
func (c *Cursor) Next() uint32 {
	return c.Advance(c.docs[c.at] + 1)
}

func (c *Cursor) decode(block int) {
	offset, previous := c.skips.start(block)
	data, rest := c.list.Data[offset:], c.list.Count-block*BlockSize
	widths := uint(le.Uint16(data))
	for i := rest; i < c.n; i++ {
		c.docs[i] = End
	}
	c.block, c.n, c.at, c.hasStarts = block, min(BlockSize, rest), 0, false
	c.freqWidth, c.gapWidth = widths>>5&31, widths>>10
	c.freqs = data[headerSize+packedSize(c.n, widths&31):]
	unpackSums(c.docs[:c.n], data[headerSize:], widths&31, previous)
	c.low, c.high = previous+1, End
	if rest > BlockSize {
		c.high = c.docs[BlockSize-1] + 1
	}
}

// start returns the number of positions before those of the current document. If frequencies have few
// bits, counting those is cheaper than decoding them.
func (c *Cursor) start() uint32 {
	if c.freqWidth > 2 {
		if !c.hasStarts {
			c.decodeStarts()
		}
		return c.starts[c.at]
	}
	twos := uint64(c.freqWidth/2) * 0xaaaa_aaaa_aaaa_aaaa
	sum, end := c.at, uint(c.at)*c.freqWidth
	for bit := uint(0); bit < end; bit += 64 {
		word := load(c.freqs, bit) & (1<<(end-bit) - 1)
		sum += bits.OnesCount64(word) + bits.OnesCount64(word&twos)
	}
	return uint32(sum)
}

func (c *Cursor) decodeStarts() {
	unpackSums(c.starts[1:c.n+1], c.freqs, c.freqWidth, 0)
	c.hasStarts = true
}

// Block returns the documents of a block. The frequency of docs[i] is sums[i+1] - sums[i]. Both are valid
// until the cursor moves.
func (c *Cursor) Block(block int) (docs, sums []uint32) {
	if block != c.block {
		c.decode(block)
	}
	if !c.hasStarts {
		c.decodeStarts()
	}
	return c.docs[:c.n], c.starts[:c.n+1]
}

// Frequency returns how often the current document has the term.
func (c *Cursor) Frequency() uint32 { return c.FrequencyOf(Hit{at: uint32(c.at)}) }

// AppendPositions appends the positions in the current document. The list must have positions.
func (c *Cursor) AppendPositions(dst []uint32) []uint32 {
	start, width := c.start(), c.gapWidth&31
	bit := uint(8*packedSize(c.n, c.freqWidth)) + uint(start)*width
	position := uint32(beforeFirst)
	for range c.Frequency() {
		position += uint32(load(c.freqs, bit))&(1<<width-1) + 1
		dst = append(dst, position)
		bit += width
	}
	return dst
}
