package geo

import "math"

// Polygon returns the shape with these vertices. Its edges are straight lines in the
// plane of longitude and latitude, and its centre is the direction of the sum of the
// vertices in space.
func Polygon(vertices []Point) Shape {
	var x, y, z float64
	for _, v := range vertices {
		lon, lat := radians(v.Lon), radians(v.Lat)
		x += float64(cos(lat) * cos(lon))
		y += float64(cos(lat) * sin(lon))
		z += sin(lat)
	}
	s := Shape{Vertices: vertices}
	s.Center = Point{Lon: degrees(atan2(y, x)), Lat: degrees(atan2(z, math.Sqrt(float64(x*x)+float64(y*y))))}
	b := s.polygonBounds()
	if !s.Center.Valid() { // no geohash cell has it
		s.Center = Point{Lon: (b.MinLon + b.MaxLon) / 2, Lat: (b.MinLat + b.MaxLat) / 2}
	}
	for _, corner := range [...]Point{{b.MinLon, b.MinLat}, {b.MinLon, b.MaxLat}, {b.MaxLon, b.MinLat}, {b.MaxLon, b.MaxLat}} {
		s.Radius = max(s.Radius, Distance(s.Center, corner))
	}
	return s
}

func (s *Shape) polygonBounds() Area {
	b := Area{MinLon: math.Inf(1), MaxLon: math.Inf(-1), MinLat: math.Inf(1), MaxLat: math.Inf(-1)}
	for _, v := range s.Vertices {
		b.MinLon, b.MaxLon = min(b.MinLon, v.Lon), max(b.MaxLon, v.Lon)
		b.MinLat, b.MaxLat = min(b.MinLat, v.Lat), max(b.MaxLat, v.Lat)
	}
	return b
}

// polygonContains applies the even-odd rule to a ray from p to the east.
func (s *Shape) polygonContains(p Point) (inside bool) {
	from := s.Vertices[len(s.Vertices)-1]
	for _, to := range s.Vertices {
		if to.Lat > p.Lat != (from.Lat > p.Lat) && p.Lon < (from.Lon-to.Lon)*(p.Lat-to.Lat)/(from.Lat-to.Lat)+to.Lon {
			inside = !inside
		}
		from = to
	}
	return inside
}
