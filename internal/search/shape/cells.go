package shape

import (
	"math"

	"clusternode/internal/search/schema"
)

// Cells form a quadtree. The name of a cell has one digit for each level, so that it begins with the names of
// the cells that enclose it. The axes follow the order of float32 numbers, and therefore need no bounds.

const (
	// At the lowest level, a cell on the sphere is about 100 m wide.
	maxLevel = 28
	// sphereOffset moves longitudes and latitudes away from 0, around which floats are unevenly dense.
	sphereOffset = 768

	// IndexedSpan is the most cells along each axis under which a shape is indexed.
	IndexedSpan = 2
	// QuerySpan is the same for the cells that a query reads.
	QuerySpan = 6
)

// position maps a coordinate to an axis. A greater coordinate never has a lower position.
func position(coordinate float64, system schema.CoordinateSystem) uint32 {
	if system == schema.Spherical {
		coordinate += sphereOffset
	}
	rounded := float32(min(max(coordinate, -math.MaxFloat32), math.MaxFloat32))
	bits := math.Float32bits(rounded) | 1<<31 // -0 becomes 0
	if rounded < 0 {
		bits = ^bits
	}
	return bits >> (32 - maxLevel)
}

// Cells returns the smallest cells of which at most span times span cover the box. If two boxes overlap,
// a cell of one is a prefix of a cell of the other, or equal to it.
func (b Box) Cells(system schema.CoordinateSystem, span uint32) (cells []string) {
	left, right := position(b.Min.X, system), position(b.Max.X, system)
	bottom, top := position(b.Min.Y, system), position(b.Max.Y, system)
	level := maxLevel
	for ; right-left >= span || top-bottom >= span; level-- {
		left, right, bottom, top = left>>1, right>>1, bottom>>1, top>>1
	}
	name := make([]byte, level)
	for x := left; x <= right; x++ {
		for y := bottom; y <= top; y++ {
			for i := range name {
				shift := level - 1 - i
				name[i] = '0' + byte(x>>shift&1<<1|y>>shift&1)
			}
			cells = append(cells, string(name))
		}
	}
	return cells
}
