package vectorset

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/encoding/varint"
	"clusternode/object"
	"clusternode/resp"
)

// VADD cannot recreate a set: it would quantize the vectors again, and search for every link. So a
// set is rewritten as RESTORE, which Redis has too, or if it is large as VLOADCHUNK commands.
//
// A chunk has the fields of the RDB format as varints, with a length before each string. The first
// chunk begins with the header, and each has whole elements.

// Tests lower these numbers of bytes.
var (
	largestRestore = 64 << 20
	chunkSize      = 256 << 10
)

func rewrite(w datatype.CommandWriter, key []byte, v datatype.Value) {
	s := openValue(v)
	if s.len() == 0 || object.BodyBytes(v.Space, shapes, v.Body) <= largestRestore {
		w.Restore()
		return
	}
	var c chunk
	flush := func(position int) {
		w.Command("VLOADCHUNK", 3)
		w.Arg(key)
		w.Int(int64(position))
		w.Arg(c)
		c = c[:0]
	}
	s.writeHeader(&c, true)
	for first, e := 0, 0; e < s.len(); e++ {
		if s.writeElement(&c, element(e), true); len(c) >= chunkSize || e == s.len()-1 {
			flush(first)
			first = e + 1
		}
	}
}

type chunk []byte

func (c *chunk) Uint(n uint64) { *c = binary.AppendUvarint(*c, n) }

func (c *chunk) Bytes(b []byte) bool {
	*c = varint.AppendBytes(*c, b)
	return true
}

type chunkReader struct{ varint.Reader }

var (
	errChunk      = errors.New("invalid chunk")
	errShortChunk = fmt.Errorf("%w: it ends too early", errChunk)
)

func (r *chunkReader) Uint() (uint64, error) {
	return r.Reader.Uint(math.MaxUint64), r.Err(errShortChunk)
}
func (r *chunkReader) Bytes() ([]byte, error) { return r.Reader.Bytes(), r.Err(errShortChunk) }

func (r *chunkReader) Corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errChunk, fmt.Sprintf(format, args...))
}

// loadChunk appends the elements of a chunk, or none.
func (l *loader) loadChunk(in *chunkReader) error {
	before := l.len()
	l.withAttributes, l.sequential = true, uint64(before)
	for l.require(len(in.Rest) > 0, "no elements"); l.err == nil && len(in.Rest) > 0; {
		l.readElement()
	}
	for l.err != nil && l.len() > before {
		if l.remove(element(l.len()-1)) != nil {
			break
		}
	}
	return l.err
}

func vloadchunk(c *core.Ctx) {
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, Type)
	if !ok {
		return
	}
	in := &chunkReader{varint.Reader{Rest: c.Args[3]}}
	l, count := loader{in: in}, 0
	if exists {
		l.set = openBody(b)
		count = l.len()
	}
	if position, ok := resp.ParseInt(c.Args[2]); !ok || position != int64(count) {
		c.W.Error("ERR the position must be the number of elements in the vector set")
		return
	}
	if !exists {
		if p, _, matrix := l.readHeader(); l.err == nil {
			if l.set, ok = create(c, p, matrix); !ok {
				return
			}
		}
	}
	if l.set != nil && l.loadChunk(in) != nil && !exists {
		c.Remove(k)
	}
	if l.err != nil {
		replyError(c, l.err)
		return
	}
	c.Changed(k)
	c.W.OK()
}
