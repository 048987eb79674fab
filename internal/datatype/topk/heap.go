package topk

import (
	"bytes"

	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype"
)

// entry is an element of the heap. The heap is stored as k buckets followed by k pairs of offset and length, so that a
// search reads only the buckets.
type entry struct {
	bucket
	offset, length uint32 // of the item in the text
}

const (
	entrySize = 2 * bucketSize
	maxText   = 1 << 30
)

var errTextSize error = errtext.Wording("ERR the items of the top-k sketch would exceed 1 GiB")

// used relies on the fingerprint of the empty item, which is not 0.
func (e entry) used() bool { return e.length > 0 || e.fingerprint != 0 }

func (t *keeper) countAt(i int) uint32 { return le.Uint32(t.At(t.heapStart() + i*bucketSize + 4)) }

func (t *keeper) entry(i int) entry {
	at := t.heapStart() + i*bucketSize
	place := t.At(at + t.k*bucketSize)
	return entry{bucketIn(t.At(at)), le.Uint32(place), le.Uint32(place[4:])}
}

func (t *keeper) setEntry(i int, e entry) {
	at := t.heapStart() + i*bucketSize
	e.put(t.At(at))
	le.PutUint64(t.At(at+t.k*bucketSize), uint64(e.offset)|uint64(e.length)<<32)
}

func (t *keeper) item(e entry) []byte { return t.Bytes(t.textStart()+int(e.offset), int(e.length)) }

// find returns the position of an item in the heap, or -1.
func (t *keeper) find(item []byte, fingerprint uint32) int {
	pattern := le.AppendUint32(make([]byte, 0, 4), fingerprint)
	for at, size := 0, t.k*bucketSize; at < size; {
		span := t.Span(t.heapStart()+at, size-at)
		n := bytes.Index(span, pattern)
		if n < 0 {
			at += len(span)
			continue
		}
		i := (at + n) / bucketSize
		if e := t.entry(i); e.fingerprint == fingerprint && bytes.Equal(t.item(e), item) {
			return i
		}
		at = (i + 1) * bucketSize
	}
	return -1
}

// rank gives an item its count in the heap. A new item replaces the minimum, which is returned as in add.
func (t *keeper) rank(body datatype.Body, item []byte, b bucket, buf []byte) (expelled []byte, err error) {
	if err := t.Own(t.heapStart(), t.k*entrySize); err != nil {
		return nil, err
	}
	found := t.find(item, b.fingerprint)
	i := max(found, 0)
	e := t.entry(i)
	if found < 0 {
		if e.used() {
			expelled = append(buf, t.item(e)...)
		}
		offset, err := t.makeRoom(body, e, len(item))
		if err != nil {
			return nil, err
		}
		t.Put(t.textStart()+offset, item)
		e.offset, e.length = uint32(offset), uint32(len(item))
	}
	e.bucket = b
	t.siftDown(i, e)
	return expelled, nil
}

// siftDown stores an entry at or below position i. As in Redis, it passes an equal count only in the first step.
func (t *keeper) siftDown(i int, e entry) {
	for start := i; 2*i+1 < t.k; {
		child := 2*i + 1
		n := t.countAt(child)
		if child+1 < t.k {
			if right := t.countAt(child + 1); right < n {
				child, n = child+1, right
			}
		}
		if n > e.count || n == e.count && i != start {
			break
		}
		t.setEntry(i, t.entry(child))
		i = child
	}
	t.setEntry(i, e)
}

// makeRoom returns the offset of n owned bytes of the text, for the item that replaces the minimum.
func (t *keeper) makeRoom(body datatype.Body, minimum entry, n int) (offset int, err error) {
	const longItem = 4 << 10 // its memory is freed when it leaves
	start, used := t.textStart(), t.textUsed()
	switch {
	case minimum.length > longItem:
	case n <= int(minimum.length):
		return int(minimum.offset), t.Own(start+int(minimum.offset), n)
	case used+n <= min(t.Cap()-start, maxText):
		t.setTextUsed(used + n)
		return used, t.Own(start+used, n)
	}
	return t.repack(body, n)
}

// repack is makeRoom that removes the gaps in the text and resizes it.
func (t *keeper) repack(body datatype.Body, n int) (offset int, err error) {
	text := make([]byte, 0, 1<<10)
	for i := 1; i < t.k; i++ {
		text = append(text, t.item(t.entry(i))...)
	}
	start, used := t.textStart(), len(text)+n
	if used > maxText {
		return 0, errTextSize
	}
	size := start + used + used/8 + 2*t.k
	if err := t.Grow(body, size); err != nil {
		return 0, err
	}
	if err := t.Own(start, used); err != nil {
		return 0, err
	}
	t.Put(start, text)
	for i := 1; i < t.k; i++ {
		e := t.entry(i)
		e.offset = uint32(offset)
		t.setEntry(i, e)
		offset += int(e.length)
	}
	t.setTextUsed(used)
	t.Shrink(body, size)
	return offset, nil
}
