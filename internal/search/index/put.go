package index

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

const (
	// These limit a document. They bound the memory of a buffer, and keep positions below 1<<31.
	maxTextBytes = 64 << 20
	maxValues    = 1 << 20

	// DefaultValueGap separates the positions of the strings of a JSON array. See SetValueGap.
	DefaultValueGap = 100
)

// SetValueGap sets the distance between the strings of a JSON array, which is from 1 to 1,000. The index must be empty.
func (ix *Index) SetValueGap(gap uint32) {
	ix.valueGap = gap
	ix.unpublished = true
}

// Put adds or replaces a document. It keeps the stored one if that can be brought up to date. After an
// error, the index has no document with this key.
func (ix *Index) Put(doc *Document) error {
	var old *segment.Part
	at, replaces := segment.FindKey(ix.parts, doc.Key)
	if replaces {
		old = ix.parts[at.Part]
		if ix.updateInPlace(old, at.Doc, doc) {
			return nil
		}
		if ix.loaded.has(old, at.Doc) { // it has no vectors to take over
			ix.delete(old, at.Doc, nil)
			old, replaces = nil, false
		}
	}
	language := stemLanguage(ix.def, doc)
	err := cmp.Or(ix.check(doc), ix.addLanguage(language))
	if err == nil {
		err = ix.putVectors(doc, old, at.Doc)
	}
	if err != nil {
		ix.Delete(doc.Key)
		return err
	}
	if replaces {
		ix.delete(old, at.Doc, ix.values)
	}
	if ix.buffer == nil {
		ix.buffer = segment.NewBuffer(ix.def, ix.allocator)
		ix.parts = append(ix.parts, &ix.buffer.Part)
	}
	workBefore := ix.buffer.Work()
	ix.add(doc, language)
	ix.noteWrite()
	ix.keepPace(ix.buffer.Work() - workBefore)
	return nil
}

func (ix *Index) check(doc *Document) error {
	if len(doc.Values) != len(ix.def.Fields) {
		return fmt.Errorf("the document has %d fields, but the schema has %d", len(doc.Values), len(ix.def.Fields))
	}
	if math.IsNaN(doc.Score) || math.IsInf(doc.Score, 0) {
		return errors.New("the score of the document is not a finite number")
	}
	size, count := 0, 0
	for i := range doc.Values {
		value := &doc.Values[i]
		count += len(value.Strings) + len(value.Numbers) + len(value.Points) + len(value.Vectors)
		for _, s := range value.Strings {
			size += len(s)
		}
		if slices.ContainsFunc(value.Numbers, math.IsNaN) {
			return fmt.Errorf("the value of %s is not a number", ix.def.Fields[i].Name)
		}
	}
	if size > maxTextBytes || count > maxValues {
		return fmt.Errorf("the document has more than %d bytes of text and tags, or more than %d values", maxTextBytes, maxValues)
	}
	return nil
}

func (ix *Index) addLanguage(language string) error {
	if slices.Contains(ix.languages, language) {
		return nil
	}
	if language != "" && (!text.KnownLanguage(language) || language != text.Fold(language)) {
		return fmt.Errorf("the language %.32q is not supported", language)
	}
	ix.languages = append(ix.languages, language)
	return nil
}

// add writes a document to the buffer. The references of its vectors are already in ix.values.
func (ix *Index) add(doc *Document, language string) {
	b := ix.buffer
	b.Begin(language)
	ix.words.splits = splitsWords(ix.def, doc)
	position := uint32(0)
	for i := range doc.Values {
		field, value := &ix.def.Fields[i], &doc.Values[i]
		if field.Type != schema.Vector {
			ix.values[i] = appendColumn(ix.values[i][:0], field, value)
		}
		addTerms(b, i, field, value)
		if field.Type == schema.Text && !field.NoIndex {
			position = ix.addText(i, value.Strings, position)
		}
	}
	row := segment.Row{Key: doc.Key, Slot: doc.Slot, Digest: doc.Digest, Score: doc.Score, Deadline: doc.Deadline, Values: ix.values}
	if ix.isLong(doc) {
		row.FieldDigests = ix.fieldDigests(doc)
	}
	b.End(&row)
}

// addTerms adds the terms of a field that are not words.
func addTerms(b *segment.Buffer, i int, field *schema.Field, value *Value) {
	if !value.Present && field.IndexMissing {
		b.AddMissing(i)
	}
	if field.NoIndex {
		return
	}
	switch field.Type {
	case schema.Tag:
		for _, s := range value.Strings {
			text.EachTag(field, s, func(tag []byte) { b.AddTag(i, tag) })
		}
	case schema.GeoShape:
		addCells(b, i, field, value)
	case schema.Numeric:
		for _, n := range value.Numbers {
			b.AddNumber(i, n)
		}
	case schema.Geo:
		for _, point := range value.Points {
			b.AddNumber(i, segment.Band(point.Lat))
		}
	}
}

// addText returns the next position. Positions continue from field to field, and stop words have none.
func (ix *Index) addText(field int, values [][]byte, position uint32) uint32 {
	for i, value := range values {
		if i > 0 {
			position += ix.valueGap - 1
		}
		if len(value) == 0 && ix.def.Fields[field].IndexEmpty {
			ix.buffer.AddWord(field, nil, position)
			position++
		}
		for ix.tokens.Reset(value); ix.tokens.Next(); {
			if !ix.isStopWord(ix.tokens.Word) {
				position = ix.addToken(field, value, position)
			}
		}
	}
	ix.tokens.Reset(nil)
	return position
}

// HasColumn reports whether the index has the values of a field, for sorting and for Hit.Column.
func HasColumn(field *schema.Field) bool {
	return field.Type != schema.Vector && field.Type != schema.GeoShape && (field.Type != schema.Text || field.Sortable)
}

func appendColumn(dst segment.Value, field *schema.Field, value *Value) segment.Value {
	for _, n := range value.Numbers {
		dst = dst.AppendNumber(n)
	}
	for _, point := range value.Points {
		dst = dst.AppendNumber(point.Lon).AppendNumber(point.Lat)
	}
	switch {
	case field.Type == schema.GeoShape:
		return appendShapes(dst, value)
	case len(value.Strings) == 0 || !HasColumn(field):
		return dst
	case field.Sortable && !field.Unnormalized && !field.CaseSensitive:
		return text.AppendFolded(dst.StartText(), value.Strings[0])
	}
	return append(dst.StartText(), value.Strings[0]...)
}
