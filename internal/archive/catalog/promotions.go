package catalog

import "slices"

// After the promotion of a standby region, the old region may go on alone and upload to the same lineage, with any
// epochs. Its branches end, as far as restores are concerned, when the first branch of a later promotion begins. So
// tenures of different promotions never overlap, and their epochs are never compared.

// findSuperseded sets supersededAt of the branches.
func (l *Lineage) findSuperseded() {
	var firsts []*branch // each began a higher promotion than all before it
	for _, b := range l.branches {
		if b.Promotion > 0 && (len(firsts) == 0 || b.Promotion > firsts[len(firsts)-1].Promotion) {
			firsts = append(firsts, b)
		}
	}
	for _, b := range l.branches {
		b.supersededAt = 0
		if i := slices.IndexFunc(firsts, func(first *branch) bool { return first.Promotion > b.Promotion }); i >= 0 && len(b.layouts) > 0 {
			b.supersededAt = firsts[i].Began
		}
	}
}

// superseded reports whether the lineage has a branch of a later promotion.
func (b *branch) superseded() bool { return b.supersededAt != 0 }

// clip limits a time to the last one at which the branch counts.
func (b *branch) clip(time int64) int64 {
	if b.superseded() {
		return min(time, b.supersededAt-1)
	}
	return time
}

// counts reports whether a time is before the promotion that has superseded the branch, if there is one.
func (b *branch) counts(time int64) bool { return b.clip(time) == time }

// showsPromotion reports whether the layouts of b must stay, because they say when an old region's branch ceased to count.
func (b *branch) showsPromotion() bool {
	return slices.ContainsFunc(b.lineage.branches, func(old *branch) bool {
		return old.supersededAt == b.Began && !old.counts(old.lastTime())
	})
}
