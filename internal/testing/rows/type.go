package rows

import (
	"bytes"
	"encoding/binary"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// The two types. Their commands begin with their names and a dot.
var (
	Module = newType("rows", datatype.Format{Module: "test-rows", Version: 3, Read: read, Write: write})
	Coded  = newType("codedrows", datatype.Format{Code: 200, Version: 14, Read: read, Write: write, Skip: skip})
)

func newType(name string, format datatype.Format) *datatype.Type {
	return &datatype.Type{
		Name: name, FlatName: "single", TreesName: "nested",
		Trees:   []*object.Shape{rowsShape},
		Formats: []datatype.Format{format},
		Rewrite: func(w datatype.CommandWriter, key []byte, v datatype.Value) {
			for e := range elements(v) {
				w.Command(name+".push", 3)
				w.Arg(key)
				w.Arg(e.row)
				w.Arg(e.s)
			}
		},
		Digest: func(d datatype.Digest, v datatype.Value) {
			for e := range elements(v) {
				d.Add(append(binary.BigEndian.AppendUint32(nil, uint32(e.index)), e.row...), e.s)
			}
		},
	}
}

// The RDB format is: marker | number of rows | for each row: name, number of strings, strings.
// The marker is a field of each other kind, so that the tests cover them all.
const (
	markerInt    = -7
	markerFloat  = 1.5
	markerDouble = -0.1
)

func write(w datatype.Writer, v datatype.Value) {
	w.Int(markerInt)
	w.Float(markerFloat)
	w.Double(markerDouble)
	w.Uint(uint64(countRows(v)))
	for e := range elements(v) {
		if e.index == 0 {
			if !w.Bytes(e.row) {
				return
			}
			w.Uint(uint64(e.of))
		}
		if !w.Bytes(e.s) {
			return
		}
	}
}

func read(r datatype.Reader, b datatype.Body) error {
	return decode(r, func(name, s []byte) error { return push(b, name, s) })
}

func skip(r datatype.Reader) error { return decode(r, func(_, _ []byte) error { return nil }) }

func decode(r datatype.Reader, each func(name, s []byte) error) error {
	if err := readMarker(r); err != nil {
		return err
	}
	return repeat(r, func() error {
		name, err := r.Bytes()
		if err != nil {
			return err
		}
		name = bytes.Clone(name)
		return repeat(r, func() error {
			s, err := r.Bytes()
			if err != nil {
				return err
			}
			return each(name, s)
		})
	})
}

// repeat reads a count of at least 1, and calls f that many times.
func repeat(r datatype.Reader, f func() error) error {
	n, err := r.Count(1)
	if err == nil && n == 0 {
		return r.Corrupt("no elements")
	}
	for ; n > 0 && err == nil; n-- {
		err = f()
	}
	return err
}

func readMarker(r datatype.Reader) error {
	n, err := r.Int()
	if err != nil {
		return err
	}
	f, err := r.Float()
	if err != nil {
		return err
	}
	d, err := r.Double()
	if err == nil && (n != markerInt || f != markerFloat || d != markerDouble) {
		err = r.Corrupt("invalid marker")
	}
	return err
}
