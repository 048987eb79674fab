package suggest

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// Type is the type of suggestion dictionaries.
var Type = &datatype.Type{
	Name: "trietype0", FlatName: "raw", TreesName: "raw",
	Trees:     []*object.Shape{shape},
	Formats:   []datatype.Format{{Module: "cnsuggest", Version: 1, Read: read, Write: write}},
	OwnFormat: true,
	Rewrite:   rewrite,
	Digest:    digest,
}

// The RDB format is: number of suggestions | for each: weight, text, payload.
func write(w datatype.Writer, v datatype.Value) {
	d := open(v.Space, v.Body)
	w.Uint(uint64(d.Len()))
	for s := range d.all {
		w.Float(s.weight)
		if !w.Bytes(s.text) || !w.Bytes(s.payload) {
			return
		}
	}
}

func read(r datatype.Reader, b datatype.Body) error {
	count, err := r.Count(1)
	if err != nil {
		return err
	}
	body, err := b.Resize(object.RootSize)
	if err != nil {
		return err
	}
	clear(body)
	b.SetEncoding(object.EncTrees)
	d := open(b.Space(), b.Value())
	for range count {
		s, err := readSuggestion(r)
		if err != nil {
			return err
		}
		if err := d.put(s); err != nil {
			return err
		}
	}
	if count == 0 || d.Len() != count {
		return r.Corrupt("a suggestion dictionary is empty or has duplicates")
	}
	return nil
}

func readSuggestion(r datatype.Reader) (s suggestion, err error) {
	if s.weight, err = r.Float(); err != nil {
		return s, err
	}
	text, err := r.Bytes()
	if err != nil {
		return s, err
	}
	if len(text) > maxText || !validWeight(s.weight) {
		return s, r.Corrupt("a suggestion is too long or has an invalid score")
	}
	s.text = bytes.Clone(text)
	s.payload, err = r.Bytes()
	return s, err
}

func rewrite(w datatype.CommandWriter, key []byte, v datatype.Value) {
	for s := range open(v.Space, v.Body).all {
		args := [][]byte{key, s.text, strconv.AppendFloat(nil, float64(s.weight), 'g', -1, 64)}
		if len(s.payload) > 0 {
			args = append(args, []byte("PAYLOAD"), s.payload)
		}
		w.Command("FT.SUGADD", len(args))
		for _, arg := range args {
			w.Arg(arg)
		}
	}
}

func digest(d datatype.Digest, v datatype.Value) {
	for s := range open(v.Space, v.Body).all {
		d.Add(append(binary.LittleEndian.AppendUint32(nil, math.Float32bits(s.weight)), s.text...), s.payload)
	}
}
