package match

import (
	"slices"

	"clusternode/internal/search/index/postings"
)

// walker reads the lists of a term side by side.
type walker struct {
	heads   []listHead // the longest list is the last
	longest *listHead
	others  uint32 // the least document of the other heads
}

type listHead struct {
	doc    uint32
	cursor *postings.Cursor
	weight float64
}

// seekOthers moves the heads of the shorter lists to the first document from target on.
func (w *walker) seekOthers(target uint32) {
	w.others = postings.End
	for i := range len(w.heads) - 1 {
		head := &w.heads[i]
		if head.doc < target {
			head.doc = head.cursor.Advance(target)
		}
		w.others = min(w.others, head.doc)
	}
}

// near returns the heads that may be at a document.
func (w *walker) near(doc uint32) []listHead {
	if w.others == doc {
		return w.heads
	}
	return w.heads[len(w.heads)-1:]
}

// topOfPhrase works on one document at a time, so that the cursors are at its positions.
func (c *conjunction) topOfPhrase(collector Collector) (total int) {
	p := c.plan
	walkers, rarestFirst := c.startWalkers()
	docs := p.newList(tableRows)
	defer p.recycle(docs)
	for doc := uint32(0); p.spend(len(walkers)); doc++ {
		if doc = align(rarestFirst, doc); doc == postings.End {
			break
		}
		if !p.part.IsLive(doc) || !c.walkersFit(walkers, doc) {
			continue
		}
		total++
		for i := range walkers {
			p.table[i][len(docs)] = walkers[i].frequency(doc, p.maxFrequency)
		}
		if docs = append(docs, doc); len(docs) == tableRows {
			c.collectTable(docs, collector)
			docs = docs[:0]
		}
	}
	c.collectTable(docs, collector)
	return total
}

func (c *conjunction) startWalkers() (walkers, rarestFirst []*walker) {
	heads := c.plan.heads[:0]
	walkers, rarestFirst = make([]*walker, len(c.children)), make([]*walker, len(c.children))
	for rank, child := range c.rarestFirst {
		t, start := child.matcher.(*term), len(heads)
		for i := range t.current {
			cursor := c.plan.cursor(&t.current[i])
			heads = append(heads, listHead{cursor.Seek(0), cursor, t.current[i].weight})
		}
		rarestFirst[rank] = &walker{heads: heads[start:], longest: &heads[len(heads)-1]}
		rarestFirst[rank].seekOthers(0)
		walkers[slices.Index(c.children, child.matcher)] = rarestFirst[rank]
	}
	return walkers, rarestFirst
}

// align returns the first document from doc on that all walkers have.
func align(walkers []*walker, doc uint32) uint32 {
	for i := 0; i < len(walkers) && doc != postings.End; {
		w := walkers[i]
		if w.others < doc {
			w.seekOthers(doc)
		}
		if w.longest.doc < doc {
			w.longest.doc = w.longest.cursor.Advance(doc)
		}
		next := min(w.others, w.longest.doc)
		if i++; next != doc && i > 1 {
			i = 0
		}
		doc = next
	}
	return doc
}

func (c *conjunction) walkersFit(walkers []*walker, doc uint32) bool {
	c.windows = c.windows[:0]
	for i := range walkers {
		positions := c.located[i][:0]
		for _, head := range walkers[i].near(doc) {
			if head.doc == doc {
				positions = head.cursor.AppendPositions(positions)
			}
		}
		if len(positions) == 1 && cap(c.located[i]) > 0 { // the usual case needs neither sorting nor accounting
			c.windows = append(c.windows, positions)
		} else if c.setPositions(i, positions); !c.plan.spend(len(positions)) {
			return false
		}
	}
	return c.fits()
}

func (w *walker) frequency(doc, limit uint32) (sum float64) {
	for _, head := range w.near(doc) {
		if head.doc == doc {
			sum += head.weight * float64(min(head.cursor.Frequency(), limit))
		}
	}
	return sum
}
