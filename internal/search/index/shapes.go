package index

import (
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shape"
)

// The Strings of a GEOSHAPE value are shape.Shapes. The field's column has all of them, and its tags are their cells.

func addCells(b *segment.Buffer, i int, field *schema.Field, value *Value) {
	for _, s := range value.Strings {
		for _, cell := range shape.Shape(s).Box().Cells(field.System, shape.IndexedSpan) {
			b.AddTag(i, []byte(cell))
		}
	}
}

func appendShapes(dst segment.Value, value *Value) segment.Value {
	if len(value.Strings) == 0 {
		return dst
	}
	dst = dst.StartText()
	for _, s := range value.Strings {
		dst = append(dst, s...)
	}
	return dst
}
