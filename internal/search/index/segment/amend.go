package segment

import (
	"iter"
	"slices"

	"clusternode/internal/search/schema"
)

// NoField is the field of an amendment that changes only the score or the digests of a document.
const NoField = -1

// amendments are newer values for TAG, NUMERIC and GEO fields of a segment's documents. The methods of
// Segment and Finder apply them, and a merge writes them into its result.
type amendments struct {
	// log has one row for each amendment, with the new terms and the new value of one field. The key of
	// a row names the document and the field.
	log *Segment
	// newest and amendedField.rows map a document to its last row plus one.
	newest pages
	fields []amendedField
	lists  *listCache
}

type amendedField struct {
	rows  pages
	count int
}

// logSchema gives the log its single column.
var logSchema = &schema.Definition{Fields: make([]schema.Field, 1)}

// An Amendment replaces what a document has in one field.
type Amendment struct {
	Doc   uint32
	Field int
	Value Value
	// These describe the whole document afterwards.
	Digest       uint64
	Score        float64
	FieldDigests FieldDigests
}

// Amend changes a live document without touching its words. addTerms must add the field's new terms. It
// returns the work that it has added, like Buffer.Work.
func (p *Part) Amend(change *Amendment, addTerms func(*Buffer)) (work int) {
	a := p.ownAmendments()
	log := a.log.buffer
	row, workBefore := uint64(log.Docs), log.Work()
	log.Begin("")
	addTerms(log)
	key := le.AppendUint32(le.AppendUint32(make([]byte, 0, 8), change.Doc), uint32(change.Field))
	log.End(&Row{Key: key, Digest: change.Digest, Score: change.Score, FieldDigests: change.FieldDigests, Values: []Value{change.Value}})

	a.newest.set(change.Doc, row+1)
	if change.Field != NoField {
		for len(a.fields) <= change.Field {
			a.fields = append(a.fields, amendedField{})
		}
		a.fields[change.Field].rows.set(change.Doc, row+1)
		a.fields[change.Field].count++
	}
	p.MaxScore = max(p.MaxScore, change.Score)
	p.snapshot = nil
	return log.Work() - workBefore
}

func (p *Part) ownAmendments() *amendments {
	if p.amended == nil {
		if p.Sealed() { // earlier snapshots share the Segment
			p.Segment = new(*p.Segment)
		}
		log := NewBuffer(logSchema, p.allocator)
		p.storage.log = log.storage
		p.amended = &amendments{log: log.Segment, lists: new(listCache)}
	}
	return p.amended
}

func (a *amendments) snapshot() *amendments {
	a.newest.share()
	for i := range a.fields {
		a.fields[i].rows.share()
	}
	return &amendments{log: a.log.buffer.Snapshot().Segment, newest: a.newest, fields: slices.Clone(a.fields), lists: a.lists}
}

// target returns what a row amends.
func (a *amendments) target(row uint32) (doc uint32, field int) {
	key := a.log.keys.at(row)
	return le.Uint32(key), int(int32(le.Uint32(key[4:])))
}

// field returns nil if no document has an amendment of the field. It accepts a nil receiver.
func (a *amendments) field(field int) *amendedField {
	if a == nil || field >= len(a.fields) || a.fields[field].count == 0 {
		return nil
	}
	return &a.fields[field]
}

func (f *amendedField) has(doc uint32) bool { return f != nil && f.rows.get(doc) != 0 }

// locate returns the segment and the row that have the current score and digests of a document.
func (s *Segment) locate(doc uint32) (*Segment, uint32) {
	if s.amended != nil {
		if row := s.amended.newest.get(doc); row != 0 {
			return s.amended.log, uint32(row - 1)
		}
	}
	return s, doc
}

// Amendments returns the number of amendments of a field.
func (s *Segment) Amendments(field int) int {
	if f := s.amended.field(field); f != nil {
		return f.count
	}
	return 0
}

// AmendedValues yields the amendments of a field, including those that later ones have replaced.
func (s *Segment) AmendedValues(field int) iter.Seq2[uint32, Value] {
	return func(yield func(uint32, Value) bool) {
		a := s.amended
		if a.field(field) == nil {
			return
		}
		for row := range uint32(a.log.Docs) {
			if doc, amended := a.target(row); amended == field && !yield(doc, a.log.values[0].at(row)) {
				return
			}
		}
	}
}

// AmendmentBytes returns the memory that a merge would free. Bytes does not include it.
func (s *Segment) AmendmentBytes() int64 {
	if s.amended == nil {
		return 0
	}
	return s.amended.log.Bytes()
}

func (a *amendments) pageCount() (n int64) {
	if a == nil {
		return 0
	}
	for i := range a.fields {
		n += a.fields[i].rows.allocated
	}
	return n + a.newest.allocated
}

// replay applies the rows from first on to the result of a merge.
func (a *amendments) replay(first uint32, numbers []uint32, result *Part) {
	log := a.log.buffer
	terms := make([][]int32, uint32(log.Docs)-first)
	for id, term := range log.terms {
		for at := term.last; at != none && log.occurrences[at].doc >= first; at = log.occurrences[at].previous {
			i := log.occurrences[at].doc - first
			terms[i] = append(terms[i], int32(id))
		}
	}
	for i, ids := range terms {
		row := first + uint32(i)
		doc, field := a.target(row)
		change := Amendment{
			Doc: numbers[doc], Field: field, Value: log.Value(0, row),
			Digest: log.Digest(row), Score: log.Score(row), FieldDigests: log.FieldDigests(row),
		}
		result.Amend(&change, func(b *Buffer) {
			for _, id := range ids {
				b.addTerm(append(b.scratch[:0], log.term(id)...))
			}
		})
	}
}
