package postings

import (
	"math"
	"slices"
)

// BlockSize is the number of documents in a full block.
const BlockSize = 128

const (
	headerSize = 2
	skipSize   = 16
	// beforeFirst precedes document 0, in arithmetic that wraps around.
	beforeFirst = math.MaxUint32
)

// List is an encoded list. The zero value is empty.
type List struct {
	Data  []byte // followed by Padding within its capacity
	Count int    // of documents
}

// Impact bounds what a term adds to the score of any document in a block.
type Impact struct {
	Frequency uint32
	Density   float32 // the frequency divided by the length of the document
}

// Include raises the bounds to cover a document.
func (i *Impact) Include(frequency uint32, length uint64) {
	i.Frequency = max(i.Frequency, frequency)
	if density := float32(frequency) / float32(max(1, int64(length))); density > i.Density {
		i.Density = density
	}
}

// BlockImpact bounds the documents of a block. It fails for a list of one block.
func (l List) BlockImpact(block int) (Impact, bool) {
	if l.Count <= BlockSize {
		return Impact{}, false
	}
	return l.skips().impact(block), true
}

// Blocks returns the number of blocks.
func (l List) Blocks() int { return (l.Count + BlockSize - 1) / BlockSize }

// skipTable is empty for a list of one block.
type skipTable []byte

func (l List) skips() skipTable {
	if l.Count <= BlockSize {
		return nil
	}
	return l.Data[len(l.Data)-l.Blocks()*skipSize:]
}

func (s skipTable) last(block int) uint32 { return le.Uint32(s[block*skipSize:]) }

// start returns the offset of a block, and the document before it.
func (s skipTable) start(block int) (offset, previous uint32) {
	if block == 0 {
		return 0, beforeFirst
	}
	return le.Uint32(s[block*skipSize+4:]), s.last(block - 1)
}

func (s skipTable) impact(block int) Impact {
	entry := s[block*skipSize:]
	return Impact{le.Uint32(entry[8:]), math.Float32frombits(le.Uint32(entry[12:]))}
}

// find returns the first block from low on that reaches doc, or else the last block.
func (s skipTable) find(low int, doc uint32) int {
	high := len(s)/skipSize - 1
	if low >= high || s.last(low) >= doc {
		return low
	}
	for low < high {
		if middle := (low + high) / 2; s.last(middle) < doc {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// AppendDocs appends all documents.
func (l List) AppendDocs(dst []uint32) []uint32 {
	dst = slices.Grow(dst, l.Count)
	skips := l.skips()
	for block := range l.Blocks() {
		offset, previous := skips.start(block)
		data, n := l.Data[offset:], min(BlockSize, l.Count-block*BlockSize)
		unpackSums(dst[len(dst):len(dst)+n], data[headerSize:], uint(data[0]&31), previous)
		dst = dst[:len(dst)+n]
	}
	return dst
}

// Impact bounds the documents from first to last without decoding them. It fails for a list of one block.
func (l List) Impact(first, last uint32) (most Impact, ok bool) {
	skips := l.skips()
	for block := skips.find(0, first); block < len(skips)/skipSize; block++ {
		impact := skips.impact(block)
		most = Impact{max(most.Frequency, impact.Frequency), max(most.Density, impact.Density)}
		if skips.last(block) >= last {
			break
		}
	}
	return most, skips != nil
}
