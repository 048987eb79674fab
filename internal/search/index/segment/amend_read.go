package segment

import (
	"slices"
	"sync"

	"clusternode/internal/search/index/postings"
)

// amendedDocs returns the sorted documents that the rows of a log's list still describe.
func (a *amendments) amendedDocs(rows postings.List) []uint32 {
	return a.currentDocs(rows.AppendDocs(nil))
}

// currentDocs replaces rows of the log by their documents, and drops the rows that later ones have replaced.
func (a *amendments) currentDocs(rows []uint32) []uint32 {
	docs := rows[:0]
	for _, row := range rows {
		if int(row) >= a.log.Docs {
			continue
		}
		if doc, field := a.target(row); a.fields[field].rows.get(doc) == uint64(row)+1 {
			docs = append(docs, doc)
		}
	}
	slices.Sort(docs)
	return docs
}

// amendList returns a list without the documents whose field is amended, and with the added ones.
func (s *Segment) amendList(stored postings.List, field *amendedField, added []uint32) postings.List {
	builder := listBuilders.Get().(*listBuilder)
	defer listBuilders.Put(builder)
	builder.chain.docs = stored.AppendDocs(builder.chain.docs[:0])
	kept := slices.DeleteFunc(builder.chain.docs, field.has)
	if len(kept) == stored.Count && len(added) == 0 {
		return stored
	}
	e := builder.start(s)
	for len(kept)+len(added) > 0 {
		next := &kept
		if len(kept) == 0 || len(added) > 0 && added[0] < kept[0] {
			next = &added
		}
		e.Add((*next)[0], 1, nil)
		*next = (*next)[1:]
	}
	return builder.finish()
}

// amendedExact is exact for a term of a field that may have amendments.
func (f *Finder) amendedExact(s *Segment, field int) postings.List {
	stored, amended := f.exact(s), s.amended.field(field)
	if amended == nil {
		return stored
	}
	cache, cached := s.amended.lists, s.Sealed() && stored.Count >= minCachedList
	if cached {
		if list, ok := cache.get(f.prefix, amended.count); ok {
			return list
		}
	}
	list := s.amendList(stored, amended, s.amended.amendedDocs(f.exact(s.amended.log)))
	if cached {
		cache.put(f.prefix, amended.count, list, s.Bytes()/cacheShare)
	}
	return list
}

// scanAmended is scan for the terms of a field that may have amendments. It visits a term a second time
// for the documents that an amendment has given it.
func (f *Finder) scanAmended(s *Segment, field int, visit func(term []byte) bool) {
	amended := s.amended.field(field)
	if amended == nil {
		f.scan(s, false, visit)
		return
	}
	defer func() { f.term.amended = nil }()
	more := f.scan(s, false, func(term []byte) bool {
		f.term.amended = nil
		if stored := f.term.List(); stored.Count <= amended.count && f.allAmended(stored, amended) {
			return true
		}
		f.term.amended = s
		return visit(term)
	})
	if !more {
		return
	}
	f.term.amended = nil
	f.scan(s.amended.log, false, func(term []byte) bool {
		f.term.list = s.amendList(postings.List{}, amended, s.amended.amendedDocs(f.term.List()))
		f.term.snapshot = nil
		more := f.term.list.Count == 0 || visit(term)
		f.term.snapshot = s.amended.log
		return more
	})
}

func (f *Finder) allAmended(list postings.List, field *amendedField) bool {
	f.docs = list.AppendDocs(f.docs[:0])
	return !slices.ContainsFunc(f.docs, func(doc uint32) bool { return !field.has(doc) })
}

const (
	minCachedList = 1024
	// cacheShare bounds a listCache to this fraction of its segment.
	cacheShare = 32
)

// listCache keeps long amended lists until their field is amended again.
type listCache struct {
	mu     sync.Mutex
	byTerm map[string]cachedList
	bytes  int64
}

type cachedList struct {
	postings.List
	amendments int
}

func (c *listCache) get(term []byte, amendments int) (postings.List, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.byTerm[string(term)]
	return known.List, known.amendments == amendments
}

func (c *listCache) put(term []byte, amendments int, list postings.List, limit int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	size := int64(len(term) + len(list.Data))
	if c.byTerm == nil || c.bytes+size > limit {
		c.byTerm, c.bytes = map[string]cachedList{}, 0
	}
	c.byTerm[string(term)] = cachedList{list, amendments}
	c.bytes += size
}
