package segment

import (
	"bytes"
	"encoding/binary"

	"clusternode/internal/search/index/postings"
)

const (
	groupSize = 16
	// chunkSize is the size from which a merge moves its output off the Go heap.
	chunkSize = 256 << 10
)

// dictionary holds the sorted terms of a sealed segment, in groups. A group has the posting lists of its
// terms and then their entries. An entry has the number of bytes shared with the previous term, the
// length of the rest, that rest, the number of documents, and the size of the list.
type dictionary struct {
	chunks [][]byte
	groups []group
	heads  []uint64 // of each group's first term, so that a binary search rarely reads a chunk
	terms  int
}

// group has offsets in a chunk.
type group struct{ chunk, lists, entries uint32 }

// head returns the first eight bytes of a term as a number that sorts like them.
func head(term []byte) uint64 {
	if len(term) >= 8 {
		return binary.BigEndian.Uint64(term)
	}
	var n uint64
	for i, c := range term {
		n |= uint64(c) << ((56 - 8*i) & 63)
	}
	return n
}

func uvarint(b []byte) (n int, rest []byte) {
	for i := 0; ; i++ {
		n |= int(b[i]&0x7f) << (7 * i & 63)
		if b[i] < 0x80 {
			return n, b[i+1:]
		}
	}
}

func uvarintPair(b []byte, at int) (first, second, end int) {
	first, rest := uvarint(b[at:])
	second, rest = uvarint(rest)
	return first, second, len(b) - len(rest)
}

func (d *dictionary) firstTerm(g int) []byte {
	size, rest := uvarint(d.chunks[d.groups[g].chunk][d.groups[g].entries+1:])
	return rest[:size]
}

// find returns the last group that does not begin after term, or else 0.
func (d *dictionary) find(term []byte) int { return d.findBetween(0, len(d.heads), term, head(term)) }

// findFrom is find for a term that is probably near group low. It returns no earlier group.
func (d *dictionary) findFrom(low int, term []byte) int {
	wanted, stride := head(term), 1
	for low+stride < len(d.heads) && d.heads[low+stride] < wanted {
		low += stride
		stride *= 2
	}
	high := min(low+stride, len(d.heads))
	if high < len(d.heads) && d.heads[high] == wanted {
		high = len(d.heads)
	}
	return d.findBetween(low, high, term, wanted)
}

