package catalog

import (
	"slices"
	"time"

	"clusternode/slots"
)

// Loss says that slots got a new owner, and that nothing shows that it got their data too. The causes are cluster fix,
// CLUSTER ADDSLOTS and a primary that restarted empty.
type Loss struct {
	Slots  *slots.Set
	Before time.Time // as Request.Before, it selects the lost data
	// Reassigned is when the first of the slots got its new owner.
	Reassigned time.Time
	// MayBeMigration means that the whole lineage ends soon after the old owner's last upload. The source of a migration
	// looks like that until it has uploaded the release of the slots.
	MayBeMigration bool
}

// maxUploadLag is how far the uploads of a running shard may be behind those of the others.
const maxUploadLag = 30_000

// Losses returns the losses of a set of slots whose earlier data the archive still has, the newest first.
// A nil set stands for all slots.
func (l *Lineage) Losses(set *slots.Set) (losses []Loss) {
	index := map[*run]int{} // by the old owner's last run, because several shards may share its slots
	for _, class := range l.classes(set) {
		h := l.history(class.First).settled()
		for i := 1; i < len(h); i++ {
			last, owner, _ := h[:i].latest()
			if owner == nil || !l.lostBetween(h[:i], h[i]) || h[i+1:].resumes(h[i-1]) {
				continue
			}
			before := time.UnixMilli(min(h[i-1].end, h[i].start-1))
			reassigned := time.UnixMilli(h[i].start)
			if _, ok := index[last.run]; !ok {
				index[last.run] = len(losses)
				losses = append(losses, Loss{Slots: new(slots.Set), Before: before, Reassigned: reassigned, MayBeMigration: true})
			}
			loss := &losses[index[last.run]]
			loss.Slots.AddRange(class)
			if before.Before(loss.Before) {
				loss.Before = before
			}
			if reassigned.Before(loss.Reassigned) {
				loss.Reassigned = reassigned
			}
			loss.MayBeMigration = loss.MayBeMigration && l.mayBeMigration(h[i-1], h[i])
		}
	}
	slices.SortStableFunc(losses, func(a, b Loss) int { return b.Before.Compare(a.Before) })
	return losses
}

// resumes reports whether one of the tenures began with the data of an earlier one, as after a restart with its files.
func (h history) resumes(earlier *tenure) bool {
	return slices.ContainsFunc(h, func(t *tenure) bool { return t.first.Number == 0 && t.branch.Parent == earlier.branch.ReplID })
}

func (l *Lineage) mayBeMigration(old, next *tenure) bool {
	unfinished := !old.released && old.branch.end.Reason == ""
	return unfinished && old.branch.Shard != next.branch.Shard && l.Last.UnixMilli()-old.end <= maxUploadLag
}

// lostBetween reports whether next began without the data of the earlier owners.
func (l *Lineage) lostBetween(earlier history, next *tenure) bool {
	old, b := earlier[len(earlier)-1], next.branch
	isParent := func(t *tenure) bool { return t.branch.ReplID == b.Parent }
	switch {
	case b == old.branch, next.first.Number == 0 && slices.ContainsFunc(earlier, isParent):
		return false
	case b.Shard == old.branch.Shard: // a node that loads its files continues their replication offset
		return b.Restarted && b.Parent == "" && len(old.runs) > 0 && b.Fork < old.runs[len(old.runs)-1].to
	case next.first.Number > 0 && !next.imported(): // the change of owner has expired
		return false
	case old.ReleasedTo != "":
		return old.ReleasedTo != b.Shard && old.pause == nil
	case old.released:
		return old.pause == nil || l.unassigned(old, b.Shard)
	}
	return !l.crashedInMigration(old, next) && !l.survived(old.branch)
}

// unassigned reports whether a tenure that names no new owner ended with CLUSTER DELSLOTS. The other explanation is
// that slots migrated to several shards at once, so that a third shard got some of them.
func (l *Lineage) unassigned(t *tenure, heir string) bool {
	for _, b := range l.branches {
		if b.Shard == heir || b.Shard == t.branch.Shard {
			continue
		}
		for _, s := range b.spans {
			previous := b.layouts[s.Number-1]
			gained := previous != nil && s.Slots.Len() > previous.Slots.Len()
			if gained && max(s.Time-t.end, t.end-s.Time) <= maxSkew {
				return false
			}
		}
	}
	return t.ReleaseEpoch > 0
}

// survived reports whether a later branch of the same shard began with some of the slots that old had at its end.
func (l *Lineage) survived(old *branch) bool {
	owned := old.spans[len(old.spans)-1].Slots.Set
	return slices.ContainsFunc(l.branches, func(b *branch) bool {
		if b.Shard != old.Shard || b.Generation <= old.Generation || b.layouts[0] == nil {
			return false
		}
		rest := owned
		rest.Subtract(&b.layouts[0].Slots.Set)
		return rest != owned
	})
}
