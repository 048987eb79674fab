package topk

import (
	"bytes"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
)

// Type is the top-k sketch.
var Type = &datatype.Type{
	Name: "TopK-TYPE", FlatName: "raw", TreesName: "raw", Trees: sketch.Trees,
	Formats: []datatype.Format{{Module: "TopK-TYPE", Read: read, Write: write}},
	Rewrite: datatype.RewriteAsRestore,
	Digest:  digest,
}

// A saved entry is: fingerprint 4 | length 4 | pointer 8 | count 4 | padding 4. Redis ignores the pointer and the
// padding. The padding of the first entry holds the sequence number. Each item follows as a string that ends with a
// zero byte.
const (
	savedEntrySize = 24
	savedLength    = 4
	savedCount     = 16
	savedPadding   = 20
)

// digest leaves out what Redis does not save: the sequence number, and the rest of an item after a zero byte.
func digest(d datatype.Digest, v datatype.Value) {
	t := view(v)
	d.Mix(t.Head[:paramsSize])
	t.Mix(d, t.heapStart()+t.k*bucketSize)
	for i := range t.k {
		item, _, _ := bytes.Cut(t.item(t.entry(i)), []byte{0})
		d.Mix(item)
	}
}

func write(w datatype.Writer, v datatype.Value) {
	t := view(v)
	w.Uint(uint64(t.k))
	w.Uint(uint64(t.width))
	w.Uint(uint64(t.depth))
	w.Double(t.decay())
	if !t.Write(w, 0, t.heapStart()) {
		return
	}
	w.Begin(t.k * savedEntrySize)
	b := make([]byte, savedEntrySize)
	le.PutUint32(b[savedPadding:], t.sequence())
	for i := range t.k {
		e := t.entry(i)
		le.PutUint32(b, e.fingerprint)
		le.PutUint32(b[savedLength:], e.length)
		le.PutUint32(b[savedCount:], e.count)
		if !w.Piece(b) {
			return
		}
		clear(b)
	}
	for i := range t.k {
		if b = append(append(b[:0], t.item(t.entry(i))...), 0); !w.Bytes(b) {
			return
		}
	}
}

func read(r datatype.Reader, b datatype.Body) error {
	in := datatype.Fields{Reader: r, Name: "top-k"}
	d := dimensions{in.Between(1, sketch.MaxSize, "k"), in.Between(1, sketch.MaxSize, "width"), in.Between(1, sketch.MaxSize, "depth")}
	t := keeper{dimensions: d}
	decay := in.Double()
	in.Require(decay > 0 && decay <= 1, "invalid decay")
	buckets := in.Bytes()
	if !in.Require(d.emptySize() <= sketch.MaxSize && len(buckets) == t.heapStart(), "invalid number of buckets") {
		return in.Err
	}
	if err := t.Init(b, d.head(decay), len(buckets)); err != nil {
		return err
	}
	t.Put(0, buckets)
	return t.readHeap(&in, b)
}

func (t *keeper) readHeap(in *datatype.Fields, b datatype.Body) error {
	saved := in.Bytes()
	if !in.Require(len(saved) == t.k*savedEntrySize, "invalid size of the heap") {
		return in.Err
	}
	t.setSequence(le.Uint32(saved[savedPadding:]))
	entries := make([]entry, t.k)
	for i := range entries {
		e := saved[i*savedEntrySize:]
		entries[i].bucket = bucket{le.Uint32(e), le.Uint32(e[savedCount:])}
	}
	var text []byte
	for i := range entries {
		item, terminated := bytes.CutSuffix(in.Bytes(), []byte{0})
		if !in.Require(terminated && len(text)+len(item) <= maxText, "invalid item") {
			return in.Err
		}
		entries[i].offset, entries[i].length = uint32(len(text)), uint32(len(item))
		text = append(text, item...)
	}
	if err := t.Grow(b, t.textStart()+len(text)); err != nil {
		return err
	}
	for i, e := range entries {
		t.setEntry(i, e)
	}
	t.Put(t.textStart(), text)
	t.setTextUsed(len(text))
	return nil
}
