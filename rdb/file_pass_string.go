package rdb

import (
	"strconv"

	"clusternode/internal/encoding/lzf"
)

// PassString is Pass for a key of type string. It finds the errors that Value would, but needs no memory for the
// string. It returns its length.
func (r *FileReader) PassString() (size uint64, err error) {
	if r.err != nil {
		return 0, r.err
	}
	if !r.waiting || r.kind != kindString {
		return 0, errNoValue
	}
	r.waiting = false
	size, r.err = r.in.measureString()
	return size, r.err
}

func (r *Reader) measureString() (uint64, error) {
	n, isForm, err := r.lengthOrForm()
	switch {
	case err != nil:
		return 0, err
	case !isForm:
		return n, r.discard(n)
	case n <= formInt32:
		b, err := r.bytes(1 << n)
		if err != nil {
			return 0, err
		}
		var digits [11]byte
		return uint64(len(strconv.AppendInt(digits[:0], signed(b), 10))), nil
	case n != formLZF:
		return 0, r.corrupt("unknown string encoding %d", n)
	}
	return r.measureLZF()
}

func (r *Reader) measureLZF() (uint64, error) {
	const pieceSize = 512 // fits into the smallest window
	packed, err := r.number()
	if err != nil {
		return 0, err
	}
	n, err := r.number()
	if err != nil {
		return 0, err
	}
	var m lzf.Measurer
	for packed > 0 {
		piece, err := r.bytes(min(packed, pieceSize))
		if err != nil {
			return 0, err
		}
		m.Add(piece)
		packed -= uint64(len(piece))
	}
	if err := m.End(n); err != nil {
		return 0, r.corrupt("%v", err)
	}
	return n, nil
}
