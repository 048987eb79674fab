package source

import (
	"fmt"

	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/vectors"
)

// extract sets an attribute to what its path selects. The elements of an array count as several
// values, and null as none.
func (c *jsonCopy) extract(to *index.Value, field *schema.Field, s Selector) (err error) {
	matches := c.find(s)
	if len(matches) == 0 {
		return c.err
	}
	to.Present = true
	if field.Type == schema.Vector {
		return c.addVectors(to, field, matches)
	}
	add := func(v document.Value) bool {
		err = c.addScalar(to, field, v)
		return err == nil
	}
	for i := 0; i < len(matches) && err == nil; i++ {
		if v := matches[i].Value; v.Kind() == document.Array {
			c.doc.EachElement(v, 0, add)
			if err != nil && field.Type == schema.Numeric {
				err = fmt.Errorf("NUMERIC fields can only contain numeric or nulls. %w", err)
			}
			if err != nil && field.Type == schema.GeoShape {
				err = fmt.Errorf("Invalid JSON type: Array type cannot represent GEOMETRY field unless it has only shapes. %w", err) //lint:ignore ST1005 Redis' words
			}
		} else {
			add(v)
		}
	}
	return err
}

func (c *jsonCopy) addScalar(to *index.Value, field *schema.Field, v document.Value) error {
	switch kind := v.Kind(); {
	case kind == document.Null:
	case kind == document.String && field.Type != schema.Numeric:
		return addString(to, field, c.doc.Text(v))
	case kind == document.Boolean && field.Type == schema.Tag:
		to.Strings = append(to.Strings, v.Content())
	case v.IsNumber() && field.Type == schema.Numeric:
		to.Numbers = append(to.Numbers, v.Float())
	default:
		return wrongKind(field, v)
	}
	return nil
}

func wrongKind(field *schema.Field, v document.Value) error {
	const prefix = "Invalid JSON type"
	switch v.Kind() {
	case document.String:
		return fmt.Errorf("%s: String type can represent only TEXT, TAG, GEO or GEOMETRY field", prefix)
	case document.Object:
		return fmt.Errorf("%s: Object type can represent only GEOMETRY field", prefix)
	}
	return fmt.Errorf("%s for a %s field: '%s'", prefix, field.Type, v.Kind())
}

// addVectors accepts arrays of numbers, an array of such arrays, or the numbers of one vector.
func (c *jsonCopy) addVectors(to *index.Value, field *schema.Field, matches []jsonpath.Match) (err error) {
	values := func(yield func(document.Value) bool) {
		for i := 0; i < len(matches) && yield(matches[i].Value); i++ {
		}
	}
	first := matches[0].Value
	if first.IsNumber() {
		return c.addVector(to, field, values)
	}
	if len(matches) == 1 && first.Kind() == document.Array {
		if element, _ := c.doc.Element(first, 0); element != nil && element.Kind() == document.Array {
			values = c.elements(first)
		}
	}
	for v := range values {
		switch v.Kind() {
		case document.Null:
		case document.Array:
			err = c.addVector(to, field, c.elements(v))
		default:
			err = wrongKind(field, v)
		}
		if err != nil {
			break
		}
	}
	return err
}

func (c *jsonCopy) elements(array document.Value) func(func(document.Value) bool) {
	return func(yield func(document.Value) bool) { c.doc.EachElement(array, 0, yield) }
}

func (c *jsonCopy) addVector(to *index.Value, field *schema.Field, elements func(func(document.Value) bool)) error {
	c.floats = c.floats[:0]
	length := 0
	for v := range elements {
		if !v.IsNumber() {
			return wrongKind(field, v)
		}
		if length++; length <= field.Vector.Dim {
			c.floats = append(c.floats, v.Float())
		}
	}
	if length != field.Vector.Dim {
		return fmt.Errorf("Invalid vector length. Expected %d, got %d", field.Vector.Dim, length) //lint:ignore ST1005 Redis' words
	}
	blob, err := vectors.FromFloats(field.Vector.Type, c.floats)
	to.Vectors = append(to.Vectors, blob)
	return err
}
