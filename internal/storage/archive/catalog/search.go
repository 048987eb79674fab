package catalog

import (
	"context"
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// LoadStreams lists the segments since a time, for a search of their commands. lineage is as in Options. The catalog
// ignores base snapshots, so its periods say where the streams are complete, and it cannot plan a restore.
func LoadStreams(ctx context.Context, s store.Store, lineage string, since time.Time) (*Catalog, error) {
	c := newCatalog(s, searching)
	c.since = since.UnixMilli()
	if err := c.openLineage(ctx, lineage); err != nil {
		return nil, err
	}
	start := c.since - maxSkew // includes both sides of a change of owner
	err := each(ctx, c.branches, func(ctx context.Context, b *branch) error {
		if err := c.seek(ctx, b, start); err != nil {
			return err
		}
		for len(b.stretches) > 1 && len(b.stretches[1].runs) > 0 && b.stretches[1].first().Time <= start {
			b.stretches = b.stretches[1:]
		}
		if _, err := c.listRange(ctx, b, 0, unbounded); err != nil {
			return err
		}
		rest := b.stretches[0]
		for len(rest.runs) > 1 && rest.runs[1].start <= start {
			rest.runs = rest.runs[1:]
		}
		if len(rest.runs) == 0 {
			return nil
		}
		return c.readLayouts(ctx, b, rest.runs[0].layout)
	})
	if err != nil {
		return nil, err
	}
	c.judge()
	return c, nil
}

// flushHints collects what the names of a branch's segments say about flushes. They are listed in any order.
type flushHints struct {
	possible []format.Name
	cleared  map[segmentEnd]bool
}

type segmentEnd struct {
	writer string
	offset int64
}

func (f *flushHints) add(n format.Name) {
	hint, writer := format.ParseSegmentID(n.ID)
	if hint&format.NoFlush == 0 {
		f.possible = append(f.possible, n)
	}
	if hint&format.NoFlushInPrevious != 0 {
		if f.cleared == nil {
			f.cleared = map[segmentEnd]bool{}
		}
		f.cleared[segmentEnd{writer, n.Offset}] = true
	}
}

// PossibleFlushes returns the segments of LoadStreams that are not known to be free of FLUSHALL and FLUSHDB.
func (l *Lineage) PossibleFlushes() (names []format.Name) {
	for _, b := range l.branches {
		for _, n := range b.flushes.possible {
			if _, writer := format.ParseSegmentID(n.ID); !b.flushes.cleared[segmentEnd{writer, n.To}] && b.counts(n.Start) {
				names = append(names, n)
			}
		}
	}
	return names
}

// SharedStates returns an object for each shared state of the time that LoadStreams has listed.
func (l *Lineage) SharedStates() (names []string) {
	var ids []string
	for _, b := range l.branches {
		for _, s := range b.spans {
			if s.Shared != "" && len(s.runs) > 0 && b.lastTime() >= l.catalog.since && !slices.Contains(ids, s.Shared) {
				ids = append(ids, s.Shared)
				names = append(names, l.sharedOf(b, s.Shared))
			}
		}
	}
	return names
}

// IdleInterval returns the longest time for which a healthy shard without writes uploads nothing.
func (l *Lineage) IdleInterval() (longest time.Duration) {
	for _, b := range l.branches {
		for _, s := range b.spans {
			longest = max(longest, time.Duration(s.IdleInterval)*time.Millisecond)
		}
	}
	return longest
}
