package bloom

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

// The first chunk of a filter is its layout, with the iterator 1. Each other chunk is a part of one bitmap. Its
// iterator is 1 plus the position of its end in the concatenation of all bitmaps.

const chunkSize = 64 * pageSize

var errChunkRange error = errtext.Wording("ERR invalid chunk: it does not lie within a sub-filter")

// find returns the page and the position in it of a position in the concatenated bitmaps, and how many bytes of
// its sub-filter are left. That is 0 beyond the end.
func (f *filter) find(position uint64) (page, at int, left uint64) {
	for first, s := range f.subs() {
		if position < s.bytes {
			return first + int(position/pageSize), int(position % pageSize), s.bytes - position
		}
		position -= s.bytes
	}
	return 0, 0, 0
}

// chunkAt appends the chunk that begins at a position to an empty buffer.
func (f *filter) chunkAt(buf []byte, position uint64) []byte {
	page, at, left := f.find(position)
	for n := int(min(left, chunkSize)); len(buf) < n; page, at = page+1, 0 {
		b := f.page(page)[at:]
		buf = append(buf, b[:min(len(b), n-len(buf))]...)
	}
	return buf
}

// putChunk changes nothing if it fails.
func (f *filter) putChunk(iterator uint64, data []byte) error {
	size := uint64(len(data))
	if size == 0 || iterator <= size {
		return errChunkRange
	}
	first, at, left := f.find(iterator - 1 - size)
	if size > left {
		return errChunkRange
	}
	for page := first; page <= first+(at+len(data)-1)/pageSize; page++ {
		if _, err := f.own(page); err != nil {
			return err
		}
	}
	for page := first; len(data) > 0; page, at = page+1, 0 {
		b, err := f.own(page)
		if err != nil {
			return err
		}
		data = data[copy(b[at:], data):]
	}
	return nil
}

func parseIterator(c *core.Ctx, notNumeric string) (iterator uint64, ok bool) {
	n, ok := resp.ParseInt(c.Args[2])
	if !ok {
		c.W.Error(notNumeric)
	} else if n < 0 {
		c.W.Error("ERR the iterator must be an integer of at least 0")
	}
	return uint64(n), ok && n >= 0
}

func scanDump(c *core.Ctx) {
	iterator, ok := parseIterator(c, "Second argument must be numeric")
	if !ok {
		return
	}
	f, ok := existing(c)
	if !ok {
		return
	}
	data, next := []byte(f.layout), uint64(1)
	if iterator > 0 {
		data = f.chunkAt(c.Scratch(), iterator-1)
		defer c.KeepScratch(data)
		if next = iterator + uint64(len(data)); len(data) == 0 {
			next = 0
		}
	}
	c.W.Array(2)
	c.W.Int(int64(next))
	c.W.Bulk(data)
}

func loadChunk(c *core.Ctx) {
	iterator, ok := parseIterator(c, "ERR Second argument must be numeric")
	if !ok {
		return
	}
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, Type)
	if !ok {
		return
	}
	var err error
	switch data := c.Args[3]; {
	case iterator == 1:
		l := layout(data)
		if err = l.check(); err != nil {
			err = errtext.Wording("ERR received bad data: " + err.Error())
		} else if !exists {
			if _, ok = create(c, l, nil); !ok {
				return
			}
		} else if err = checkMemory(c, l.totals().bytes); err == nil {
			err = reset(b, l)
		}
	case exists:
		f := open(b)
		err = f.putChunk(iterator, data)
	default:
		err = errtext.Wording(errNotFound)
	}
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	c.Changed(k)
	c.W.OK()
}

func rewrite(w datatype.CommandWriter, key []byte, v datatype.Value) {
	emit := func(iterator uint64, data []byte) {
		w.Command("BF.LOADCHUNK", 3)
		w.Arg(key)
		w.Int(int64(iterator))
		w.Arg(data)
	}
	f := view(v)
	emit(1, f.layout)
	var chunk []byte
	for position, end := uint64(0), f.totals().bytes; position < end; {
		chunk = f.chunkAt(chunk[:0], position)
		if position += uint64(len(chunk)); bytes.Count(chunk, []byte{0}) < len(chunk) {
			emit(position+1, chunk)
		}
	}
}
