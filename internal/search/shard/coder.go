package shard

import (
	"encoding/binary"
	"errors"
	"math"
)

var errMalformed = errors.New("malformed search message from another node")

// A coder either writes values to data or reads them from it, so that one function defines both
// directions of a format. After an error, it reads nothing.
type coder struct {
	data    []byte
	reading bool
	failed  bool
}

func (c *coder) check(valid bool) {
	if c.reading && !valid {
		c.failed = true
		c.data = nil
	}
}

// finish reports whether all of data has been read without an error.
func (c *coder) finish() error {
	if c.failed || len(c.data) > 0 {
		return errMalformed
	}
	return nil
}

// integer codes a number from 0 to most.
func integer[T ~int | ~int64 | ~uint8 | ~uint16](c *coder, v *T, most T) {
	if !c.reading {
		c.data = binary.AppendUvarint(c.data, uint64(min(*v, most)))
		return
	}
	n, size := binary.Uvarint(c.data)
	if c.check(size > 0 && n <= uint64(most)); !c.failed {
		*v = T(n)
		c.data = c.data[size:]
	}
}

// count codes a number that is small enough to add to others.
func (c *coder) count(v *int) { integer(c, v, 1<<48) }

func (c *coder) flag(v *bool) {
	n := 0
	if *v {
		n = 1
	}
	integer(c, &n, 1)
	*v = n == 1
}

func (c *coder) bits(v *uint64) {
	if !c.reading {
		c.data = binary.LittleEndian.AppendUint64(c.data, *v)
		return
	}
	if c.check(len(c.data) >= 8); !c.failed {
		*v = binary.LittleEndian.Uint64(c.data)
		c.data = c.data[8:]
	}
}

func (c *coder) float(v *float64) {
	bits := math.Float64bits(*v)
	c.bits(&bits)
	*v = math.Float64frombits(bits)
}

// blob codes a string or bytes. Bytes that it reads refer to the message.
func blob[T string | []byte](c *coder, v *T) {
	n := len(*v)
	c.count(&n)
	if !c.reading {
		c.data = append(c.data, *v...)
		return
	}
	if c.check(n <= len(c.data)); !c.failed {
		*v = T(c.data[:n:n])
		c.data = c.data[n:]
	}
}

// list codes a slice, which grows only with the elements that are really there.
func list[T any](c *coder, v *[]T, element func(*coder, *T)) {
	n := len(*v)
	c.count(&n)
	for i := 0; i < n && !c.failed; i++ {
		if c.reading {
			var zero T
			*v = append(*v, zero)
		}
		element(c, &(*v)[i])
	}
}
