package shape

import (
	"math"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

type flatPolygon struct {
	rings          []ring
	area, boundary geom.Geometry

	// These are made on demand.
	edges []edge
	tree  *rtree.RTree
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

// checkFlat returns the bounding box of a valid polygon.
func checkFlat(rings []ring) (box Box, err error) {
	polygon := toPolygon(rings)
	box.Min, box.Max, _ = polygon.Envelope().MinMaxXYs()
	return box, polygon.Validate()
}

func newFlatPolygon(rings []ring) *flatPolygon {
	polygon := toPolygon(rings)
	return &flatPolygon{rings: rings, area: polygon.AsGeometry(), boundary: polygon.Boundary().AsGeometry()}
}

func (p *flatPolygon) locate(xy geom.XY) place {
	switch point := xy.AsPoint().AsGeometry(); {
	case !geom.Intersects(point, p.area):
		return outside
	case geom.Intersects(point, p.boundary):
		return onBoundary
	}
	return inside
}

func (p *flatPolygon) intersects(other *flatPolygon) bool { return geom.Intersects(p.area, other.area) }

// within leaves only polygons that touch to geom.Within. That computes all intersections of the boundaries,
// which is slow, and can take quadratic memory if they cross.
func (p *flatPolygon) within(outer *flatPolygon, spend func(work int) bool) (bool, error) {
	switch crosses, mayTouch := outer.meets(p, spend); {
	case crosses:
		return false, nil
	case mayTouch:
		return geom.Within(p.area, outer.area)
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
	p.indexEdges()
	for _, r := range other.rings {
		for i := 1; i < len(r) && !crosses; i++ {
			e := edge{r[i-1], r[i]}
			_ = p.tree.RangeSearch(e.box(), func(id int) error { // Stop is not returned as an error
				o := p.edges[id]
				mayTouch = mayTouch || e.side(o.a)*e.side(o.b)*o.side(e.a)*o.side(e.b) == 0
				if crosses = e.crosses(o) || !spend(1); crosses {
					return rtree.Stop
				}
				return nil
			})
		}
	}
	return crosses, mayTouch
}

func (p *flatPolygon) indexEdges() {
	if p.tree != nil {
		return
	}
	var items []rtree.BulkItem
	for _, r := range p.rings {
		for i := 1; i < len(r); i++ {
			e := edge{r[i-1], r[i]}
			items = append(items, rtree.BulkItem{Box: e.box(), RecordID: len(p.edges)})
			p.edges = append(p.edges, e)
		}
	}
	p.tree = rtree.BulkLoad(items)
}
