package shape

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/peterstace/simplefeatures/geom"
)

var le = binary.LittleEndian

// A Shape is a valid point or polygon. It has its size in four bytes, and its Box. A polygon continues
// with its rings, the outer one first: the number of vertices in four bytes, and their coordinates.
type Shape []byte

const (
	sizeBytes   = 4
	vertexBytes = 16
	headerBytes = sizeBytes + 2*vertexBytes
)

// Box is a bounding box. On the sphere, X is the longitude.
type Box struct{ Min, Max geom.XY }

func (b Box) overlaps(o Box) bool {
	return b.Min.X <= o.Max.X && o.Min.X <= b.Max.X && b.Min.Y <= o.Max.Y && o.Min.Y <= b.Max.Y
}

func (b Box) covers(o Box) bool {
	return b.Min.X <= o.Min.X && o.Max.X <= b.Max.X && b.Min.Y <= o.Min.Y && o.Max.Y <= b.Max.Y
}

// A ring has the vertices of a polygon's boundary or hole. The last one repeats the first.
type ring []geom.XY

func encode(box Box, rings []ring) Shape {
	s := appendVertex(appendVertex(make([]byte, sizeBytes, headerBytes), box.Min), box.Max)
	for _, r := range rings {
		s = le.AppendUint32(s, uint32(len(r)))
		for _, v := range r {
			s = appendVertex(s, v)
		}
	}
	le.PutUint32(s, uint32(len(s)))
	return s
}

func appendVertex(b []byte, v geom.XY) []byte {
	return le.AppendUint64(le.AppendUint64(b, math.Float64bits(v.X)), math.Float64bits(v.Y))
}

func vertexAt(b []byte) geom.XY {
	return geom.XY{X: math.Float64frombits(le.Uint64(b)), Y: math.Float64frombits(le.Uint64(b[8:]))}
}

// Each yields the shapes that were appended to each other.
func Each(shapes []byte) iter.Seq[Shape] {
	return func(yield func(Shape) bool) {
		for len(shapes) > 0 {
			size := le.Uint32(shapes)
			if !yield(shapes[:size]) {
				return
			}
			shapes = shapes[size:]
		}
	}
}

// Box returns the bounding box.
func (s Shape) Box() Box { return Box{vertexAt(s[sizeBytes:]), vertexAt(s[sizeBytes+vertexBytes:])} }

func (s Shape) isPoint() bool { return len(s) == headerBytes }

func (s Shape) point() geom.XY { return s.Box().Min }

func (s Shape) vertices() int { return len(s) / vertexBytes }

func (s Shape) rings() (rings []ring) {
	for rest := s[headerBytes:]; len(rest) > 0; {
		r := make(ring, le.Uint32(rest))
		rest = rest[sizeBytes:]
		for i := range r {
			r[i] = vertexAt(rest)
			rest = rest[vertexBytes:]
		}
		rings = append(rings, r)
	}
	return rings
}
