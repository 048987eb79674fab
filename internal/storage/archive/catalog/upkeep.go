package catalog

import (
	"context"
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// Audit is what a primary needs to know about its branch.
type Audit struct {
	Described  bool // the layout and the shared state of its last uploaded segment are there
	Restorable bool // a base and all later segments are there
	Copy       bool // another server continues the same data
	Superseded bool // a promoted region has taken over the shard
}

// copyWindow is for how long after its start a branch is compared with the other branches of its shard.
const copyWindow = 24 * time.Hour

// AuditBranch checks a primary's branch, which has been uploaded at least up to an offset. It lists the segments since
// the newest base. hasRegion means that a promotion may supersede the branch, which can happen at any age.
func AuditBranch(ctx context.Context, s store.Store, own format.Branch, uploaded int64, hasRegion bool) (Audit, error) {
	c, b := newCatalog(s, auditing), newBranch(own.Folder)
	b.likelyEnd = uploaded
	if err := c.open(ctx, []*branch{b}); err != nil {
		return Audit{}, err
	}
	result, err := c.audit(ctx, b, uploaded)
	settled := result.Restorable && b.lastTime()-b.Began > copyWindow.Milliseconds()
	if err != nil || len(b.runs) == 0 || settled && !hasRegion {
		return result, err
	}
	if err := c.openFolders(ctx, own.Lineage, own.Shard); err != nil {
		return Audit{}, err
	}
	compared, err := c.audit(ctx, b, uploaded)
	if settled {
		result.Superseded = compared.Superseded
		return result, err
	}
	return compared, err
}

func (c *Catalog) audit(ctx context.Context, b *branch, uploaded int64) (_ Audit, err error) {
	if err := c.seekAll(ctx, unbounded); err != nil {
		return Audit{}, err
	}
	for changed := true; changed; {
		c.judge()
		if changed, err = c.confirm(ctx, c.route(b, uploaded)); err != nil {
			return Audit{}, err
		}
	}
	if len(b.runs) == 0 {
		return Audit{}, nil
	}
	// The shared state of a later segment may have been uploaded during the listing.
	number := b.runs[0].layout
	for _, r := range b.runs {
		if r.from < uploaded && !r.assumed {
			number = r.layout
		}
	}
	err = c.readLayouts(ctx, b, number)
	l := b.layouts[number]
	return Audit{
		Described:  l != nil && (l.Shared == "" || slices.Contains(b.shared, l.Shared)),
		Restorable: c.route(b, uploaded) != nil,
		Copy:       b.copied,
		Superseded: b.superseded(),
	}, err
}

// ApplyRetention deletes the expired objects of the lineage of a primary's branch, and returns their number.
// It deletes nothing if that branch is a copy.
func ApplyRetention(ctx context.Context, s store.Store, own format.Branch, now time.Time, retention time.Duration) (int, error) {
	c := newCatalog(s, planning)
	c.now = now.UnixMilli()
	if err := c.openFolders(ctx, own.Lineage, ""); err != nil {
		return 0, err
	}
	if err := c.outline(ctx, unbounded); err != nil {
		return 0, err
	}
	if slices.ContainsFunc(c.branches, func(b *branch) bool { return b.Folder == own.Folder && b.copied }) {
		return 0, nil
	}
	return c.expire(ctx, retention)
}
