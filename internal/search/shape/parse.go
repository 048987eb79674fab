package shape

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"clusternode/internal/search/schema"
)

const (
	maxVertices = 100_000
	maxRings    = 2_000
	maxText     = 64 * maxVertices
	// maxCoordinate keeps products of coordinates finite.
	maxCoordinate = 1e100
)

// A Parser limits the total cost of validating several shapes, such as those of a query.
type Parser struct {
	overlaps int // those beyond overlapsPerEdge
}

// Parse is Parser.Parse for a single shape.
func Parse(wkt string, system schema.CoordinateSystem) (Shape, error) {
	return new(Parser).Parse(wkt, system)
}

// Parse reads a POINT or a POLYGON in WKT. It closes open rings, and accepts either orientation.
func (ps *Parser) Parse(wkt string, system schema.CoordinateSystem) (Shape, error) {
	if len(wkt) > maxText || strings.Count(wkt, ",") >= maxVertices || strings.Count(wkt, "(") > maxRings+1 {
		return nil, fmt.Errorf("a shape can have at most %d vertices, %d rings and %d bytes", maxVertices, maxRings, maxText)
	}
	g, err := unmarshal(wkt)
	if err != nil {
		return nil, err
	}
	if point, ok := g.AsPoint(); ok {
		xy, _ := point.XY()
		xy, err := checkVertex(xy, system)
		return encode(Box{xy, xy}, nil), err
	}
	var rings []ring
	for _, coordinates := range g.MustAsPolygon().Coordinates() {
		r, err := newRing(coordinates, system)
		if err != nil {
			return nil, err
		}
		rings = append(rings, r)
	}
	check := ps.checkFlat
	if system == schema.Spherical {
		check = ps.checkSpherical
	}
	box, err := check(rings)
	if err != nil {
		return nil, fmt.Errorf("invalid geometry: %w", err)
	}
	return encode(box, rings), nil
}

func unmarshal(wkt string) (geom.Geometry, error) {
	keyword, _, _ := strings.Cut(wkt, "(")
	keyword = strings.TrimSpace(keyword)
	if keyword == wkt || !strings.EqualFold(keyword, "POINT") && !strings.EqualFold(keyword, "POLYGON") {
		return geom.Geometry{}, errors.New("Expected POINT(x y) or POLYGON((x y, ...), ...)") //lint:ignore ST1005 Redis' word
	}
	if strings.EqualFold(keyword, "POINT") { // Redis also accepts POINT(x, y)
		wkt = strings.Replace(wkt, ",", " ", 1)
	}
	g, err := geom.UnmarshalWKT(wkt, geom.NoValidate{})
	switch {
	case err != nil:
		return g, fmt.Errorf("%.200s", err)
	case g.IsEmpty():
		return g, errors.New("the shape is empty")
	}
	return g, nil
}

// checkVertex also gives each place on the sphere one pair of coordinates.
func checkVertex(v geom.XY, system schema.CoordinateSystem) (geom.XY, error) {
	if system == schema.FlatSystem {
		if inRange := math.Abs(v.X) <= maxCoordinate && math.Abs(v.Y) <= maxCoordinate; !inRange {
			return v, fmt.Errorf("a coordinate must be a number from -%g to %[1]g", maxCoordinate)
		}
		return v, nil
	}
	if inRange := math.Abs(v.X) <= 360 && math.Abs(v.Y) <= 90; !inRange {
		return v, errors.New("the longitude must be between -360 and 360, and the latitude between -90 and 90; declare the field FLAT for other coordinates")
	}
	v.X = math.Remainder(v.X, 360)
	switch {
	case math.Abs(v.Y) == 90:
		v.X = 0
	case v.X == -180:
		v.X = 180
	}
	return v, nil
}

func newRing(coordinates geom.Sequence, system schema.CoordinateSystem) (r ring, err error) {
	r = make(ring, coordinates.Length(), coordinates.Length()+1)
	for i := range r {
		if r[i], err = checkVertex(coordinates.GetXY(i), system); err != nil {
			return nil, err
		}
	}
	if len(r) > 0 {
		r = slices.Compact(append(r, r[0]))
	}
	if len(r) < 4 {
		return nil, errors.New("invalid geometry: Geometry has too few points")
	}
	return r, nil
}
