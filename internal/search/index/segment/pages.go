package segment

import "slices"

const pageWords = 512

type page [pageWords]uint64

// pages is a sparse array of words with cheap snapshots. The first write to a page after a snapshot
// copies that page.
type pages struct {
	list      []*page
	owned     []bool // nil while a snapshot shares the list
	allocated int64
}

func (p *pages) get(i uint32) uint64 {
	if n := int(i / pageWords); n < len(p.list) && p.list[n] != nil {
		return p.list[n][i%pageWords]
	}
	return 0
}

func (p *pages) set(i uint32, word uint64) {
	if p.owned == nil {
		p.list, p.owned = slices.Clone(p.list), make([]bool, len(p.list))
	}
	n := int(i / pageWords)
	for len(p.list) <= n {
		p.list, p.owned = append(p.list, nil), append(p.owned, false)
	}
	if !p.owned[n] {
		fresh := new(page)
		if p.list[n] != nil {
			*fresh = *p.list[n]
		} else {
			p.allocated++
		}
		p.list[n], p.owned[n] = fresh, true
	}
	p.list[n][i%pageWords] = word
}

// share must be called before p is copied.
func (p *pages) share() { p.owned = nil }

// earlier returns the earlier of two deadlines, of which 0 means never.
func earlier(a, b uint64) uint64 { return min(a-1, b-1) + 1 }

// earliest returns the earliest deadline, given that none is before floor.
func earliest(floor uint64, list ...*page) (first uint64) {
	for _, p := range list {
		for i := 0; p != nil && i < pageWords && first != floor; i++ {
			first = earlier(first, p[i])
		}
	}
	return first
}

// deadlines has the deadline of each document, of each page of documents, and of all.
type deadlines struct {
	byDoc, byPage pages
	first         uint64
}

func (d *deadlines) set(doc uint32, deadline uint64) {
	old, n := d.byDoc.get(doc), doc/pageWords
	d.byDoc.set(doc, deadline)
	postponed := earlier(old, deadline) != deadline
	first := earlier(d.byPage.get(n), deadline)
	if postponed && old == first {
		first = earliest(old, d.byDoc.list[n])
	}
	if first == d.byPage.get(n) {
		return
	}
	d.byPage.set(n, first)
	if postponed && old == d.first {
		d.first = earliest(old, d.byPage.list...)
	} else {
		d.first = earlier(d.first, deadline)
	}
}
