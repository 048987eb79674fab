package postings

import "math"

// An Encoder appends lists to Out, one after another. All numbers must be below 1<<31.
type Encoder struct {
	Out []byte
	// Length returns the length of a document, for impacts.
	Length func(doc uint32) uint64

	// The current list.
	start, count int
	next         uint32 // the document after the last finished block
	skips        []byte

	// The current block.
	n           int
	docs, freqs [BlockSize]uint32
	gaps        []uint32
}

// Add appends a document, which must be greater than the previous one. Either each document of a list
// has freq ascending positions, or none has any.
func (e *Encoder) Add(doc, freq uint32, positions []uint32) {
	if e.n == BlockSize {
		e.finishBlock(true)
	}
	e.docs[e.n], e.freqs[e.n] = doc, freq-1
	e.n++
	next := uint32(0)
	for _, position := range positions {
		e.gaps = append(e.gaps, position-next)
		next = position + 1
	}
}

// Finish ends the list, and returns its number of documents. An empty list has no bytes.
func (e *Encoder) Finish() (count int) {
	if e.n > 0 {
		e.finishBlock(e.count > 0)
	}
	e.Out = append(e.Out, e.skips...)
	count = e.count
	e.count, e.next, e.skips = 0, 0, e.skips[:0]
	return count
}

func (e *Encoder) finishBlock(withSkip bool) {
	header := len(e.Out)
	if e.count == 0 {
		e.start = header
	}
	if withSkip {
		e.addSkip()
	}
	for i, doc := range e.docs[:e.n] {
		e.docs[i] = doc - e.next
		e.next = doc + 1
	}
	out, docWidth := pack(append(e.Out, 0, 0), e.docs[:e.n])
	out, freqWidth := pack(out, e.freqs[:e.n])
	out, gapWidth := pack(out, e.gaps)
	le.PutUint16(out[header:], uint16(docWidth|freqWidth<<5|gapWidth<<10))
	e.Out = out
	e.count += e.n
	e.n, e.gaps = 0, e.gaps[:0]
}

func (e *Encoder) addSkip() {
	var most Impact
	for i, doc := range e.docs[:e.n] {
		most.Include(e.freqs[i]+1, e.Length(doc))
	}
	for _, v := range [...]uint32{e.docs[e.n-1], uint32(len(e.Out) - e.start), most.Frequency, math.Float32bits(most.Density)} {
		e.skips = le.AppendUint32(e.skips, v)
	}
}
