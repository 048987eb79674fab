package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"clusternode/object"
)

// ReadPayload reads a long payload of size bytes as it comes, and the value in it, in bounded
// memory. It takes all of it from in, whatever is wrong: that is ErrPayload, or an error of
// Reader.Value. An error of in, which has ended, is ErrPayloadEnds.
func ReadPayload(in io.Reader, size int64, sp *object.Space, lim *Limits, anySum bool) (Value, error) {
	v, _, err := ReadPayloadAndVersion(in, size, sp, lim, anySum)
	return v, err
}

// ReadPayloadAndVersion is like ReadPayload, and also returns the version of the payload.
func ReadPayloadAndVersion(in io.Reader, size int64, sp *object.Space, lim *Limits, anySum bool) (Value, int, error) {
	src := source{in: io.LimitReader(in, size-payloadTail), size: size - payloadTail, noSum: anySum, other: make([]byte, 0, windowSize)}
	r := &Reader{b: make([]byte, 0, windowSize), src: &src, version: Version}
	if r.fill(1) == nil && kind(r.b[0]) == kindHashTTLOld { // what that is, the version at the end says
		return readWhole(io.MultiReader(bytes.NewReader(r.b), in), size, sp, lim, anySum)
	}
	d := decoder{Reader: r, sp: sp, lim: lim, passing: true} // nobody else uses its buffers
	v, err := d.next()
	if left, _ := r.left(); left > 0 { // what follows the value is not looked at
		v.Bytes = bytes.Clone(v.Bytes)
		_ = r.discard(left) // fails if in has ended: so does what follows
	}
	r.note()
	var tail [payloadTail]byte
	if _, inErr := io.ReadFull(in, tail[:]); inErr != nil {
		err = fmt.Errorf("%w: %w", ErrPayloadEnds, inErr)
	} else if _, ok := readTail(tail[:], src.sum, anySum); !ok {
		err = ErrPayload
	}
	if err != nil {
		v.Free(sp)
		return Value{}, 0, err
	}
	return v, PayloadVersion(tail[:]), nil
}

// ErrPayloadEnds is in the chain of the error for a payload that ends too early.
var ErrPayloadEnds = errors.New("rdb: unexpected end of payload")

// readWhole is ReadPayload for what cannot be read as it comes.
func readWhole(in io.Reader, size int64, sp *object.Space, lim *Limits, anySum bool) (Value, int, error) {
	payload, err := io.ReadAll(io.LimitReader(in, size))
	if err == nil && int64(len(payload)) < size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return Value{}, 0, fmt.Errorf("%w: %w", ErrPayloadEnds, err)
	}
	r, err := OpenPayload(payload, anySum)
	if err != nil {
		return Value{}, 0, err
	}
	v, err := r.Value(sp, lim)
	return v, r.version, err
}
