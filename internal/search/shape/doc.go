// Package shape parses, stores and compares the points and polygons of GEOSHAPE fields.
//
// [Parse] turns WKT into a [Shape], which is the form that an index stores. Its [Box] gives the cells under
// which it is indexed (cells.go). A [Matcher] tests stored shapes against the shape of a query: in the plane
// with simplefeatures (flat.go), and on the sphere with the S2 library (sphere.go). Both follow the OGC's
// definitions, so a boundary intersects its polygon but is not within it.
package shape
