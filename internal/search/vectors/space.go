package vectors

import (
	"bytes"
	"math"
	"unsafe"

	"clusternode/internal/encoding/vecmath"
	"clusternode/internal/search/schema"

	"github.com/zeebo/xxh3"
)

// vector is the address of a stored vector: its elements, padded with zeros.
//
// With COSINE, FLOAT32 and FLOAT64 are normalized. The narrower types would lose precision by that,
// so their squared norm follows the padding instead.
type vector = unsafe.Pointer

// space has the layout and the distance of a field's vectors.
type space struct {
	schema.VectorOptions
	kernel  vecmath.Kernel
	hasNorm bool
	padded  int // bytes of the elements and the padding
	size    int // bytes of a stored vector
}

var elements = [...]vecmath.Element{
	schema.Float32: vecmath.Float32, schema.Float64: vecmath.Float64,
	schema.Float16: vecmath.Float16, schema.BFloat16: vecmath.BFloat16,
	schema.Int8: vecmath.Int8, schema.Uint8: vecmath.Uint8,
}

func newSpace(o schema.VectorOptions) space {
	kernels := elements[o.Type].Kernels()
	padded := (o.BlobSize() + vecmath.Block - 1) &^ (vecmath.Block - 1)
	s := space{VectorOptions: o, kernel: kernels.Dot, padded: padded, size: padded}
	if o.Metric == schema.L2 {
		s.kernel = kernels.SquaredL2
	}
	if o.Metric == schema.Cosine && o.Type.Size() < 4 {
		s.hasNorm = true
		s.size += vecmath.Block / 2 // the kernels of these types load half a block at a time
	}
	return s
}

func (s *space) newVector() vector             { return unsafe.Pointer(&make([]uint64, s.size/8)[0]) }
func (s *space) bytes(v vector) []byte         { return unsafe.Slice((*byte)(v), s.BlobSize()) }
func (s *space) squaredNorm(v vector) *float64 { return (*float64)(unsafe.Add(v, s.padded)) }
func (s *space) same(a, b vector) bool         { return bytes.Equal(s.bytes(a), s.bytes(b)) }
func (s *space) checksum(v vector) uint64      { return xxh3.Hash(s.bytes(v)) }

// encode stores a blob that has passed Check.
func (s *space) encode(v vector, blob []byte) {
	copy(s.bytes(v), blob)
	switch {
	case s.Metric != schema.Cosine:
	case s.hasNorm:
		*s.squaredNorm(v) = s.kernel.One(v, v, s.padded)
	case s.Type == schema.Float32:
		normalize(unsafe.Slice((*float32)(v), s.Dim))
	default:
		normalize(unsafe.Slice((*float64)(v), s.Dim))
	}
}

// normalize scales x to length 1, unless it is zero.
func normalize[F float32 | float64](x []F) {
	var squares float64
	for _, c := range x {
		squares += float64(float64(c) * float64(c)) // not fused, so that all processors agree
	}
	if squares > 1e-60 && squares < 1e60 {
		divide(x, F(math.Sqrt(squares)))
		return
	}
	// The norm might overflow or underflow.
	var largest F
	for _, c := range x {
		largest = max(largest, c, -c)
	}
	if largest > 0 {
		divide(x, largest)
		normalize(x)
	}
}

func divide[F float32 | float64](x []F, by F) {
	for i := range x {
		x[i] /= by
	}
}

// distance is never NaN.
func (s *space) distance(a, b vector) float64 { return s.finish(s.kernel.One(a, b, s.padded), a, b) }

// distances sets out[i] to the distance between a and others[i].
//
// It reads the four quarters of the list side by side. In a scan these are four sequential streams,
// which the processor fetches almost twice as fast as one.
func (s *space) distances(a vector, others []vector, out []float64) {
	// Three vectors at the end are still worth a call for four, which then computes one twice.
	quarter := (len(others) + 1) / 4
	for i := range quarter {
		j, k, l := i+quarter, i+2*quarter, min(i+3*quarter, len(others)-1)
		out[i], out[j], out[k], out[l] = s.kernel.Four(a, others[i], others[j], others[k], others[l], s.padded)
	}
	for i := 4 * quarter; i < len(others); i++ {
		out[i] = s.kernel.One(a, others[i], s.padded)
	}
	for i, b := range others {
		out[i] = s.finish(out[i], a, b)
	}
}

// finish turns the result of the kernel into a distance.
func (s *space) finish(d float64, a, b vector) float64 {
	if s.hasNorm {
		if norms := *s.squaredNorm(a) * *s.squaredNorm(b); norms > 0 {
			d /= math.Sqrt(norms)
		}
	}
	if s.Metric != schema.L2 {
		d = 1 - d
	}
	if math.IsNaN(d) { // the sum has overflowed in both directions
		return math.Inf(1)
	}
	return s.round(d)
}

// round rounds to the precision of the field's distances.
func (s *space) round(d float64) float64 {
	if s.Type == schema.Float64 {
		return d
	}
	return float64(float32(d))
}
