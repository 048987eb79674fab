package segment

import (
	"bytes"
	"iter"
	"slices"

	"clusternode/slots"
)

// A Part is a segment with its deletions and deadlines. The writer changes one Part for each segment,
// and queries read snapshots of it.
type Part struct {
	*Segment
	// LiveLength is the sum of the lengths of the live documents.
	LiveLength int64

	dead      pages    // a bitmap of deleted and hidden
	deleted   []uint32 // in the order of deletion, so an older snapshot has a prefix
	hidden    []uint32 // by Without
	deadlines deadlines

	liveBulk, deadBulk int64
	snapshot           *Part // nil after a change
}

// Snapshot returns an immutable copy. It adds no reference.
func (p *Part) Snapshot() *Part {
	if p.snapshot != nil {
		return p.snapshot
	}
	p.dead.share()
	p.deadlines.byDoc.share()
	p.deadlines.byPage.share()
	snapshot := *p
	if !p.Sealed() || p.amended != nil {
		snapshot.Segment = new(*p.Segment)
	}
	if !p.Sealed() {
		snapshot.values = slices.Clone(p.values)
	}
	if p.amended != nil {
		snapshot.amended = p.amended.snapshot()
	}
	p.snapshot = &snapshot
	return p.snapshot
}

// Live returns the number of live documents.
func (p *Part) Live() int { return p.Docs - len(p.deleted) - len(p.hidden) }

// IsLive reports whether a document is neither deleted nor hidden.
func (p *Part) IsLive(doc uint32) bool { return p.dead.get(doc/64)>>(doc%64)&1 == 0 }

// LiveDocs yields the live documents in ascending order.
func (p *Part) LiveDocs() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for doc := range uint32(p.Docs) {
			if p.IsLive(doc) && !yield(doc) {
				return
			}
		}
	}
}

// KeepLive removes the other documents from docs, in place.
func (p *Part) KeepLive(docs []uint32) []uint32 {
	if p.Live() == p.Docs {
		return docs
	}
	n := 0
	for _, doc := range docs {
		docs[n] = doc
		n += int(^p.dead.get(doc/64) >> (doc % 64) & 1)
	}
	return docs[:n]
}

// bulk is roughly proportional to the memory of a document.
func (s *Segment) bulk(doc uint32) int64 {
	n := 20 + int64(len(s.Key(doc))) + 3*int64(s.Length(doc))
	for field := range s.values {
		n += 2 * int64(len(s.values[field].at(doc)))
	}
	return n
}

// Waste estimates the fraction of the segment's memory that deleted documents occupy.
func (p *Part) Waste() float64 { return float64(p.deadBulk) / float64(max(1, p.deadBulk+p.liveBulk)) }

// HeapBytes returns the memory of the deletions and deadlines, and of the references to amendments.
func (p *Part) HeapBytes() int64 {
	pageCount := p.dead.allocated + p.deadlines.byDoc.allocated + p.deadlines.byPage.allocated + p.amended.pageCount()
	return heapBytes(p.deleted) + 8*pageWords*pageCount
}

// Delete deletes a live document.
func (p *Part) Delete(doc uint32) {
	p.markDead(doc)
	p.deleted = append(p.deleted, doc)
	p.SetDeadline(doc, 0)
	bulk := p.bulk(doc)
	p.liveBulk -= bulk
	p.deadBulk += bulk
	p.snapshot = nil
}

func (p *Part) markDead(doc uint32) {
	p.dead.set(doc/64, p.dead.get(doc/64)|1<<(doc%64))
	p.LiveLength -= int64(p.Length(doc))
}

// Without returns a snapshot like p in which these documents are hidden.
func (p *Part) Without(docs []uint32) *Part {
	if len(docs) == 0 {
		return p
	}
	rest := *p
	rest.hidden = slices.Clip(p.hidden)
	for _, doc := range docs {
		if rest.IsLive(doc) {
			rest.markDead(doc)
			rest.hidden = append(rest.hidden, doc)
		}
	}
	rest.dead.share()
	return &rest
}

// occupancy records that, after some deletions, the live documents below docs were all in these slots.
type occupancy struct {
	slots           *slots.Set
	docs, deletions int
}

// Restrict returns a snapshot like p in which the documents of other slots are hidden.
func (p *Part) Restrict(allowed *slots.Set) *Part {
	known := p.occupied.Load()
	if known == nil || known.deletions > len(p.deleted) || *known.slots != *allowed {
		known = &occupancy{slots: new(*allowed)}
	}
	var outside []uint32
	for doc := uint32(known.docs); int(doc) < p.Docs; doc++ {
		if !allowed.Has(p.Slot(doc)) && p.IsLive(doc) {
			outside = append(outside, doc)
		}
	}
	if known.docs < p.Docs && len(outside) == 0 && len(p.hidden) == 0 {
		p.occupied.Store(&occupancy{known.slots, p.Docs, len(p.deleted)})
	}
	return p.Without(outside)
}

// SetDeadline changes the deadline of a document, where 0 means none.
func (p *Part) SetDeadline(doc uint32, deadline int64) {
	if deadline < 0 {
		deadline = 1
	}
	if p.deadlines.byDoc.get(doc) != uint64(deadline) {
		p.deadlines.set(doc, uint64(deadline))
		p.snapshot = nil
	}
}

// Deadline returns what SetDeadline has set.
func (p *Part) Deadline(doc uint32) int64 { return int64(p.deadlines.byDoc.get(doc)) }

// Due yields the live documents whose deadline is not after now.
func (p *Part) Due(now int64) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		isDue := func(deadline uint64) bool { return deadline != 0 && int64(deadline) <= now }
		if !isDue(p.deadlines.first) {
			return
		}
		for n, page := range p.deadlines.byDoc.list {
			if !isDue(p.deadlines.byPage.get(uint32(n))) {
				continue
			}
			for i, deadline := range page {
				if doc := uint32(n*pageWords + i); isDue(deadline) && p.IsLive(doc) && !yield(doc) {
					return
				}
			}
		}
	}
}

// Address identifies a document in a list of parts.
type Address struct {
	Part int
	Doc  uint32
}

// FindKey returns the live document with a key.
func FindKey(parts []*Part, key []byte) (Address, bool) {
	hash := hashBytes(key)
	for i, p := range parts {
		if doc, ok := p.find(hash, func(doc uint32) bool { return bytes.Equal(p.Key(doc), key) }); ok && p.IsLive(doc) {
			return Address{i, doc}, true
		}
	}
	return Address{}, false
}

// FindRef returns the live document with a vector.
func FindRef(parts []*Part, field int, ref uint32) (Address, bool) {
	hash := hashRef(field, ref)
	for i, p := range parts {
		if doc, ok := p.find(hash, func(doc uint32) bool { return p.Value(field, doc).hasRef(ref) }); ok && p.IsLive(doc) {
			return Address{i, doc}, true
		}
	}
	return Address{}, false
}

func (v Value) hasRef(ref uint32) bool {
	for i := range v.Refs() {
		if v.Ref(i) == ref {
			return true
		}
	}
	return false
}
