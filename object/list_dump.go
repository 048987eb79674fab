package object

import (
	"slices"
	"unsafe"

	"clusternode/internal/listpack"
)

// AppendEntries passes up to n elements as Next does, appends their listpack entries to dst, and returns how many there were.
func (it *ListIter) AppendEntries(dst []byte, n int) ([]byte, int) {
	done := 0
	for done < n && it.Next() {
		dst = listpack.AppendEntry(dst, it.Element())
		done++
		if it.v != nil || it.back || it.p.l.head().blobs > 0 || it.p.l.compressed() {
			continue
		}
		if more := min(n-done, it.p.l.len()-it.p.i-1); more > 0 {
			dst = appendLeafEntries(dst, it.p.l, it.p.i+1, more)
			it.p.i, it.n, done = it.p.i+more, it.n-more, done+more
			it.e.S = it.t.cell(&it.p)
		}
	}
	return dst, done
}

// appendLeafEntries appends the entries of n cells of a list's leaf without blobs.
func appendLeafEntries(dst []byte, l leaf, from, n int) []byte {
	const overhead = 4 // of the entry of a cell, at most
	block := l.bytes(0, int(l.head().end))
	ends := unsafe.Slice(listShape.offset(l, l.len(), 0), l.len())[from+1:]
	at, o := listShape.begin(l, from), len(dst)
	dst = slices.Grow(dst, listShape.begin(l, from+n)-at+n*overhead)
	out := dst[:cap(dst)]
	for i := 0; i < n; i++ {
		done, written := putShortEntries(out[o:], block, at, ends[i:min(n, len(ends))])
		if done > 0 {
			if i, o = i+done, o+written; i == n {
				break
			}
			at = int(ends[i-1])
		}
		end := len(block)
		if i < len(ends) {
			end = int(ends[i])
		}
		o += listpack.PutEntry(out[o:], block[at:end])
		at = end
	}
	return out[:o]
}

// putShortEntries writes the entries of the cells from at on while they are short and cannot be numbers.
// It returns the number of cells and of bytes.
func putShortEntries(out, block []byte, at int, ends []uint16) (n, o int) {
	for ; n < len(ends) && at+shortElement <= len(block) && o+shortElement+2 <= len(out); n++ {
		cell, entry := block[at:at+shortElement:at+shortElement], out[o:o+shortElement+2:o+shortElement+2]
		length := int(ends[n]) - at
		if uint(length) > shortElement || !listpack.PlainText(length, cell[0]) {
			break
		}
		copyShort(entry[1:], cell)
		entry[0], entry[1+length] = listpack.ShortFrame(length)
		at, o = at+length, o+length+2
	}
	return n, o
}
