package postings

import "math"

// End is greater than every document.
const End = math.MaxInt32

// stride is the number of documents that Seek compares at once.
const stride = 8

// A Cursor reads a list. It moves in both directions, but is fastest over short distances forwards.
type Cursor struct {
	list  List
	skips skipTable

	// The decoded block answers the targets from low to below high.
	block               int
	low, high           uint32
	freqs               []byte // followed by the gaps between positions
	freqWidth, gapWidth uint
	n, at               int
	target              uint32 // no document before at reaches it
	hasStarts           bool
	docs                [BlockSize + stride]uint32 // padded with End
	starts              [BlockSize + 1]uint32      // of each document's positions
}

// Reset starts on a list, which must not be empty. The first move must be a Seek.
func (c *Cursor) Reset(list List) {
	c.list, c.skips = list, list.skips()
	c.block, c.low, c.high = -1, 0, 0
}

// Seek moves to the first document that is at least target, and returns it or End.
func (c *Cursor) Seek(target uint32) uint32 {
	switch {
	case target >= c.high:
		c.decode(c.skips.find(c.block+1, target))
	case target < c.low:
		c.decode(c.skips.find(0, target))
	case target < c.target:
		c.at = 0
	}
	c.target = target
	at := c.at
	for c.docs[at+stride-1] < target {
		at += stride
	}
	// Counting the smaller documents avoids a branch that the processor cannot predict.
	d := (*[stride]uint32)(c.docs[at:])
	at += int((d[0]-target)>>31 + (d[1]-target)>>31 + (d[2]-target)>>31 + (d[3]-target)>>31 +
		(d[4]-target)>>31 + (d[5]-target)>>31 + (d[6]-target)>>31)
	c.at = at
	return c.docs[at]
}

// Next moves from a document to the next one, and returns it or End.
func (c *Cursor) Next() uint32 {
	c.target = c.docs[c.at] + 1
	c.at++
	if c.target >= c.high {
		c.decode(c.block + 1)
	}
	return c.docs[c.at]
}

func (c *Cursor) decode(block int) {
	offset, previous := c.skips.start(block)
	data, rest := c.list.Data[offset:], c.list.Count-block*BlockSize
	widths := uint(le.Uint16(data))
	c.block, c.n, c.at, c.hasStarts = block, min(BlockSize, rest), 0, false
	c.freqWidth, c.gapWidth = widths>>5&31, widths>>10
	c.freqs = data[headerSize+packedSize(c.n, widths&31):]
	unpackSums(c.docs[:c.n], data[headerSize:], widths&31, previous)
	*(*[stride]uint32)(c.docs[c.n:]) = [stride]uint32{End, End, End, End, End, End, End, End}
	c.low, c.high = previous+1, End
	if rest > BlockSize {
		c.high = c.docs[BlockSize-1] + 1
	}
}

// Frequency returns how often the current document has the term.
func (c *Cursor) Frequency() uint32 {
	return uint32(load(c.freqs, uint(c.at)*c.freqWidth))&(1<<(c.freqWidth&31)-1) + 1
}

// AppendPositions appends the positions in the current document. The list must have positions.
func (c *Cursor) AppendPositions(dst []uint32) []uint32 {
	if !c.hasStarts {
		unpackSums(c.starts[1:c.n+1], c.freqs, c.freqWidth, 0)
		c.hasStarts = true
	}
	start, width := c.starts[c.at], c.gapWidth&31
	bit := uint(8*packedSize(c.n, c.freqWidth)) + uint(start)*width
	position := uint32(beforeFirst)
	for range c.starts[c.at+1] - start {
		position += uint32(load(c.freqs, bit))&(1<<width-1) + 1
		dst = append(dst, position)
		bit += width
	}
	return dst
}
