package backup

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// givenUp reports whether a primary may have data that the last promotion of a region has given up. It may not know of
// that promotion, or may know of it and still list its slots.
func givenUp(n *topology.Node, newest *topology.Regions) bool {
	promoting := newest.Promoting() || n.Regions.Promoting()
	return n.Regions.Promotions < newest.Promotions || promoting && n.Region != newest.Promoted
}

// currentPrimaries returns the primaries that a backup may read from.
func currentPrimaries(v *topology.View) []*topology.Node {
	newest := v.Regions()
	return slices.DeleteFunc(v.Primaries(), func(n *topology.Node) bool { return givenUp(n, newest) })
}

// checkPromotion returns an error if only a primary from before the last promotion claims some of the needed slots.
func checkPromotion(v *topology.View, needed slots.Set) error {
	for _, n := range currentPrimaries(v) {
		needed.Subtract(&n.Slots)
	}
	for _, n := range v.Primaries() {
		if left := common(n.Slots, needed); !left.Empty() {
			return fmt.Errorf("only %s answers for the slots %.200s, and it has data from before the promotion of region %s. "+
				"Start their primary in that region, or finish the promotion, and repeat the backup", n.Addr, &left, v.Regions().Promoted)
		}
	}
	return nil
}
