package rdb

import (
	"encoding/binary"
	"math"
)

// fieldReader implements datatype.Reader.
type fieldReader struct {
	r      Reader
	tagged bool // a module opcode precedes each field
}

func (f *fieldReader) tag(want uint64) error {
	if !f.tagged {
		return nil
	}
	got, err := f.r.number()
	if err == nil && got != want {
		err = f.r.corrupt("expected module opcode %d, found %d", want, got)
	}
	return err
}

func (f *fieldReader) Uint() (uint64, error) {
	if err := f.tag(moduleUint); err != nil {
		return 0, err
	}
	return f.r.number()
}

func (f *fieldReader) Count(size int) (int, error) {
	if err := f.tag(moduleUint); err != nil {
		return 0, err
	}
	return f.r.count(max(size, 1))
}

func (f *fieldReader) Int() (int64, error) {
	read := f.r.uint64
	if f.tagged { // Redis tags signed integers as unsigned
		read = f.Uint
	}
	n, err := read()
	return int64(n), err
}

func (f *fieldReader) Float() (float32, error) {
	if err := f.tag(moduleFloat); err != nil {
		return 0, err
	}
	b, err := f.r.bytes(4)
	if err != nil {
		return 0, err
	}
	return math.Float32frombits(binary.LittleEndian.Uint32(b)), nil
}

func (f *fieldReader) Double() (float64, error) {
	if err := f.tag(moduleDouble); err != nil {
		return 0, err
	}
	bits, err := f.r.uint64()
	return math.Float64frombits(bits), err
}

func (f *fieldReader) Bytes() ([]byte, error) {
	if err := f.tag(moduleString); err != nil {
		return nil, err
	}
	return f.r.string()
}

func (f *fieldReader) Corrupt(format string, args ...any) error { return f.r.corrupt(format, args...) }

// fieldWriter implements datatype.Writer.
type fieldWriter struct {
	w      Writer
	key    []byte
	tagged bool
}

func (f *fieldWriter) Key() []byte { return f.key }

func (f *fieldWriter) tag(opcode uint64) {
	if f.tagged {
		f.w.length(opcode)
	}
}

func (f *fieldWriter) Uint(n uint64) {
	f.tag(moduleUint)
	f.w.length(n)
}

func (f *fieldWriter) Int(n int64) {
	if f.tagged {
		f.Uint(uint64(n))
		return
	}
	f.w.Buf = binary.LittleEndian.AppendUint64(f.w.Buf, uint64(n))
}

func (f *fieldWriter) Float(x float32) {
	f.tag(moduleFloat)
	f.w.Buf = binary.LittleEndian.AppendUint32(f.w.Buf, math.Float32bits(x))
}

func (f *fieldWriter) Double(x float64) {
	f.tag(moduleDouble)
	f.w.double(x)
}

func (f *fieldWriter) Bytes(b []byte) bool {
	f.tag(moduleString)
	f.w.text(b)
	return f.More()
}

func (f *fieldWriter) Begin(n int) {
	f.tag(moduleString)
	f.w.length(uint64(n))
}

func (f *fieldWriter) Piece(b []byte) bool {
	f.w.Buf = append(f.w.Buf, b...)
	return f.More()
}

func (f *fieldWriter) More() bool { return !f.w.full() }
