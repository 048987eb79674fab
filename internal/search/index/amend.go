package index

import (
	"slices"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/schema"
)

// A document is long from these sizes of its text and tags on. Only long documents store the digests of
// their fields, and can be amended. Indexing a shorter one again costs no more than an amendment.
const (
	longBytes         = 256
	longBytesPerField = 16
)

func (ix *Index) isLong(doc *Document) bool {
	size := 0
	for i := range doc.Values {
		for _, s := range doc.Values[i].Strings {
			size += len(s)
		}
	}
	return size >= ix.longBytes
}

// Amendable reports whether a field of a long document can change without the document being indexed again.
func Amendable(field *schema.Field) bool {
	return field.Type == schema.Tag || field.Type == schema.Numeric || field.Type == schema.Geo || field.Type == schema.GeoShape
}

func (ix *Index) fieldDigests(doc *Document) segment.FieldDigests {
	ix.digests = ix.digests[:0]
	for i := range doc.Values {
		ix.digests = ix.digests.Append(doc.Values[i].Digest)
	}
	return ix.digests
}

// updateInPlace makes a stored document equal to doc, if it is so already or amendments suffice.
func (ix *Index) updateInPlace(part *segment.Part, stored uint32, doc *Document) bool {
	if part.Slot(stored) != doc.Slot { // the file is from a node with other pinned databases
		return false
	}
	differs := part.Digest(stored) != doc.Digest
	if differs && (ix.check(doc) != nil || !ix.canAmend(part.FieldDigests(stored), doc)) {
		return false
	}
	if ix.loaded.has(part, stored) && !ix.confirm(part, stored, doc) {
		return false
	}
	part.SetDeadline(stored, doc.Deadline)
	ix.unpublished = true
	if differs {
		ix.amend(part, stored, doc)
	}
	return true
}

func (ix *Index) canAmend(old segment.FieldDigests, doc *Document) bool {
	if len(old) == 0 {
		return false
	}
	for i := range doc.Values {
		if doc.Values[i].Digest != old.Of(i) && !Amendable(&ix.def.Fields[i]) {
			return false
		}
	}
	return true
}

func (ix *Index) amend(part *segment.Part, stored uint32, doc *Document) {
	old := part.FieldDigests(stored)
	var changed []int
	for i := range doc.Values {
		if doc.Values[i].Digest != old.Of(i) {
			changed = append(changed, i)
		}
	}
	if changed == nil {
		changed = []int{segment.NoField}
	}
	work := 0
	for n, i := range changed {
		change := segment.Amendment{Doc: stored, Field: i, Digest: doc.Digest, Score: doc.Score}
		if n == len(changed)-1 { // only the last row of a document is asked for them
			change.FieldDigests = ix.fieldDigests(doc)
		}
		if i == segment.NoField {
			work += part.Amend(&change, func(*segment.Buffer) {})
			continue
		}
		field, value := &ix.def.Fields[i], &doc.Values[i]
		ix.values[i] = appendColumn(ix.values[i][:0], field, value)
		change.Value = ix.values[i]
		work += part.Amend(&change, func(b *segment.Buffer) { addTerms(b, i, field, value) })
	}
	ix.noteWrite()
	ix.keepPace(work)
}

// CanPutFields reports whether the document with a key is long and has nothing that expires before now.
// If only Amendable fields of its key have changed, PutFields then needs no others.
func (ix *Index) CanPutFields(key []byte, now int64) bool {
	at, ok := segment.FindKey(ix.parts, key)
	if !ok {
		return false
	}
	part := ix.parts[at.Part]
	deadline := part.Deadline(at.Doc)
	return len(part.FieldDigests(at.Doc)) > 0 && !ix.loaded.has(part, at.Doc) && (deadline == 0 || deadline > now)
}

// PutFields is Put for a document that has only the values of some Amendable fields. The others keep what
// is stored. CanPutFields must be true.
func (ix *Index) PutFields(doc *Document, fields []int) error {
	if err := ix.check(doc); err != nil {
		ix.Delete(doc.Key)
		return err
	}
	at, _ := segment.FindKey(ix.parts, doc.Key)
	part := ix.parts[at.Part]
	stored := part.FieldDigests(at.Doc)
	for i := range doc.Values {
		if value := &doc.Values[i]; !slices.Contains(fields, i) {
			doc.Digest += stored.Of(i) - value.Digest
			value.Digest = stored.Of(i)
		}
	}
	ix.updateInPlace(part, at.Doc, doc)
	return nil
}