func (d *dictionary) findBetween(low, high int, term []byte, wanted uint64) int {
	for high-low > 1 {
		middle := (low + high) / 2
		if h := d.heads[middle]; h < wanted || h == wanted && bytes.Compare(d.firstTerm(middle), term) <= 0 {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// entryReader reads a dictionary in order.
type entryReader struct {
	dictionary          *dictionary
	number              int // of the next entry
	chunk               []byte
	entry               int // the offset of the next entry
	term                []byte
	offset, size, count int  // of the list
	prefetched          byte // keeps the compiler from removing the reads of prefetch
}

// seek moves to the first term that is not less than from, and reports whether there is one.
func (r *entryReader) seek(d *dictionary, from []byte) bool {
	r.dictionary, r.number = d, d.find(from)*groupSize
	for r.next() {
		if bytes.Compare(r.term, from) >= 0 {
			return true
		}
	}
	return false
}

// skipTo moves to the first later term that is not less than target, and reports whether there is one.
// It does not assemble the terms that it passes.
func (r *entryReader) skipTo(target []byte) bool {
	d, current := r.dictionary, (r.number-1)/groupSize
	if g := d.findFrom(current, target); g > current {
		r.number = g * groupSize
		r.prefetch(g)
		if r.next(); bytes.Compare(r.term, target) >= 0 {
			return true
		}
	}
	matched := sharedPrefix(r.term, target) // of the last term that was passed
	if matched == len(target) || matched < len(r.term) && r.term[matched] > target[matched] {
		return r.next()
	}
	chunk, at, offset := r.chunk, r.entry, r.offset+r.size
	end := min((r.number+groupSize-1)/groupSize*groupSize, d.terms)
	for number := r.number; number < end; number++ {
		var shared, length, count, size int
		if shared, length = int(chunk[at]), int(chunk[at+1]); shared|length < 0x80 {
			at += 2
		} else {
			shared, length, at = uvarintPair(chunk, at)
		}
		ending := chunk[at : at+length]
		at += length
		if count, size = int(chunk[at]), int(chunk[at+1]); count|size < 0x80 {
			at += 2
		} else {
			count, size, at = uvarintPair(chunk, at)
		}
		reached := shared < matched
		if shared == matched {
			n := sharedPrefix(ending, target[matched:])
			matched += n
			reached = matched == len(target) || n < length && ending[n] > target[matched]
		}
		if reached {
			r.term = append(append(r.term[:0], target[:shared]...), ending...)
			r.number, r.entry = number+1, at
			r.offset, r.size, r.count = offset, size, count
			return true
		}
		offset += size
	}
	r.number = end
	return r.next()
}

// prefetch reads from the entries of a group and of the next one, so that their cache misses overlap.
func (r *entryReader) prefetch(g int) {
	const cacheLine = 64
	d := r.dictionary
	for _, group := range d.groups[g:min(g+2, len(d.groups))] {
		entries := d.chunks[group.chunk][group.entries:]
		last := len(entries) - 1
		r.prefetched += entries[0] + entries[min(cacheLine, last)] + entries[min(2*cacheLine, last)]
	}
}

func (r *entryReader) next() bool {
	d := r.dictionary
	if r.number >= d.terms {
		return false
	}
	r.offset += r.size
	if r.number%groupSize == 0 {
		g := d.groups[r.number/groupSize]
		r.chunk, r.entry, r.offset = d.chunks[g.chunk], int(g.entries), int(g.lists)
	}
	r.number++
	shared, rest := uvarint(r.chunk[r.entry:])
	length, rest := uvarint(rest)
	r.term = append(r.term[:shared], rest[:length]...)
	r.count, rest = uvarint(rest[length:])
	r.size, rest = uvarint(rest)
	r.entry = len(r.chunk) - len(rest)
	return true
}

func (r *entryReader) list() postings.List {
	return postings.List{Data: r.chunk[r.offset : r.offset+r.size], Count: r.count}
}

// dictionaryWriter builds the dictionary of a segment from ascending terms.
type dictionaryWriter struct {
	segment *Segment
	lists   postings.Encoder // its output is the current chunk
	built   dictionary

	groupStart, listStart int
	entries, previous     []byte
}

// add records a term for the list that has just been finished.
func (w *dictionaryWriter) add(term []byte, count int) error {
	if len(w.entries) == 0 {
		w.built.heads = push(w.built.heads, head(term))
	}
	shared := sharedPrefix(w.previous, term)
	entries := binary.AppendUvarint(w.entries, uint64(shared))
	entries = binary.AppendUvarint(entries, uint64(len(term)-shared))
	entries = append(entries, term[shared:]...)
	entries = binary.AppendUvarint(entries, uint64(count))
	w.entries = binary.AppendUvarint(entries, uint64(len(w.lists.Out)-w.listStart))
	w.previous = append(w.previous[:0], term...)
	w.listStart = len(w.lists.Out)
	if w.built.terms++; w.built.terms%groupSize != 0 {
		return nil
	}
	return w.finishGroup(chunkSize)
}

// finishGroup also ends the chunk, if that has at least minChunk bytes.
func (w *dictionaryWriter) finishGroup(minChunk int) error {
	if len(w.entries) > 0 {
		w.built.groups = push(w.built.groups, group{uint32(len(w.built.chunks)), uint32(w.groupStart), uint32(w.listStart)})
		w.lists.Out = append(w.lists.Out, w.entries...)
		w.entries, w.previous = w.entries[:0], w.previous[:0]
	}
	if len(w.lists.Out) >= minChunk {
		chunk, err := moveOffHeap(w.segment, w.lists.Out)
		if err != nil {
			return err
		}
		w.built.chunks = append(w.built.chunks, chunk)
		w.lists.Out = w.lists.Out[:0]
	}
	w.groupStart, w.listStart = len(w.lists.Out), len(w.lists.Out)
	return nil
}

func (w *dictionaryWriter) finish() (err error) {
	if err = w.finishGroup(1); err != nil {
		return err
	}
	if w.built.groups, err = moveOffHeap(w.segment, w.built.groups); err != nil {
		return err
	}
	w.built.heads, err = moveOffHeap(w.segment, w.built.heads)
	w.segment.dictionary = w.built
	return err
}

func moveOffHeap[T any](s *Segment, values []T) ([]T, error) {
	moved, err := allocate[T](s.storage, len(values), &s.Sizes.PostingBytes)
	copy(moved, values)
	return moved, err
}
