package labels

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"clusternode/internal/datatype/timeseries/series"
	"clusternode/keyspace"
	"clusternode/slots"
)

const (
	keysPerLock = 128  // keys that a build visits under one lock
	workPerLock = 2048 // lookups and comparisons that a query makes under one lock
)

var (
	errDropped  = errors.New("the index was dropped")
	errOverfull = errors.New("OOM TSDB: the label index cannot be built, because memory is far above maxmemory. Raise the limit or delete keys")
)

// A Locker gives a query access to one slot at a time.
type Locker interface {
	Lock(slots.Slot) error
	Unlock()
}

// Find returns the series of some slots that match a filter, ordered by name. They include expired
// keys, and may have changed by the time that the caller locks them.
func (all *Indexes) Find(ctx context.Context, l Locker, db int, within *slots.Set, f Filter) ([]Key, error) {
	for {
		ix, err := all.open(l, db)
		if ix == nil {
			return nil, err
		}
		if err := ix.build(l); err != nil {
			return nil, err
		}
		s := search{ctx: ctx, index: ix}
		if keys, err := s.run(within, f); err != errDropped {
			slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
			return slices.Compact(keys), err
		}
	}
}

// build adds the series that are older than the index.
func (ix *index) build(l Locker) error {
	for {
		ix.mu.RLock()
		rest := ix.unscanned
		ix.mu.RUnlock()
		if len(rest) == 0 {
			return nil
		}
		if ix.owner.Overfull(ix.db) {
			return errOverfull
		}
		if err := l.Lock(rest[0]); err != nil {
			return err
		}
		ix.update(func() {
			if len(ix.unscanned) == len(rest) { // otherwise another query has finished the slot
				ix.scanLocked(rest[0])
			}
		})
		l.Unlock()
	}
}

func (ix *index) scanLocked(slot slots.Slot) {
	done := true
	if part := ix.owner.KS.ExistingPart(ix.db, slot); part != nil {
		ix.cursor, done = part.Scan(ix.cursor, keysPerLock, func(e keyspace.Entry) {
			if v, ok := part.ValueOf(e, series.Type); ok {
				ix.table.set(slot, e.Key(), series.View(v).Labels())
			}
		})
	}
	if done {
		ix.unscanned, ix.cursor = ix.unscanned[1:], 0
	}
}

// search is one lookup in a complete index.
type search struct {
	ctx   context.Context
	index *index
	work  int // since the lock was taken
}

func (s *search) run(within *slots.Set, f Filter) (keys []Key, err error) {
	s.index.mu.RLock()
	defer s.index.mu.RUnlock()
	postings, err := s.narrowest(f)
	if err != nil {
		return nil, err
	}
	for _, p := range postings {
		for e := range p.members {
			if within.Has(e.Slot) && f.matchesEntry(e) {
				keys = append(keys, e.Key)
			}
			if err := s.spend(len(f) * len(e.postings)); err != nil {
				return nil, err
			}
		}
	}
	return keys, nil
}

// narrowest returns the postings of the condition that selects the fewest series.
func (s *search) narrowest(f Filter) (best []*posting, err error) {
	fewest := math.MaxInt
	for _, c := range f {
		if !c.selects() {
			continue
		}
		var postings []*posting
		members := 0
		for value := range c.values {
			if p := s.index.table.postings[label{c.name, value}]; p != nil {
				postings = append(postings, p)
				members += 1 + len(p.others)
			}
			if err := s.spend(1); err != nil {
				return nil, err
			}
		}
		if members < fewest {
			best, fewest = postings, members
		}
	}
	return best, nil
}

// spend counts work, and from time to time lets writers in.
func (s *search) spend(work int) (err error) {
	if s.work += work; s.work >= workPerLock {
		s.work = 0
		s.index.mu.RUnlock()
		err = s.ctx.Err()
		s.index.mu.RLock()
	}
	if err == nil && s.index.dropped {
		return errDropped
	}
	return err
}
