package catalog

import (
	"context"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/internal/archive/store"
)

// AuditBranch checks a primary's branch, which has been uploaded at least up to an offset.
func AuditBranch(ctx context.Context, s store.Store, own format.Branch, uploaded int64) (Audit, error) {
	c, err := Load(ctx, s, Options{Lineage: own.Lineage, Shard: own.Shard})
	if err != nil {
		return Audit{}, err
	}
	return c.Audit(own.Folder, uploaded), nil
}

// ApplyRetention deletes the expired objects of the lineage of a primary's branch, and returns their number.
// It deletes nothing if that branch is a copy.
func ApplyRetention(ctx context.Context, s store.Store, own format.Branch, now time.Time, retention time.Duration) (int, error) {
	c, err := Load(ctx, s, Options{Lineage: own.Lineage})
	if err != nil || c.Audit(own.Folder, 0).Copy {
		return 0, err
	}
	return c.Expire(ctx, now, retention)
}
