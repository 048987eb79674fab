package shape

import "clusternode/internal/search/schema"

// Relation is what a stored shape must be to the shape of a query.
type Relation uint8

// The relations. FT.EXPLAIN shows their values, which are those of Redis.
const (
	Contains Relation = iota + 1
	Within
	Disjoint
	Intersects
)

// A Matcher is for use by one goroutine.
type Matcher struct {
	relation Relation
	system   schema.CoordinateSystem
	query    operand
	spend    func(work int) bool
}

// operand is a shape, with the form of its polygon that the coordinate system needs once that has been used.
type operand struct {
	Shape
	flat   *flatPolygon
	sphere *spherePolygon
}

// workPerVertex is the cost of decoding and comparing a vertex, in the units of spend.
const workPerVertex = 16

// NewMatcher returns a Matcher that reports its work to spend. After that has returned false, results are meaningless.
func NewMatcher(relation Relation, query Shape, system schema.CoordinateSystem, spend func(work int) bool) *Matcher {
	return &Matcher{relation: relation, system: system, query: operand{Shape: query}, spend: spend}
}

// Matches reports whether a stored shape has the relation to that of the query.
func (m *Matcher) Matches(s Shape) (bool, error) {
	if !s.Box().overlaps(m.query.Box()) {
		return m.relation == Disjoint, nil
	}
	if !m.spend(workPerVertex * (s.vertices() + m.query.vertices())) {
		return false, nil
	}
	stored := &operand{Shape: s}
	switch m.relation {
	case Within:
		return m.within(stored, &m.query)
	case Contains:
		return m.within(&m.query, stored)
	}
	return m.intersects(stored, &m.query) == (m.relation == Intersects), nil
}

// place is where a point is, relative to a polygon.
type place uint8

const (
	outside place = iota
	onBoundary
	inside
)

func (m *Matcher) locate(point, polygon *operand) place {
	if m.system == schema.Spherical {
		return polygon.onSphere().locate(toSphere(point.point()))
	}
	return polygon.inPlane().locate(point.point())
}

// within and intersects need shapes whose boxes overlap. Two such points are equal.
func (m *Matcher) within(inner, outer *operand) (bool, error) {
	switch {
	case outer.isPoint():
		return inner.isPoint(), nil
	case inner.isPoint():
		return m.locate(inner, outer) == inside, nil
	case m.system == schema.Spherical:
		return inner.onSphere().within(outer.onSphere()), nil
	case !outer.Box().covers(inner.Box()):
		return false, nil
	}
	return inner.inPlane().within(outer.inPlane(), m.spend)
}

func (m *Matcher) intersects(a, b *operand) bool {
	switch {
	case a.isPoint() && b.isPoint():
		return true
	case a.isPoint():
		return m.locate(a, b) != outside
	case b.isPoint():
		return m.locate(b, a) != outside
	case m.system == schema.Spherical:
		return a.onSphere().intersects(b.onSphere())
	}
	return a.inPlane().intersects(b.inPlane())
}

func (o *operand) inPlane() *flatPolygon {
	if o.flat == nil {
		o.flat = &flatPolygon{rings: o.rings()}
	}
	return o.flat
}

func (o *operand) onSphere() *spherePolygon {
	if o.sphere == nil {
		o.sphere = newSpherePolygon(toLoops(o.rings()))
	}
	return o.sphere
}
