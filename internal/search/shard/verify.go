package shard

import (
	"context"

	"clusternode/internal/search/index"
	"clusternode/internal/search/source"
	"clusternode/slots"
)

// verify compares a hit with the copy of its key, and updates it if they differ.
func (l *Local) verify(ctx context.Context, selection int, hit *index.Hit, record *source.Record) (state, error) {
	if l.reader.Unchanged() && l.inView(hit) {
		return loaded, nil
	}
	current, unindexable := record.Document()
	if current == nil || unindexable != nil {
		return gone, nil
	}
	if current.Digest == hit.Digest {
		return loaded, nil
	}
	r, err := l.privateRequest(ctx, selection, record)
	if err != nil {
		return gone, err
	}
	view := l.reader.View().Only([]*index.Document{current})
	defer view.Release()
	result, err := view.Search(ctx, r)
	if err != nil || len(result.Hits) == 0 {
		return gone, err
	}
	*hit = result.Hits[0]
	return changed, nil
}

func (l *Local) inView(hit *index.Hit) bool {
	if l.ownHits {
		return true
	}
	digest, ok := l.reader.View().Digest([]byte(hit.Key))
	return ok && digest == hit.Digest
}

// privateRequest prepares a selection for a private view, with the statistics of the whole index.
func (l *Local) privateRequest(ctx context.Context, selection int, record *source.Record) (*index.Request, error) {
	r, err := l.request(ctx, selection, func(context.Context, string, slots.Slot) (*source.Record, error) { return record, nil })
	if err != nil {
		return nil, err
	}
	if l.statistics == nil && r.NeedsStatistics() {
		if l.statistics, err = l.reader.View().Statistics(ctx, r); err != nil {
			return nil, err
		}
	}
	r.Statistics = l.statistics
	r.Limit = 1
	return r, nil
}
