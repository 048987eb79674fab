package shape

import (
	"cmp"
	"errors"
	"slices"

	"github.com/golang/geo/s1"
	"github.com/golang/geo/s2"
	"github.com/peterstace/simplefeatures/geom"
)

// A point within tolerance of an edge, about 0.01 mm on the Earth, lies on it. Without that, rounding would
// decide the side of a point on a meridian.
const tolerance s1.Angle = 1e-12

// margin widens bounds by more than the tolerance, and than the rounding of degrees. It is in radians.
const margin = 1e-9

// A loop is a ring on the sphere. The last vertex repeats the first.
type loop []s2.Point

type spherePolygon struct {
	loops []loop
	area  *s2.Polygon
	bound s2.Cap // includes the tolerance
	// nearest finds edges. The ID of a shape is the position of its loop.
	nearest *s2.EdgeQuery
}

func toSphere(v geom.XY) s2.Point { return s2.PointFromLatLng(s2.LatLngFromDegrees(v.Y, v.X)) }

func toLoops(rings []ring) []loop {
	loops := make([]loop, len(rings))
	for i, r := range rings {
		loops[i] = make(loop, len(r))
		for j, v := range r {
			loops[i][j] = toSphere(v)
		}
	}
	return loops
}

// toArea takes the smaller side of each loop, whatever its orientation.
func toArea(loops []loop) *s2.Polygon {
	normalized := make([]*s2.Loop, len(loops))
	for i, l := range loops {
		normalized[i] = s2.LoopFromPoints(slices.Clone(l[1:]))
		normalized[i].Normalize()
	}
	return s2.PolygonFromLoops(normalized)
}

var errTooWide = errors.New("a polygon on the sphere must lie within 90 degrees of its center; divide it, or declare the field FLAT")

// checkSpherical returns the bounding box of a valid polygon. S2 does not find crossing edges, so the polygon
// is validated in the gnomonic projection, in which great circles are straight.
func (ps *Parser) checkSpherical(rings []ring) (Box, error) {
	loops := toLoops(rings)
	center := centerOf(loops[0])
	east := center.Ortho()
	north := center.Cross(east)
	projected := make([]ring, len(loops))
	for i, l := range loops {
		for j, v := range l {
			height := v.Dot(center.Vector)
			if height < 1e-6 {
				return Box{}, errTooWide
			}
			if j > 0 && v.Distance(l[j-1]) < tolerance {
				return Box{}, errors.New("two vertices are too close to each other")
			}
			projected[i] = append(projected[i], geom.XY{X: v.Dot(east) / height, Y: v.Dot(north) / height})
		}
	}
	if ps.isIntricate(projected) {
		return Box{}, errIntricate
	}
	polygon := toPolygon(projected)
	if err := polygon.Validate(); err != nil { // its text has projected coordinates
		return Box{}, errors.New("the rings must not cross, and the holes must lie apart inside the outer ring")
	}
	if polygon.Area() < polygon.Boundary().Length()*tolerance.Radians() {
		return Box{}, errors.New("the polygon has no area")
	}
	return boxOf(toArea(loops[:1]).RectBound()), nil
}

// centerOf returns the middle of a loop's boundary. It is the zero vector if there is none.
func centerOf(l loop) (center s2.Point) {
	for i := 1; i < len(l); i++ {
		center.Vector = center.Add(l[i-1].Add(l[i].Vector).Mul(l[i-1].Distance(l[i]).Radians()))
	}
	return s2.Point{Vector: center.Normalize()}
}

// boxOf has all longitudes if the bound includes the antimeridian.
func boxOf(bound s2.Rect) Box {
	lat, lng := bound.Lat.Expanded(margin), bound.Lng.Expanded(margin)
	if lng.IsInverted() {
		lng = s1.FullInterval()
	}
	degrees := func(lng, lat float64) geom.XY { return geom.XY{X: s1.Angle(lng).Degrees(), Y: s1.Angle(lat).Degrees()} }
	return Box{degrees(lng.Lo, lat.Lo), degrees(lng.Hi, lat.Hi)}
}

func newSpherePolygon(loops []loop) *spherePolygon {
	edges := s2.NewShapeIndex()
	for _, l := range loops {
		edges.Add(new(s2.Polyline(l)))
	}
	options := s2.NewClosestEdgeQueryOptions().MaxResults(1).IncludeInteriors(false).DistanceLimit(s1.ChordAngleFromAngle(tolerance))
	area := toArea(loops)
	return &spherePolygon{loops: loops, area: area, bound: area.CapBound().Expanded(margin), nearest: s2.NewClosestEdgeQuery(edges, options)}
}

// A contact is a point on an edge of a polygon.
type contact struct {
	loop, edge int
	point      s2.Point
}

func (p *spherePolygon) contactAt(point s2.Point) (contact, bool) {
	if !p.bound.ContainsPoint(point) {
		return contact{}, false
	}
	found := p.nearest.FindEdges(s2.NewMinDistanceToPointTarget(point))
	if len(found) == 0 {
		return contact{}, false
	}
	return contact{int(found[0].ShapeID()), int(found[0].EdgeID()), point}, true
}

// contacts returns the vertices of another polygon that are on the boundary.
func (p *spherePolygon) contacts(other *spherePolygon) (contacts []contact) {
	for _, l := range other.loops {
		for _, v := range l[1:] {
			if c, ok := p.contactAt(v); ok {
				contacts = append(contacts, c)
			}
		}
	}
	return contacts
}

func (p *spherePolygon) locate(point s2.Point) place {
	if _, ok := p.contactAt(point); ok {
		return onBoundary
	}
	if p.area.ContainsPoint(point) {
		return inside
	}
	return outside
}

// intersects adds polygons that only touch, which S2 takes to be disjoint.
func (p *spherePolygon) intersects(other *spherePolygon) bool {
	return p.area.Intersects(other.area) || len(other.contacts(p)) > 0 || len(p.contacts(other)) > 0
}

func (p *spherePolygon) within(outer *spherePolygon) bool {
	return outer.areaWith(outer.contacts(p)).Contains(p.areaWith(p.contacts(outer)))
}

// areaWith returns the area with more vertices on its edges. S2 is exact where polygons share vertices.
func (p *spherePolygon) areaWith(contacts []contact) *s2.Polygon {
	if len(contacts) == 0 {
		return p.area
	}
	along := func(c contact) s1.Angle { return p.loops[c.loop][c.edge].Distance(c.point) }
	slices.SortFunc(contacts, func(a, b contact) int {
		return cmp.Or(a.loop-b.loop, a.edge-b.edge, cmp.Compare(along(a), along(b)))
	})
	loops := make([]loop, len(p.loops))
	for i, l := range p.loops {
		for edge, v := range l {
			loops[i] = append(loops[i], v)
			for ; len(contacts) > 0 && contacts[0].loop == i && contacts[0].edge == edge; contacts = contacts[1:] {
				loops[i] = append(loops[i], contacts[0].point)
			}
		}
		loops[i] = slices.Compact(loops[i])
	}
	return toArea(loops)
}
