package rdb

import (
	"encoding/binary"
	"math"
	"sync"

	"clusternode/internal/encoding/lzf"
	"clusternode/resp"
)

// Writer appends the parts of values to Buf.
type Writer struct {
	Buf []byte
	Options
	lost    int             // times to live of fields that had no form
	reduced int             // extended streams that were written in an older encoding
	sink    *sink           // takes Buf when it is long; nil: nobody does
	lzf     *lzf.Compressor // of its own; nil: one of all
	vain    *vain           // of a file; nil: every string is tried, as Redis does for DUMP
	err     error           // why a value could not be written
}

// Err returns ErrUnknownType if a value could not be written. Buf then has a kind in its place
// that every reader refuses.
func (w *Writer) Err() error { return w.err }

// fail records an error, after which the sink takes nothing more.
func (w *Writer) fail(err error) {
	w.err = err
	if w.sink != nil && w.sink.err == nil {
		w.sink.err = err
	}
}

// full passes Buf on if it is long. It reports whether writing is in vain: then the value
// may be gone.
func (w *Writer) full() bool {
	if w.sink == nil || len(w.Buf)+w.sink.since < flushSize {
		return w.failed()
	}
	w.flush()
	w.sink.pause()
	return w.failed()
}

func (w *Writer) failed() bool { return w.sink != nil && w.sink.err != nil }

// flush passes Buf on.
func (w *Writer) flush() {
	w.sink.write(w.Buf)
	w.Buf = w.Buf[:0]
	if cap(w.Buf) > maxKept {
		w.Buf = make([]byte, 0, flushSize+flushSize/4)
	}
}

// Options are what is left open of the form of a value.
type Options struct {
	// Compress: strings above 20 bytes are written in LZF if that is shorter
	// (rdbcompression).
	Compress bool
	// Old: only forms that Redis 7.0 knows, under its version (rdb-version 10).
	Old bool
	// Valkey: hashes with field TTLs have the form and version of Valkey 9 (rdb-version 80).
	Valkey bool
	// OmitFieldTTLs: hashes are written without the TTLs of their fields.
	OmitFieldTTLs bool
	// PlainStreams: streams are written without idempotency state, and NACKed entries get a consumer.
	PlainStreams bool
}

// compressors are the tables for LZF, a quarter of a megabyte each.
var compressors = sync.Pool{New: func() any { return new(lzf.Compressor) }}

// minCompressed is the longest string that is never compressed, in bytes.
const minCompressed = 20

func (w *Writer) byte(b byte) { w.Buf = append(w.Buf, b) }

// millis writes a time in eight bytes, the lowest first.
func (w *Writer) millis(at int64) { w.Buf = binary.LittleEndian.AppendUint64(w.Buf, uint64(at)) }

func (w *Writer) double(f float64) {
	w.Buf = binary.LittleEndian.AppendUint64(w.Buf, math.Float64bits(f))
}

// length writes a count or another number in 1 to 9 bytes.
func (w *Writer) length(n uint64) {
	switch {
	case n < 1<<6:
		w.Buf = append(w.Buf, byte(n))
	case n < 1<<14:
		w.Buf = append(w.Buf, byte(n>>8)|1<<6, byte(n))
	case n <= math.MaxUint32:
		w.Buf = binary.BigEndian.AppendUint32(append(w.Buf, 0x80), uint32(n))
	default:
		w.Buf = binary.BigEndian.AppendUint64(append(w.Buf, 0x81), n)
	}
}

// string writes a string in the shortest of its forms.
func (w *Writer) string(s []byte) {
	if len(s) <= 11 && len(s) > 0 && w.integer(s) {
		return
	}
	if w.Compress && len(s) > minCompressed && w.vain.worthTrying(len(s)) {
		shorter := w.compressed(s)
		w.vain.tried(len(s), shorter)
		if shorter {
			return
		}
	}
	w.length(uint64(len(s)))
	if w.sink != nil && len(s) >= flushSize {
		w.flush()
		w.sink.write(s)
		return
	}
	w.Buf = append(w.Buf, s...)
}

// text writes a string that is the whole value, in pieces if there are rests.
func (w *Writer) text(s []byte) {
	if w.sink == nil || w.sink.rest == nil || len(s) < 2*flushSize {
		w.string(s)
		return
	}
	w.length(uint64(len(s)))
	for len(s) > 0 && !w.full() {
		n := min(len(s), flushSize)
		w.flush()
		w.sink.write(s[:n])
		s = s[n:]
	}
}

// integer writes the text of a number of at most 32 bits as a number.
func (w *Writer) integer(s []byte) bool {
	if s[0] != '-' && s[0]-'0' > 9 {
		return false
	}
	n, ok := resp.ParseInt(s)
	if !ok {
		return false
	}
	switch {
	case n == int64(int8(n)):
		w.Buf = append(w.Buf, formMark+formInt8, byte(n))
	case n == int64(int16(n)):
		w.Buf = binary.LittleEndian.AppendUint16(append(w.Buf, formMark+formInt16), uint16(n))
	case n == int64(int32(n)):
		w.Buf = binary.LittleEndian.AppendUint32(append(w.Buf, formMark+formInt32), uint32(n))
	default:
		return false
	}
	return true
}

// vain counts attempts to shorten short strings that failed one after the other, for each
// 16 bytes of length on its own: a column of ids or hashes, which no attempt will ever
// shorten, takes half of the time of a whole dump otherwise. After vainFrom of them one
// string in vainEvery is tried, until one gets shorter.
type vain [vainBelow / 16]uint8

const (
	vainBelow = 512 // bytes; longer strings are always tried
	vainFrom  = 64
	vainEvery = 16
)

func (v *vain) worthTrying(length int) bool {
	if v == nil || length >= vainBelow {
		return true
	}
	n := &v[length/16]
	if *n < vainFrom {
		return true
	}
	if *n++; *n < vainFrom+vainEvery {
		return false
	}
	*n = vainFrom
	return true
}

func (v *vain) tried(length int, shorter bool) {
	if v == nil || length >= vainBelow {
		return
	}
	switch n := &v[length/16]; {
	case shorter:
		*n = 0
	case *n < vainFrom:
		*n++
	}
}

// maxHead is the longest head of a compressed string, in bytes.
const maxHead = 1 + 9 + 9

// compressed writes a string in LZF if that takes four bytes less.
func (w *Writer) compressed(s []byte) bool {
	c := w.lzf
	if c == nil {
		c = compressors.Get().(*lzf.Compressor)
		defer compressors.Put(c)
	}
	// The text is compressed behind the room for its head, whose length is not
	// known before, and moved down.
	start := len(w.Buf)
	var room [maxHead]byte
	buf, ok := c.Compress(append(w.Buf, room[:]...), s, len(s)-4)
	w.Buf = buf[:start]
	if !ok {
		return false
	}
	text := buf[start+maxHead:]
	w.byte(formMark + formLZF)
	w.length(uint64(len(text)))
	w.length(uint64(len(s)))
	w.Buf = append(w.Buf, text...)
	return true
}
