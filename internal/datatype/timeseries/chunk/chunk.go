package chunk

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

const (
	// SampleSize is the length of an uncompressed sample in bytes.
	SampleSize = 16
	// MaxGrowth is the most bytes that one sample adds to the words of a chunk.
	MaxGrowth = 24

	windowBits = 5 + 6 // describe a new window
	maxLeading = 31
	noWindow   = 32 // as both Leading and Trailing
)

// changeWidths has the bits of a change of interval, by the number of ones in its prefix.
var changeWidths = [8]uint8{0, 5, 8, 11, 15, 32, 64}

const longestPrefix = 6

// Head describes a chunk, and is the state of its encoder. It has no pointers.
type Head struct {
	First, Last           int64  // timestamps
	FirstValue, LastValue uint64 // as bits
	Interval              int64  // between the last two samples
	lastWord              uint64 // has 1 to 64 of the bits, unless there are none
	Count                 uint32 // of samples
	Bits                  uint32 // in use
	Size                  uint32 // the capacity in bytes, a multiple of 8
	Leading, Trailing     uint8  // the bits outside the window
	Uncompressed          bool
}

// Chunk is a Head with all words but the last.
type Chunk struct {
	Head
	Words []byte
}

// New returns an empty chunk with a capacity of size bytes.
func New(size uint32, uncompressed bool) Chunk {
	return Chunk{Head: Head{Size: size, Uncompressed: uncompressed, Leading: noWindow, Trailing: noWindow}}
}

// WordBytes is the length of Chunk.Words.
func (h *Head) WordBytes() int { return int((max(h.Bits, 1) - 1) / 64 * 8) }

// Append adds a sample after the last one, or reports false if the chunk is full. The words must be
// followed by MaxGrowth spare bytes.
func (h *Head) Append(words []byte, t int64, v float64) bool {
	value := math.Float64bits(v)
	if h.Uncompressed {
		if !h.fits(8 * SampleSize) {
			return false
		}
		h.put(words, uint64(t), 64)
		h.put(words, value, 64)
	} else if h.Count > 0 && !h.compress(words, t-h.Last, value^h.LastValue) {
		return false
	}
	if h.Count == 0 {
		h.First, h.FirstValue = t, value
	}
	h.Last, h.LastValue = t, value
	h.Count++
	return true
}

func (h *Head) fits(n uint) bool { return uint(h.Bits)+n <= 8*uint(h.Size) }

func (h *Head) compress(words []byte, interval int64, xor uint64) bool {
	change := interval - h.Interval
	var ones uint
	if change != 0 {
		for need := uint8(bits.Len64(uint64(change^change>>63)) + 1); changeWidths[ones] < need; {
			ones++
		}
	}
	prefixWidth, changeWidth := min(ones+1, longestPrefix), uint(changeWidths[ones])

	leading, trailing := uint(h.Leading), uint(h.Trailing)
	control, controlWidth, width := uint(0), uint(1), uint(0)
	if xor != 0 {
		control, controlWidth = 0b01, 2
		high, low := min(uint(bits.LeadingZeros64(xor)), maxLeading), uint(bits.TrailingZeros64(xor))
		outside := high < leading || low < trailing
		if outside || high+low >= leading+trailing+windowBits {
			leading, trailing = high, low
			control, controlWidth = 0b11|high<<2|(63-high-low)<<7, 2+windowBits
		}
		width = 64 - leading - trailing
	}
	if !h.fits(prefixWidth + changeWidth + controlWidth + width) {
		return false
	}

	if change == 0 {
		h.put(words, uint64(control<<1), 1+controlWidth)
	} else {
		h.put(words, lowBits(ones), prefixWidth)
		h.put(words, uint64(change)&lowBits(changeWidth), changeWidth)
		h.put(words, uint64(control), controlWidth)
	}
	h.put(words, xor>>trailing, width)
	h.Interval, h.Leading, h.Trailing = interval, uint8(leading), uint8(trailing)
	return true
}

func lowBits(n uint) uint64 { return 1<<n - 1 }

// put appends the n bits of x, whose other bits are 0.
func (h *Head) put(words []byte, x uint64, n uint) {
	at := h.WordBytes()
	used := uint(h.Bits) - 8*uint(at)
	h.lastWord |= x << used
	if used+n > 64 {
		binary.LittleEndian.PutUint64(words[at:], h.lastWord)
		h.lastWord = x >> (64 - used)
	}
	h.Bits += uint32(n)
}

// AppendBytes appends the Size bytes that the chunk has in an RDB file.
func (c *Chunk) AppendBytes(dst []byte) []byte {
	dst = c.appendWords(slices.Grow(dst, int(c.Size)))
	return append(dst, make([]byte, int(c.Size)-len(c.Words)-8)...)
}

func (c *Chunk) appendWords(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(append(dst, c.Words...), c.lastWord)
}
