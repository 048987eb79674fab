package segment

import (
	"slices"
	"sync"
)

// These bound the memory of a countCache to about a byte for each document.
const (
	docsPerCount = 128
	maxCountName = 64
)

// countCache remembers how many live documents the frequent terms of queries have. Counting them takes
// a pass over their lists, which a selective query would otherwise mostly skip.
type countCache struct {
	mu     sync.Mutex
	byName map[string]count
}

type count struct{ live, deletions int }

// RememberCount records the number of live documents in a set, which the name must determine.
func (p *Part) RememberCount(name string, live int) {
	if !p.Sealed() || len(p.hidden) > 0 || len(name) > maxCountName {
		return
	}
	c := &p.counts
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil || len(c.byName) > p.Docs/docsPerCount {
		c.byName = map[string]count{}
	}
	c.byName[name] = count{live, len(p.deleted)}
}

// RecallCount returns a remembered count, and the sorted documents that have been deleted or hidden
// since. It fails if there are more than limit of those.
func (p *Part) RecallCount(name string, limit int) (live int, gone []uint32, ok bool) {
	p.counts.mu.Lock()
	known, ok := p.counts.byName[name]
	p.counts.mu.Unlock()
	if newer := len(p.deleted) - known.deletions; !ok || newer < 0 || newer+len(p.hidden) > limit {
		return 0, nil, false
	}
	gone = slices.Concat(p.deleted[known.deletions:], p.hidden)
	slices.Sort(gone)
	return known.live, gone, true
}
