package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/slots"
)

// SlotTime is the restore point of some slots of an archive.
type SlotTime struct {
	Slots *slots.Set
	At    time.Time
}

// planBySlot is Lineage.Plan with a time for each slot, unless times is empty. The latest points of shards differ, so
// no single time can repeat a restore that has used them.
func planBySlot(ctx context.Context, l *catalog.Lineage, request catalog.Request, times []SlotTime) (*catalog.Plan, error) {
	if len(times) == 0 {
		return l.Plan(ctx, request)
	}
	whole, rest := new(catalog.Plan), *request.Slots
	newestFirst := slices.SortedFunc(slices.Values(times), func(a, b SlotTime) int { return b.At.Compare(a.At) })
	for _, t := range newestFirst {
		own := rest
		rest.Subtract(t.Slots)
		own.Subtract(&rest)
		if own.Empty() {
			continue
		}
		request.At = t.At
		request.Slots = &own
		part, err := l.Plan(ctx, request)
		if err != nil {
			return nil, err
		}
		whole.Sources = append(whole.Sources, part.Sources...)
		whole.Shared = cmp.Or(whole.Shared, part.Shared)
	}
	if !rest.Empty() {
		return nil, fmt.Errorf("--at gives no time for slots %s", shortSlots(&rest))
	}
	return whole, nil
}
