package cuckoo

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

// Type is the cuckoo filter.
var Type = &datatype.Type{
	Name: "MBbloomCF", FlatName: "raw", TreesName: "raw", Trees: sketch.Trees,
	Formats: []datatype.Format{{Module: "MBbloomCF", Version: 4, Read: read, Write: write}},
	Rewrite: rewrite,
	Digest:  digest,
}

func digest(d datatype.Digest, v datatype.Value) {
	f := view(v)
	d.Mix(f.Head)
	f.Mix(d, f.header().size())
}

func write(w datatype.Writer, v datatype.Value) {
	f := view(v)
	h := f.header()
	w.Uint(uint64(h.filters()))
	w.Uint(uint64(h.buckets()))
	w.Uint(h.items())
	w.Uint(h.deletions())
	w.Uint(uint64(h.bucketSize()))
	w.Uint(uint64(h.iterations()))
	w.Uint(uint64(h.expansion()))
	for i, s := 0, h.first(); i < h.filters(); i, s = i+1, h.after(s) {
		w.Uint(uint64(s.buckets))
		if !f.Write(w, s.start, s.size()) {
			return
		}
	}
}

func read(r datatype.Reader, b datatype.Body) error {
	in := datatype.Fields{Reader: r, Name: "cuckoo filter"}
	filters := in.Between(1, maxFilters, "number of sub-filters")
	buckets := in.Between(1, sketch.MaxSize, "number of buckets")
	items, deletions := in.Uint(), in.Uint()
	h := newHeader(buckets, in.Between(1, maxBucketSize, "bucket size"),
		in.Between(1, maxIterations, "number of iterations"), in.Between(0, maxExpansion, "expansion"))
	h.setFilters(filters)
	h.setItems(items)
	h.setDeletions(deletions)
	if !in.Require(h.valid(), "invalid dimensions") {
		return in.Err
	}
	var f filter
	if err := f.Init(b, h, 0); err != nil {
		return err
	}
	for i, s := 0, h.first(); i < filters; i, s = i+1, h.after(s) {
		buckets, slots := in.Uint(), in.Bytes()
		if !in.Require(buckets == uint64(s.buckets) && len(slots) == s.size(), "invalid size of a sub-filter") {
			return in.Err
		}
		if err := f.Grow(b, s.end()); err != nil {
			return err
		}
		f.Put(s.start, slots)
	}
	return nil
}

// The first chunk of a filter is its header, with the iterator 1. Each other chunk is a part of one sub-filter. Its
// iterator is 1 plus the offset of its end.
const (
	chunkSize   = 512 << 10
	errPosition = "Invalid position"
)

// left returns the number of bytes from an offset to the end of its sub-filter, or 0 if it is in none.
func (h header) left(offset int64) int {
	for i, s := 0, h.first(); i < h.filters() && offset >= 0; i, s = i+1, h.after(s) {
		if offset < int64(s.end()) {
			return s.end() - int(offset)
		}
	}
	return 0
}

func scanDump(c *core.Ctx) {
	iterator, ok := resp.ParseInt(c.Args[2])
	if !ok || iterator < 0 {
		c.W.Error(errPosition)
		return
	}
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	f := view(v)
	n := min(f.header().left(iterator-1), chunkSize)
	c.W.Array(2)
	switch {
	case f.header().items() == 0, iterator > 0 && n == 0:
		c.W.Int(0)
		c.W.Null()
	case iterator == 0:
		c.W.Int(1)
		c.W.Bulk(f.Head)
	default:
		c.W.Int(iterator + int64(n))
		c.W.Bulk(f.Bytes(int(iterator-1), n))
	}
}

func loadChunk(c *core.Ctx) {
	iterator, ok := resp.ParseInt(c.Args[2])
	if !ok || iterator < 1 {
		c.W.Error(errPosition)
		return
	}
	data := c.Args[3]
	if iterator == 1 {
		createEmpty(c, data)
		return
	}
	b, ok := sketch.Open(c, Type, errMissing)
	if !ok {
		return
	}
	f, offset := view(sketch.ValueOf(b)), iterator-1-int64(len(data))
	if len(data) == 0 || len(data) > f.header().left(offset) {
		c.W.Error("Couldn't load chunk!")
	} else if err := f.Own(int(offset), len(data)); err != nil {
		sketch.Fail(c, err)
	} else {
		f.Put(int(offset), data)
		sketch.Done(c)
	}
}

func rewrite(w datatype.CommandWriter, key []byte, v datatype.Value) {
	emit := func(iterator int, data []byte) {
		w.Command("CF.LOADCHUNK", 3)
		w.Arg(key)
		w.Int(int64(iterator))
		w.Arg(data)
	}
	f := view(v)
	h := f.header()
	emit(1, h)
	var chunk []byte
	for i, s := 0, h.first(); i < h.filters(); i, s = i+1, h.after(s) {
		for at := s.start; at < s.end(); at += chunkSize {
			if chunk = f.Append(chunk[:0], at, min(chunkSize, s.end()-at)); !sketch.IsZero(chunk) {
				emit(1+at+len(chunk), chunk)
			}
		}
	}
}
