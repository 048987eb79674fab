package query

import (
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shape"
)

// Shape matches the documents with a shape that has a relation to the given one.
type Shape struct {
	Field    int
	Relation shape.Relation
	Shape    shape.Shape
	WKT      string
}

func (*Shape) node() {}

var relationNames = [...]string{shape.Contains: "CONTAINS", shape.Within: "WITHIN", shape.Disjoint: "DISJOINT", shape.Intersects: "INTERSECTS"}

// shapeClause parses a relation, its parameter and the closing bracket. It returns nil if no relation comes next.
func (p *parser) shapeClause(name fieldName) Node {
	for relation := shape.Contains; relation <= shape.Intersects; relation++ {
		if p.keyword(relationNames[relation]) {
			return p.shape(name, relation)
		}
	}
	return nil
}

func (p *parser) shape(name fieldName, relation shape.Relation) Node {
	p.needDialect2("a GEOSHAPE query")
	n := &Shape{Field: p.resolve(name, schema.GeoShape), Relation: relation}
	p.skipSpaces()
	start := p.pos
	if !p.at("$") || !p.wordAt(1) {
		p.fail("expected a parameter with the shape, such as $area")
	}
	n.WKT = p.param()
	p.expect("]")
	if p.err != nil {
		return &None{}
	}
	var err error
	if n.Shape, err = p.shapes.Parse(n.WKT, p.def.Fields[n.Field].System); err != nil {
		p.failAt(start, "Error querying geoshape index", err.Error())
	}
	return n
}
