package shard

import (
	"encoding/binary"
	"errors"
	"math"

	"clusternode/internal/encoding/varint"
)

var errMalformed = errors.New("malformed search message from another node")

// A coder either writes values or reads them, so that one function defines both
// directions of a format. After an error, it reads nothing.
type coder struct {
	varint.Reader // while it writes, Rest is the output
	reading       bool
}

func (c *coder) check(valid bool) {
	if c.reading && !valid {
		c.Fail()
	}
}

// finish reports whether all input has been read without an error.
func (c *coder) finish() error {
	if c.Failed || len(c.Rest) > 0 {
		return errMalformed
	}
	return nil
}

// integer codes a number from 0 to most.
func integer[T ~int | ~int64 | ~uint8 | ~uint16](c *coder, v *T, most T) {
	if !c.reading {
		c.Rest = binary.AppendUvarint(c.Rest, uint64(min(*v, most)))
		return
	}
	*v = T(c.Uint(uint64(most)))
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
		c.Rest = binary.LittleEndian.AppendUint64(c.Rest, *v)
		return
	}
	*v = c.Fixed64()
}

func (c *coder) float(v *float64) {
	bits := math.Float64bits(*v)
	c.bits(&bits)
	*v = math.Float64frombits(bits)
}

// blob codes a string or bytes. Bytes that it reads refer to the message.
func blob[T string | []byte](c *coder, v *T) {
	if !c.reading {
		c.Rest = varint.AppendBytes(c.Rest, *v)
		return
	}
	*v = T(c.Bytes())
}

// list codes a slice, which grows only with the elements that are really there.
func list[T any](c *coder, v *[]T, element func(*coder, *T)) {
	n := len(*v)
	c.count(&n)
	for i := 0; i < n && !c.Failed; i++ {
		if c.reading {
			var zero T
			*v = append(*v, zero)
		}
		element(c, &(*v)[i])
	}
}

// extension reports whether a message has further fields. Release 0.4.0 refuses such a message, so they may
// be needed only if all members have cluster.CapExtendedSearch.
func (c *coder) extension(needed bool) bool {
	if c.reading {
		return len(c.Rest) > 0
	}
	return needed
}

// optional codes a pointer that may be nil.
func optional[T any](c *coder, v **T, code func(*coder, *T)) {
	present := *v != nil
	if c.flag(&present); !present {
		return
	}
	if c.reading {
		*v = new(T)
	}
	code(c, *v)
}
