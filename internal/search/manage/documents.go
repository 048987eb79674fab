package manage

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/index"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
)

const deleteService = "search.delete/1"

// buildPatience is how long DD waits for an index that is still being built.
const buildPatience = time.Minute

// deleteDocuments deletes the keys of an index on all shards.
func (m *Manager) deleteDocuments(x *core.Ctx, target *catalog.Index) error {
	x.PropagateNothing() // but the deletions
	err := m.o.Fanout.Run(context.Background(), x, fanout.Options{Writes: true}, func(round *fanout.Round) error {
		_, err := round.All(deleteService, requestFor(target))
		return err
	})
	if err != nil {
		return errtext.Phrase("%s. The index was kept, but "+errtext.MayHaveDeleted,
			strings.TrimSuffix(withCode(err).Error(), "."))
	}
	return nil
}

func (m *Manager) answerDelete(ctx context.Context, r *fanout.Request) ([]byte, error) {
	target, err := m.requested(r, core.KeyAccess|core.KeyDelete)
	if err != nil {
		return nil, err
	}
	reader, err := m.open(ctx, r, target, buildPatience)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	if !sameKeys(reader.Definition(), target.Definition) {
		return nil, errOtherDefinition
	}
	everything, err := query.Parse("*", reader.Definition(), query.Options{Dialect: 2})
	if err != nil {
		return nil, err
	}
	var failure error
	err = reader.View().Each(ctx, &index.Request{Query: everything}, func(hit *index.Hit) bool {
		failure = deleteIfCovered(ctx, r, reader, hit)
		return failure == nil
	})
	return nil, cmp.Or(failure, err)
}

// sameKeys is false if an index was dropped and created again for other keys.
func sameKeys(a, b *schema.Definition) bool {
	return a.On == b.On && a.Filter == b.Filter && slices.Equal(a.Prefixes, b.Prefixes)
}

// deleteIfCovered spares a key that has left the index while earlier ones were deleted.
func deleteIfCovered(ctx context.Context, r *fanout.Request, reader *indexer.Reader, hit *index.Hit) error {
	record, err := reader.Load(ctx, hit.Key, hit.Slot)
	if err != nil || record == nil {
		return err
	}
	if reader.Definition().Filter != "" {
		if document, _ := record.Document(); document == nil { // also if it cannot be indexed
			return nil
		}
	}
	return r.Delete(ctx, []byte(hit.Key))
}
