package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"clusternode/internal/encoding/crc64"
)

// ErrTooLong is returned for a value whose payload would have more bytes than it
// may.
var ErrTooLong = errors.New("rdb: the payload is too long")

// copied is what a reader has taken since somebody wanted to have a copy.
type copied struct {
	b    []byte
	most int
	long bool // there was more

	to   io.Writer // takes the bytes in place of b, if it is set
	sum  uint64    // CRC of what was written to it
	err  error     // its first error
	bare bool      // no CRC is needed

	short [8]byte // for the kind and the tail, which would otherwise be allocated
}

func (c *copied) add(b []byte) {
	if c.to != nil {
		if c.err == nil {
			if !c.bare {
				c.sum = crc64.Update(c.sum, b)
			}
			_, c.err = c.to.Write(b)
		}
		return
	}
	c.long = c.long || len(c.b)+len(b) > c.most
	if !c.long {
		c.b = append(c.b, b...)
	}
}

// Payload appends the value of the key that Next returned to dst, once, in place
// of Value, as a payload for RESTORE. It is a copy of the bytes in the file: the
// value is not taken apart, and its form may be one of old, or a module's. The
// payload has the first version that knows this form. It may have most bytes;
// after ErrTooLong reading can go on.
func (r *FileReader) Payload(dst []byte, most int) ([]byte, error) {
	switch {
	case r.err != nil:
		return dst, r.err
	case !r.waiting:
		return dst, errNoValue
	}
	start := len(dst)
	c := &r.copied
	*c = copied{b: dst, most: start + most - payloadTail}
	err := r.copyValue(c)
	switch {
	case err != nil:
		return dst, err
	case c.long:
		return dst, fmt.Errorf("%w: more than %d bytes", ErrTooLong, most)
	}
	b := binary.LittleEndian.AppendUint16(c.b, uint16(r.formVersion()))
	return binary.LittleEndian.AppendUint64(b, crc64.Update(0, b[start:])), nil
}

// WritePayload is like Payload, but writes a payload of any size to w.
func (r *FileReader) WritePayload(w io.Writer) error { return r.writeValue(w, false) }

// WriteValue is like WritePayload, but leaves out the version and the checksum at the end.
func (r *FileReader) WriteValue(w io.Writer) error { return r.writeValue(w, true) }

func (r *FileReader) writeValue(w io.Writer, bare bool) error {
	switch {
	case r.err != nil:
		return r.err
	case !r.waiting:
		return errNoValue
	}
	c := &r.copied
	*c = copied{to: w, bare: bare}
	if err := r.copyValue(c); err != nil {
		return err
	}
	if bare {
		return c.err
	}
	c.add(binary.LittleEndian.AppendUint16(c.short[:0], uint16(r.formVersion())))
	c.add(binary.LittleEndian.AppendUint64(c.short[:0], c.sum))
	return c.err
}

// copyValue passes the kind and the bytes of the current value to c.
func (r *FileReader) copyValue(c *copied) error {
	if r.in.isTemplated(r.kind) {
		return r.writeTemplated(c)
	}
	r.in.note()
	c.add(append(c.short[:0], byte(r.kind)))
	r.src.copy = c
	err := r.Pass()
	r.in.note()
	r.src.copy = nil
	return err
}

// formVersion is the first version that knows the form of the last key's value,
// or 10 if there are older ones.
func (r *FileReader) formVersion() int {
	switch {
	case r.kind <= kindStream2, r.in.isTemplated(r.kind):
		return version70
	case r.kind <= kindStream3:
		return Version
	case r.kind <= kindPackTTL && r.in.version < versionValkey:
		return versionHashTTL
	}
	if r.in.version >= versionValkey {
		return versionValkey // later versions add no kind that can be read
	}
	return max(min(r.in.version, versionArrays), codeVersion(r.kind), versionHashTTL)
}

// PayloadVersion is the version that a payload has.
func PayloadVersion(payload []byte) int {
	return int(binary.LittleEndian.Uint16(payload[len(payload)-payloadTail:]))
}

// NoValue is a payload of a version whose value is of no kind: who takes the
// version refuses the value.
func NoValue(version int) []byte {
	b := binary.LittleEndian.AppendUint16([]byte{byte(kindNone)}, uint16(version))
	return binary.LittleEndian.AppendUint64(b, crc64.Update(0, b))
}
