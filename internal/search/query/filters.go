package query

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/search/schema"
)

// ParseRange returns the clause for the FILTER option of FT.SEARCH.
func ParseRange(def *schema.Definition, dialect int, field, low, high string) (Node, error) {
	f := filter{def, dialect, field, schema.Numeric}
	return f.parse([]string{low, high}, func(field int, numbers []string) (Node, error) {
		return newRange(field, numbers[0], numbers[1])
	})
}

// ParseRadius returns the clause for the GEOFILTER option of FT.SEARCH.
func ParseRadius(def *schema.Definition, dialect int, field, lon, lat, radius, unit string) (Node, error) {
	if radius == "" {
		return nil, fmt.Errorf("%s: it is empty", "Invalid GeoFilter radius")
	}
	f := filter{def, dialect, field, schema.Geo}
	return f.parse([]string{lon, lat}, func(field int, numbers []string) (Node, error) {
		return newRadius(field, numbers[0], numbers[1], radius, unit)
	})
}

type filter struct {
	def     *schema.Definition
	dialect int
	field   string
	want    schema.FieldType
}

// parse applies the rules of the dialect. In dialect 1, an empty number is 0, and a wrong field matches nothing.
func (f filter) parse(numbers []string, clause func(field int, numbers []string) (Node, error)) (Node, error) {
	lenient := f.dialect < 2
	for i := slices.Index(numbers, ""); i >= 0; i = slices.Index(numbers, "") {
		if !lenient {
			return nil, fmt.Errorf("%s filter value/s cannot be empty", "Numeric/Geo")
		}
		numbers[i] = "0"
	}
	field := f.def.FieldIndex(f.field)
	n, err := clause(field, numbers)
	switch {
	case err != nil || field >= 0 && f.def.Fields[field].Type == f.want:
		return n, err
	case lenient:
		return &None{}, nil
	case field < 0:
		return nil, fmt.Errorf("%s `%s`", "Unknown Field", clip(f.field))
	}
	return nil, fmt.Errorf("%s is not a %s field, field: %s", "Field", strings.ToLower(f.want.String()), clip(f.field))
}
