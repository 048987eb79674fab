package match

import (
	"fmt"
	"slices"

	"clusternode/internal/search/index/postings"
)

const (
	// maxLists bounds the memory of a plan.
	maxLists = 1 << 21
	// listBytes estimates the memory of a list with its term.
	listBytes = 256
	// Beyond maxCursors in one part, lists take turns with one cursor.
	maxCursors = 1 << 14
)

type postingList struct {
	postings.List
	part   int
	weight float64 // of the field
	cursor *postings.Cursor
}

// anyList matches the documents that are in any of some posting lists.
type anyList struct {
	plan    *Plan
	lists   []postingList // ordered by part
	current []postingList // the shortest first
}

// holdLists counts the memory of n more posting lists.
func (p *Plan) holdLists(n int) {
	if p.lists += n; p.lists > maxLists {
		p.fail(fmt.Errorf("the query reads more than %d posting lists; use fewer terms or patterns", maxLists))
	}
	p.hold(0)
}

// hold reports the plan's memory, and some temporary bytes, in steps.
func (p *Plan) hold(temporary int) {
	const step, neighborBytes = 64 << 10, 32
	bytes := int64(temporary + p.lists*listBytes + p.positions*4 + p.inRanges*neighborBytes)
	if bytes > p.held+step && p.options.Hold != nil {
		p.held = bytes
		p.fail(p.options.Hold(bytes))
	}
}

func (a *anyList) add(part int, list postings.List, weight float64) {
	if list.Count == 0 {
		return
	}
	a.plan.holdLists(1)
	a.plan.spend(list.Count)
	a.lists = append(a.lists, postingList{List: list, part: part, weight: weight})
}

func (a *anyList) bind() (count int) {
	start := 0
	for start < len(a.lists) && a.lists[start].part < a.plan.partNumber {
		start++
	}
	end := start
	for ; end < len(a.lists) && a.lists[end].part == a.plan.partNumber; end++ {
		a.lists[end].cursor = nil
		count += a.lists[end].Count
	}
	a.current = a.lists[start:end]
	slices.SortFunc(a.current, func(x, y postingList) int { return x.Count - y.Count })
	return count
}

// cursor returns the cursor of a current list. It is valid until the next call.
func (p *Plan) cursor(list *postingList) *postings.Cursor {
	if list.cursor != nil {
		return list.cursor
	}
	return p.openCursor(list)
}

func (p *Plan) openCursor(list *postingList) *postings.Cursor {
	if p.usedCursors == maxCursors {
		p.sharedCursor.Reset(list.List)
		return &p.sharedCursor
	}
	if p.usedCursors == len(p.cursors) {
		p.cursors = append(p.cursors, new(postings.Cursor))
	}
	list.cursor = p.cursors[p.usedCursors]
	p.usedCursors++
	list.cursor.Reset(list.List)
	return list.cursor
}

func (a *anyList) all() []uint32 {
	u := union{Plan: a.plan}
	for i := 0; i < len(a.current) && u.err == nil; i++ {
		u.addPostings(a.current[i].List)
	}
	return u.finish()
}

func (a *anyList) keep(docs []uint32) []uint32 {
	p := a.plan
	found := p.zeros(len(docs))
	for l := 0; l < len(a.current) && p.spend(len(docs)); l++ {
		cursor := p.cursor(&a.current[l])
		for i := 0; i < len(docs); {
			hits, next := cursor.Join(docs, i, &p.room)
			for _, hit := range hits {
				found[hit.Index] = 1
			}
			i = next
		}
	}
	n := uint32(0)
	for i, doc := range docs {
		docs[n] = doc
		n += found[i]
	}
	p.recycle(found)
	return docs[:n]
}

// term matches a set of words, and scores them as if they were one.
type term struct {
	anyList
	tagField *int    // nil for words
	name     string  // identifies the set on all nodes
	weight   float64 // from the query
	rarity   float64 // the inverse document frequency
	factor   float64 // the weight times the rarity
	word     string  // for explanations
}
