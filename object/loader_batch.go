package object

import (
	"bytes"
	"slices"
	"sync"

	"clusternode/internal/encoding/keysort"
)

// A batch is bounded, so that a large collection is never in memory twice.
const (
	batchCells = 1 << 14
	batchBytes = 2 << 20
)

// batch holds the cells that a Loader has collected for a tree that is ordered by hash.
type batch struct {
	data    []byte
	cells   []batchCell
	order   keysort.List // the hashes of the cells
	blobs   int          // cells that are blobs, and that no tree owns yet
	expires bool         // some are hash fields with a TTL
}

// batchCell is where a cell, as a leaf has it, lies in the data of its batch.
type batchCell struct {
	at         uint32
	size, mark uint16
}

var batches = sync.Pool{New: func() any { return new(batch) }}

func newBatch() *batch {
	b := batches.Get().(*batch)
	b.data, b.cells, b.order.Items, b.expires = b.data[:0], b.cells[:0], b.order.Items[:0], false
	return b
}

// release frees the blobs that were made for t but are not in it, and gives the batch up.
func (b *batch) release(t tree) {
	for i := 0; b.blobs > 0; i++ {
		if cell := b.inline(i); cell.mark != 0 {
			r, _ := blobRef(cell.b)
			t.dropBlob(r)
			b.blobs--
		}
	}
	batches.Put(b)
}

// hasRoom reports whether a batch, which may be nil, takes another cell.
func (b *batch) hasRoom() bool {
	return b != nil && len(b.cells) < batchCells && len(b.data) < batchBytes
}

// add returns the place of a new cell for t.
func (b *batch) add(t tree, hash uint32, size int) ([]byte, error) {
	if size <= maxInline {
		return b.addInline(hash, size), nil
	}
	if size > MaxElement {
		return nil, ErrTooBig
	}
	r, blob, err := t.newBlob(size)
	if err == nil {
		putBlobRef(b.addInline(hash, blobRefSize), r, size)
		b.cells[len(b.cells)-1].mark = blobMark
		b.blobs++
	}
	return blob, err
}

func (b *batch) addInline(hash uint32, size int) []byte {
	at := len(b.data)
	if at+size > cap(b.data) {
		b.data = slices.Grow(b.data, max(size, at)) // append would grow it by a quarter at a time
	}
	b.data = b.data[:at+size]
	b.cells = append(b.cells, batchCell{at: uint32(at), size: uint16(size)})
	b.order.Add(uint64(hash))
	return b.data[at:]
}

func (b *batch) inline(i int) inline {
	c := b.cells[i]
	return inline{b.data[c.at:][:c.size], c.mark}
}

// cell returns the bytes of a cell, which may lie in a blob.
func (b *batch) cell(sp *Space, i int) []byte {
	c := b.inline(i)
	if c.mark != 0 {
		return sp.blob(blobRef(c.b))
	}
	return c.b
}

// sortByHash puts the cells into the order of t, and fails if a name occurs twice.
func (b *batch) sortByHash(t tree) (err error) {
	b.order.Sort(func(i, j int) int { // a sort must compare the neighbors of its result
		name := t.sh.name(b.cell(t.sp, i))
		c := bytes.Compare(name, t.sh.name(b.cell(t.sp, j)))
		if c == 0 && i != j && err == nil {
			err = duplicate(name)
		}
		return c
	})
	return err
}

// loadByHash fills t after sortByHash.
func (b *batch) loadByHash(t tree) error {
	order := b.order.Items
	size := func(i int) int { return int(b.cells[order[i].Index].size) }
	return t.load(sortedCells{len(order), size, func(i int) (key, inline) {
		cell := b.inline(order[i].Index)
		if cell.mark != 0 {
			b.cells[order[i].Index].mark = 0
			b.blobs--
		}
		return key{hi: order[i].Key}, cell
	}})
}

// loadExpiries fills a hash's tree of expiries after sortByHash.
func (b *batch) loadExpiries(h *Hash) error {
	byTime := keysort.Get()
	defer keysort.Put(byTime)
	for _, item := range b.order.Items {
		if at := splitCell(b.cell(h.sp, item.Index)).expireAt; at != 0 {
			byTime.Items = append(byTime.Items, keysort.Item{Key: uint64(at), Index: int(item.Key)})
		}
	}
	byTime.Sort(nil) // equal times stay in the order of their hashes
	t, order := h.expiries(), byTime.Items
	return t.load(sortedCells{len(order), func(int) int { return 0 }, func(i int) (key, inline) {
		return key{order[i].Key, uint64(uint32(order[i].Index))}, inline{}
	}})
}

// loadZSet fills both trees of a sorted set after sortByHash.
func (b *batch) loadZSet(z *ZSet) error {
	byScore := keysort.Get()
	defer keysort.Put(byScore)
	for i := range b.cells {
		byScore.Add(scoreBits(cellScore(b.inline(i).b)))
	}
	byScore.Sort(func(i, j int) int { return bytes.Compare(b.inline(i).b[scoreSize:], b.inline(j).b[scoreSize:]) })
	at := func(i int) ([]byte, float64) {
		cell := b.inline(byScore.Items[i].Index).b
		return cell[scoreSize:], cellScore(cell)
	}
	if slices.ContainsFunc(b.order.Items, func(item keysort.Item) bool { return item.Key&longBit != 0 }) {
		return z.load(len(b.cells), at) // the cells of long members depend on the order by score
	}
	if err := b.loadByHash(z.byMember()); err != nil {
		return err
	}
	return z.loadByScore(len(b.cells), at)
}
