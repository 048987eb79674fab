package catalog

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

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

// promotionInfix separates the ID of a lineage from the last promotion that counts in it.
const promotionInfix = "-promotion-"

// LineageUpTo names a lineage as it would be without the branches of later promotions.
func LineageUpTo(folder string, promotion uint64) string {
	return folder + promotionInfix + strconv.FormatUint(promotion, 10)
}

// dropLaterPromotions removes the branches that a name from LineageUpTo leaves out. It ignores other names.
func (c *Catalog) dropLaterPromotions(id string) {
	_, rest, _ := strings.Cut(id, promotionInfix)
	number, _, _ := strings.Cut(rest, "-") // it may have copies
	last, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return
	}
	c.suffix = LineageUpTo("", last)
	c.branches = slices.DeleteFunc(c.branches, func(b *branch) bool { return b.Promotion > last })
}

// outlives is for how long an old region must go on after a point before that is reported. It exceeds the time between
// the marks of an idle shard.
const outlives = 30 * time.Second

// runsBeside is for how long an old region must go on after a promotion before that is reported, even if the promoted
// region has later points. Those may be the idle marks of a drill.
const runsBeside = 10 * time.Minute

// Outlived returns the lineage that has the data of a superseded region, if that region went on well after the last
// point of l, or long after the promotion. Otherwise it returns "".
func (l *Lineage) Outlived() string { return l.outlivedAt(l.Last.UnixMilli(), unbounded) }

// outlivedAt is like Outlived, for the time of the point that was chosen for a wanted time.
func (l *Lineage) outlivedAt(chosen, wanted int64) (id string) {
	var last int64
	for _, b := range l.branches {
		wentOn := b.lastTime() > min(chosen+outlives.Milliseconds(), b.supersededAt+runsBeside.Milliseconds())
		if !b.counts(wanted) && wentOn && b.lastTime() > last {
			id, last = LineageUpTo(b.Lineage, b.Promotion), b.lastTime()
		}
	}
	return id
}
