package segment

import (
	"math"
	"unsafe"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
)

// A BlockWriter stores byte strings.
type BlockWriter interface {
	Write(block []byte)
}

// A BlockReader returns what a BlockWriter has stored, and detects damage. After an error it reads nothing.
type BlockReader interface {
	// Read passes the size of the next block to allocate, and fills the result.
	Read(allocate func(size int) ([]byte, error))
	Err() error
}

// Save writes a snapshot of a sealed part as it is in memory, without its deadlines and amendments.
func (p *Part) Save(w BlockWriter) {
	d := &p.dictionary
	w.Write(asBytes([]header{{
		docs: int64(p.Docs), fields: int64(len(p.values)), chunks: int64(len(d.chunks)), entries: int64(d.terms),
		terms: p.Sizes.Terms, records: p.Sizes.Records, positions: p.Sizes.Positions,
	}}))
	w.Write(asBytes(p.deleted))
	p.eachColumn(func(c *intColumn, _ *int64) {
		w.Write(asBytes([]columnHeader{{uint64(c.width), c.base, c.step}}))
		if c.width > 0 {
			w.Write(c.data)
		}
	}, func(data *[]byte, _ *int64) { w.Write(*data) })
	w.Write(asBytes(d.groups))
	w.Write(asBytes(d.heads))
}

type header struct{ docs, fields, chunks, entries, terms, records, positions int64 }

type columnHeader struct{ width, base, step uint64 }

// eachColumn visits the integer columns and the byte strings of a sealed segment, with their counters in Sizes.
func (s *Segment) eachColumn(ints func(*intColumn, *int64), bytes func(*[]byte, *int64)) {
	blobs := func(c *blobColumn, counter *int64) {
		ints(&c.offsets, counter)
		bytes(&c.data, counter)
	}
	for i := range s.ints {
		ints(&s.ints[i], &s.Sizes.DocumentBytes)
	}
	blobs(&s.keys, &s.Sizes.DocumentBytes)
	blobs(&s.fieldDigests, &s.Sizes.DocumentBytes)
	for i := range s.values {
		blobs(&s.values[i], &s.Sizes.ValueBytes)
	}
	for i := range s.dictionary.chunks {
		bytes(&s.dictionary.chunks[i], &s.Sizes.PostingBytes)
	}
}

// Load reads what Save has written for the same definition, or for one with fewer fields. The part has one
// reference. Its documents have no vectors until SetVectors.
func Load(r BlockReader, def *schema.Definition, allocator memory.Allocator) (*Part, error) {
	h := readValue[header](r)
	s := &Segment{storage: newStorage(allocator), Docs: int(h.docs), values: make([]blobColumn, h.fields)}
	s.Sizes = Sizes{Terms: h.terms, Records: h.records, Positions: h.positions}
	s.dictionary = dictionary{terms: int(h.entries), chunks: make([][]byte, h.chunks)}
	var deleted []uint32
	r.Read(func(size int) ([]byte, error) {
		deleted = make([]uint32, size/4)
		return asBytes(deleted), nil
	})
	s.eachColumn(func(c *intColumn, counter *int64) {
		h := readValue[columnHeader](r)
		*c = intColumn{data: noData[:], width: uint(h.width), mask: 1<<(8*h.width) - 1, base: h.base, step: h.step}
		if c.width > 0 {
			c.data = readOffHeap[byte](r, s, counter)
		}
	}, func(data *[]byte, counter *int64) { *data = readOffHeap[byte](r, s, counter) })
	s.dictionary.groups = readOffHeap[group](r, s, &s.Sizes.PostingBytes)
	s.dictionary.heads = readOffHeap[uint64](r, s, &s.Sizes.PostingBytes)
	err := r.Err()
	if err == nil {
		err = s.allocateTable(def)
	}
	if err != nil {
		s.Release()
		return nil, err
	}
	p := &Part{Segment: s}
	p.restore(def, deleted)
	return p, nil
}

// restore computes what is not saved.
func (p *Part) restore(def *schema.Definition, deleted []uint32) {
	for field := range p.values {
		if def.Fields[field].Type == schema.Vector {
			for i := range p.values[field].data {
				p.values[field].data[i] = math.MaxUint8 // no vector has this reference
			}
		}
	}
	for doc := range uint32(p.Docs) {
		p.MaxScore = max(p.MaxScore, p.Score(doc))
		p.LiveLength += int64(p.Length(doc))
		p.liveBulk += p.bulk(doc)
	}
	for _, doc := range deleted {
		p.Delete(doc)
	}
	for doc := range p.LiveDocs() {
		p.table.add(hashBytes(p.Key(doc)), doc)
	}
}

// SetVectors gives a loaded document the references of as many vectors as it had when it was saved. No
// query may read the part meanwhile.
func (p *Part) SetVectors(field int, doc uint32, refs Value) {
	copy(p.Value(field, doc), refs)
	for i := range refs.Refs() {
		p.table.add(hashRef(field, refs.Ref(i)), doc)
	}
}

func readValue[T any](r BlockReader) T {
	value := make([]T, 1)
	r.Read(func(int) ([]byte, error) { return asBytes(value), nil })
	if r.Err() != nil {
		clear(value)
	}
	return value[0]
}

func readOffHeap[T any](r BlockReader, s *Segment, counter *int64) (values []T) {
	r.Read(func(size int) (_ []byte, err error) {
		if size > 0 {
			values, err = allocate[T](s.storage, size/int(unsafe.Sizeof(*new(T))), counter)
		}
		return asBytes(values), err
	})
	return values
}

// asBytes returns the memory of values without pointers.
func asBytes[T any](values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*int(unsafe.Sizeof(*new(T))))
}
