package shape

import (
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

type flatPolygon struct {
	rings   []ring
	located int // calls of locate

	// These are made on demand.
	geometry geom.Geometry
	edges    []edge
	tree     *rtree.RTree
}

type edge struct{ a, b geom.XY }

func (e edge) box() rtree.Box {
	return rtree.Box{MinX: min(e.a.X, e.b.X), MinY: min(e.a.Y, e.b.Y), MaxX: max(e.a.X, e.b.X), MaxY: max(e.a.Y, e.b.Y)}
}

// side returns 1 or -1 if a point is certainly to the left or the right of the edge's line, and otherwise 0.
func (e edge) side(p geom.XY) int {
	left, right := (e.b.X-e.a.X)*(p.Y-e.a.Y), (e.b.Y-e.a.Y)*(p.X-e.a.X)
	switch roundingError := 1e-15 * (math.Abs(left) + math.Abs(right)); {
	case left-right > roundingError:
		return 1
	case right-left > roundingError:
		return -1
	}
	return 0
}

func (e edge) crosses(o edge) bool { return e.side(o.a)*e.side(o.b) < 0 && o.side(e.a)*o.side(e.b) < 0 }

func toPolygon(rings []ring) geom.Polygon {
	lines := make([]geom.LineString, len(rings))
	for i, r := range rings {
		coordinates := make([]float64, 0, 2*len(r))
		for _, v := range r {
			coordinates = append(coordinates, v.X, v.Y)
		}
		lines[i] = geom.NewLineString(geom.NewSequence(coordinates, geom.DimXY))
	}
	return geom.NewPolygon(lines)
}

// The library compares all edges whose boxes overlap, and cannot be interrupted. Maps have a few such pairs
// for each edge, but a star with long spikes has quadratically many.
const (
	baseOverlaps    = 1 << 20
	overlapsPerEdge = 16
	// The library also reads both rings of each pair whose boxes overlap, such as the boundary and a hole.
	// verticesPerOverlap of their vertices count as one overlap.
	verticesPerOverlap = 4
	// A polygon with up to fewVertices is cheap in any form.
	fewVertices = 64
)

var errIntricate = errors.New("the polygon has too many holes or too many long edges close to each other; simplify or divide it")

// checkFlat returns the bounding box of a valid polygon.
func (ps *Parser) checkFlat(rings []ring) (box Box, err error) {
	if ps.isIntricate(rings) {
		return box, errIntricate
	}
	polygon := toPolygon(rings)
	box.Min, box.Max, _ = polygon.Envelope().MinMaxXYs()
	return box, polygon.Validate()
}

// isIntricate charges the validation of a polygon, and reports whether that exceeds the limit.
func (ps *Parser) isIntricate(rings []ring) bool {
	count := 0
	for _, r := range rings {
		count += len(r)
	}
	if count <= fewVertices {
		return false
	}
	ps.overlaps += ringOverlaps(rings) - overlapsPerEdge*count
	p := &flatPolygon{rings: rings}
	for e := range p.allEdges {
		for range p.edgesIn(e.box()) {
			if ps.overlaps++; ps.overlaps > baseOverlaps {
				return true
			}
		}
	}
	return false
}

// ringOverlaps returns the cost of comparing the rings with each other.
func ringOverlaps(rings []ring) int {
	var vertices int64
	boxes := make([]Box, len(rings))
	for i, r := range rings {
		box := Box{r[0], r[0]}
		for _, v := range r {
			box.Min = geom.XY{X: min(box.Min.X, v.X), Y: min(box.Min.Y, v.Y)}
			box.Max = geom.XY{X: max(box.Max.X, v.X), Y: max(box.Max.Y, v.Y)}
		}
		boxes[i] = box
		for j := range i {
			if box.overlaps(boxes[j]) {
				vertices += int64(len(r) + len(rings[j]))
			}
		}
	}
	return int(vertices / verticesPerOverlap)
}

func (p *flatPolygon) area() geom.Geometry {
	if p.geometry.IsEmpty() {
		p.geometry = toPolygon(p.rings).AsGeometry()
	}
	return p.geometry
}

// locate counts the edges to the right of a point. It is much faster than the library, which therefore
// decides only about points that are almost on an edge.
func (p *flatPolygon) locate(xy geom.XY) place {
	edges := p.allEdges
	if p.located++; p.located > 1 { // the polygon of a query meets many points
		edges = p.edgesIn(rtree.Box{MinX: xy.X, MinY: xy.Y, MaxX: maxCoordinate, MaxY: xy.Y})
	}
	result := outside
	for e := range edges {
		box := e.box()
		if xy.Y < box.MinY || xy.Y > box.MaxY || xy.X > box.MaxX {
			continue
		}
		side := e.side(xy)
		if side == 0 && xy.X >= box.MinX {
			return p.locateExactly(xy)
		}
		upward := e.a.Y < e.b.Y
		if isRight := xy.X < box.MinX || upward == (side > 0); isRight && xy.Y < box.MaxY {
			result = inside - result
		}
	}
	return result
}

func (p *flatPolygon) locateExactly(xy geom.XY) place {
	switch point := xy.AsPoint().AsGeometry(); {
	case geom.Intersects(point, p.area().Boundary()):
		return onBoundary
	case geom.Intersects(point, p.area()):
		return inside
	}
	return outside
}

func (p *flatPolygon) intersects(other *flatPolygon) bool {
	return geom.Intersects(p.area(), other.area())
}

// within leaves only polygons that touch to geom.Within. That computes all intersections of the boundaries,
// which is slow, and can take quadratic memory if they cross.
func (p *flatPolygon) within(outer *flatPolygon, spend func(work int) bool) (bool, error) {
	switch crosses, mayTouch := outer.meets(p, spend); {
	case crosses:
		return false, nil
	case mayTouch:
		return geom.Within(p.area(), outer.area())
	}
	for _, hole := range outer.rings[1:] {
		if !spend(len(p.rings[0])) || p.locate(hole[0]) == inside {
			return false, nil
		}
	}
	return outer.locate(p.rings[0][0]) == inside, nil
}

// meets compares the boundaries. They may touch if an end of an edge is on the line of a nearby edge.
func (p *flatPolygon) meets(other *flatPolygon, spend func(work int) bool) (crosses, mayTouch bool) {
	for e := range other.allEdges {
		for o := range p.edgesIn(e.box()) {
			if e.crosses(o) || !spend(1) {
				return true, false
			}
			mayTouch = mayTouch || e.side(o.a)*e.side(o.b)*o.side(e.a)*o.side(e.b) == 0
		}
	}
	return false, mayTouch
}

func (p *flatPolygon) allEdges(yield func(edge) bool) {
	for _, r := range p.rings {
		for i := 1; i < len(r); i++ {
			if !yield(edge{r[i-1], r[i]}) {
				return
			}
		}
	}
}

// errStop ends a search. rtree.Stop would end it only in the current node of the tree.
var errStop = errors.New("stop")

// edgesIn yields the edges whose boxes overlap a box.
func (p *flatPolygon) edgesIn(box rtree.Box) iter.Seq[edge] {
	if p.tree == nil {
		p.edges = slices.Collect(p.allEdges)
		items := make([]rtree.BulkItem, len(p.edges))
		for i, e := range p.edges {
			items[i] = rtree.BulkItem{Box: e.box(), RecordID: i}
		}
		p.tree = rtree.BulkLoad(items)
	}
	return func(yield func(edge) bool) {
		_ = p.tree.RangeSearch(box, func(id int) error { // the only error is errStop
			if !yield(p.edges[id]) {
				return errStop
			}
			return nil
		})
	}
}
