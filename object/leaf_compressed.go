package object

import (
	"bytes"
	"slices"
	"sync"
	"unsafe"

	"github.com/klauspost/compress/s2"

	"clusternode/arena"
	"clusternode/internal/encoding/lzf"
	"clusternode/internal/listpack"
)

// A compressed leaf holds elements of a list as an encoded listpack:
//
//	head 16 | encoded length 4 | length of the listpack 4 | an S2 block, or LZF if the entries are short
//
// Its head counts the elements, so positions work as in any leaf. The head also says that the leaf has no room and
// is longer than leafMax, so the tree never adds a cell to it or merges it with a neighbour. It is never modified:
// the list replaces it by plain leaves before it changes one of its elements.
type compressedHead struct {
	leafHead
	encoded uint32
	decoded uint32
}

const compressedHeadSize = int(unsafe.Sizeof(compressedHead{}))

// hasShortEntries reports whether a listpack of size bytes and n elements is encoded with LZF. Integers repeat in
// three bytes, which LZF finds and S2 does not. On anything longer, S2 saves about as much and is faster.
func hasShortEntries(size, n int) bool {
	const longestInteger = 10
	return size <= n*longestInteger
}

func (l leaf) compressed() bool { return l.head().cap == 0 }

func (l leaf) compressedHead() *compressedHead { return (*compressedHead)(l.p) }

// decodedSize is the length of the listpack of a compressed leaf.
func (l leaf) decodedSize() int { return int(l.compressedHead().decoded) }

func (l leaf) encoded() []byte { return l.bytes(compressedHeadSize, int(l.compressedHead().encoded)) }

// decode returns the listpack of a compressed leaf, in buf if that has room.
func (l leaf) decode(buf []byte) []byte {
	lp, err := decodeListpack(buf, l.encoded(), l.decodedSize(), l.len())
	if err != nil {
		panic("object: a compressed leaf is damaged: " + err.Error())
	}
	return lp
}

// decodeListpack decompresses a listpack of size bytes with n elements, in buf if that has room.
func decodeListpack(buf, encoded []byte, size, n int) ([]byte, error) {
	if hasShortEntries(size, n) {
		return lzf.Decompress(buf[:0], encoded, size)
	}
	return s2.Decode(buf[:cap(buf)], encoded)
}

// decodeElement returns element number i of a compressed leaf, in buf or on the Go heap.
func (l leaf) decodeElement(i int, buf *ElementBuf) []byte {
	s := spareCodecBuffers.Get().(*codecBuffers)
	defer s.release()
	s.listpack = l.decode(s.listpack)
	e := listpack.Get(s.listpack, listpack.Seek(s.listpack, i))
	if e.IsInt {
		return e.Append(buf[:0])
	}
	return bytes.Clone(e.S)
}

// newCompressedLeaf makes a leaf of the encoded form of a listpack that has n elements and decoded bytes.
func (t *tree) newCompressedLeaf(encoded []byte, decoded, n int) (child, error) {
	r, p, err := t.sp.Arena.AllocDirty(compressedHeadSize+len(encoded), arena.Entry)
	if err != nil {
		return child{}, ErrOOM
	}
	t.r.size += uint64(t.sp.Arena.Cap(r))
	l := leaf{p}
	head := leafHead{epoch: t.sp.epoch, n: uint16(n), end: leafMax}
	*l.compressedHead() = compressedHead{head, uint32(len(encoded)), uint32(decoded)}
	copy(l.encoded(), encoded)
	return child{ref: r, count: uint32(n)}, nil
}

// codecBuffers hold both forms of a compressed leaf while it is made or read.
type codecBuffers struct {
	listpack, encoded []byte
	trial             []byte          // encoded, decompressed again
	lzf               *lzf.Compressor // made on first use
}

var spareCodecBuffers = sync.Pool{New: func() any { return new(codecBuffers) }}

func (s *codecBuffers) release() {
	const mostKept = 4 << 20
	if cap(s.listpack)+cap(s.encoded)+cap(s.trial) <= mostKept {
		spareCodecBuffers.Put(s)
	}
}

// encode compresses a listpack whose n elements take plain bytes in plain leaves. It reports whether a compressed leaf
// saves an eighth of them, although it may cut a plain leaf in two.
func (s *codecBuffers) encode(lp []byte, n, plain int) (pays bool) {
	const overhead = compressedHeadSize + leafHeadSize + 2*childSize
	most := plain - plain/8 - overhead
	size := s2.MaxEncodedLen(len(lp))
	if most <= 0 || size < 0 {
		return false
	}
	if hasShortEntries(len(lp), n) {
		if s.lzf == nil {
			s.lzf = new(lzf.Compressor)
		}
		s.encoded, pays = s.lzf.Compress(s.encoded[:0], lp, most)
	} else {
		s.encoded = s2.Encode(slices.Grow(s.encoded[:0], size)[:size], lp) //lint:ignore SA1019 MinLZ is another module
		pays = len(s.encoded) <= most
	}
	return pays && s.decodesTo(lp, n)
}

// decodesTo keeps a fault of an encoder from losing the elements.
func (s *codecBuffers) decodesTo(lp []byte, n int) bool {
	var err error
	s.trial, err = decodeListpack(s.trial, s.encoded, len(lp), n)
	return err == nil && bytes.Equal(s.trial, lp)
}
