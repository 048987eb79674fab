package cms

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
)

// Type is the count-min sketch.
var Type = &datatype.Type{
	Name: "CMSk-TYPE", FlatName: "raw", TreesName: "raw", Trees: sketch.Trees,
	Formats: []datatype.Format{{Module: "CMSk-TYPE", Read: read, Write: write}},
	Rewrite: datatype.RewriteAsRestore,
	Digest:  digest,
}

// matrix has the head: width 4 | depth 4 | sum of all increments 8. Its data is the rows.
type matrix struct{ sketch.Store }

const (
	headSize    = 16
	counterSize = 4
)

var le = binary.LittleEndian

func newHead(width, depth int, total uint64) []byte {
	return le.AppendUint64(le.AppendUint32(le.AppendUint32(nil, uint32(width)), uint32(depth)), total)
}

func view(v datatype.Value) (m matrix) {
	m.View(v, headSize)
	return m
}

func (m *matrix) width() int        { return int(le.Uint32(m.Head)) }
func (m *matrix) depth() int        { return int(le.Uint32(m.Head[4:])) }
func (m *matrix) total() uint64     { return le.Uint64(m.Head[8:]) }
func (m *matrix) setTotal(n uint64) { le.PutUint64(m.Head[8:], n) }
func (m *matrix) size() int         { return m.width() * m.depth() * counterSize }

func (m *matrix) estimate(item []byte) uint32 {
	least := uint32(math.MaxUint32)
	for _, cell := range new(sketch.Cells).Locate(item, m.width(), m.depth()) {
		least = min(least, le.Uint32(m.At(int(cell)*counterSize)))
	}
	return least
}

// own makes the counters of an item writable.
func (m *matrix) own(item []byte) error {
	for _, cell := range new(sketch.Cells).Locate(item, m.width(), m.depth()) {
		if err := m.Own(int(cell)*counterSize, counterSize); err != nil {
			return err
		}
	}
	return nil
}

// add returns the new estimate.
func (m *matrix) add(item []byte, increment uint64) uint32 {
	least := uint32(math.MaxUint32)
	for _, cell := range new(sketch.Cells).Locate(item, m.width(), m.depth()) {
		counter := m.At(int(cell) * counterSize)
		n := uint32(min(uint64(le.Uint32(counter))+increment, math.MaxUint32))
		le.PutUint32(counter, n)
		least = min(least, n)
	}
	m.setTotal(m.total() + increment)
	return least
}

func digest(d datatype.Digest, v datatype.Value) {
	m := view(v)
	d.Mix(m.Head)
	m.Mix(d, m.size())
}

func write(w datatype.Writer, v datatype.Value) {
	m := view(v)
	w.Uint(uint64(m.width()))
	w.Uint(uint64(m.depth()))
	w.Uint(m.total())
	m.Write(w, 0, m.size())
}

func read(r datatype.Reader, b datatype.Body) error {
	in := datatype.Fields{Reader: r, Name: "count-min sketch"}
	width := in.Between(1, sketch.MaxSize, "width")
	depth := in.Between(1, sketch.MaxSize, "depth")
	total := in.Uint()
	counters := in.Bytes()
	size := sketch.Size(width, depth, counterSize)
	if !in.Require(size <= sketch.MaxSize && size == len(counters), "invalid number of counters") {
		return in.Err
	}
	var m matrix
	err := m.Init(b, newHead(width, depth, total), size)
	if err == nil {
		m.Put(0, counters)
	}
	return err
}
