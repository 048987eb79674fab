package labels

import (
	"iter"

	"clusternode/slots"
)

// Estimates of the bytes on the Go heap, with the places in maps but without the strings.
const (
	entryBytes   = 120
	postingBytes = 128
	memberBytes  = 40
)

// Key names a series.
type Key struct {
	Name string
	Slot slots.Slot
}

// An entry is a series.
type entry struct {
	Key
	postings       []*posting
	previous, next *entry // in its slot
}

type label struct{ name, value string }

// A posting has the series with one label. Many labels are unique, and need no map.
type posting struct {
	label
	first  *entry
	others map[*entry]struct{}
	update uint64 // the last one that has used it
}

// members allows changes between its steps, and yields each series that stays a member.
func (p *posting) members(yield func(*entry) bool) {
	if p.first != nil && !yield(p.first) {
		return
	}
	for e := range p.others {
		if !yield(e) {
			return
		}
	}
}

// table is an inverted index without a lock.
type table struct {
	entries  map[string]*entry
	bySlot   map[slots.Slot]*entry
	postings map[label]*posting
	updates  uint64
	bytes    int64
}

func newTable() table {
	return table{entries: map[string]*entry{}, bySlot: map[slots.Slot]*entry{}, postings: map[label]*posting{}}
}

// set records the labels of a series. It leaves the postings of unchanged labels alone, because a
// query may be in the middle of one.
func (t *table) set(slot slots.Slot, key []byte, labels iter.Seq2[[]byte, []byte]) {
	e := t.entries[string(key)]
	if e == nil {
		e = t.add(Key{string(key), slot})
	}
	t.updates++
	old := e.postings
	e.postings = make([]*posting, 0, len(old))
	for name, value := range labels {
		p := t.postings[label{string(name), string(value)}]
		if p == nil {
			p = &posting{label: label{string(name), string(value)}, first: e}
			t.postings[p.label] = p
			t.bytes += p.size()
		}
		if p.update == t.updates { // a repeated label
			continue
		}
		p.update = t.updates
		e.postings = append(e.postings, p)
		if p.first != e {
			if p.others == nil {
				p.others = map[*entry]struct{}{}
			}
			p.others[e] = struct{}{}
		}
	}
	for _, p := range old {
		if p.update != t.updates {
			t.leave(p, e)
		}
	}
	t.bytes += memberBytes * int64(len(e.postings)-len(old))
}

func (p *posting) size() int64 { return int64(postingBytes + len(p.name) + len(p.value)) }

func (t *table) add(key Key) *entry {
	e := &entry{Key: key, next: t.bySlot[key.Slot]}
	if e.next != nil {
		e.next.previous = e
	}
	t.entries[key.Name], t.bySlot[key.Slot] = e, e
	t.bytes += int64(entryBytes + len(key.Name))
	return e
}

func (t *table) leave(p *posting, e *entry) {
	if p.first == e {
		p.first = nil
	} else if delete(p.others, e); len(p.others) == 0 {
		p.others = nil
	}
	if p.first == nil && p.others == nil {
		delete(t.postings, p.label)
		t.bytes -= p.size()
	}
}

func (t *table) clearSlot(slot slots.Slot) {
	for e := t.bySlot[slot]; e != nil; e = e.next {
		t.remove(e)
	}
}

func (t *table) remove(e *entry) {
	for _, p := range e.postings {
		t.leave(p, e)
	}
	if e.next != nil {
		e.next.previous = e.previous
	}
	switch {
	case e.previous != nil:
		e.previous.next = e.next
	case e.next != nil:
		t.bySlot[e.Slot] = e.next
	default:
		delete(t.bySlot, e.Slot)
	}
	delete(t.entries, e.Name)
	t.bytes -= int64(entryBytes + len(e.Name) + memberBytes*len(e.postings))
}
