package topology

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// readPinning takes the pinned databases from INFO cluster or CLUSTER INFO.
func (n *Node) readPinning(info string) {
	n.Pinning = slots.Pinning(client.InfoNumber(info, "cluster_pinned_from"))
	n.pinnedCount = int(client.InfoNumber(info, "cluster_pinned_databases"))
	n.tenantSlots = nil
}

// HoldsPinned reports whether a slot has a pinned database. Such a slot cannot migrate key by key.
func (n *Node) HoldsPinned(s slots.Slot) bool {
	_, ok := n.Pinning.DatabaseIn(s, int(n.Pinning)+n.pinnedCount)
	return ok || n.holdsTenant(s)
}

// Pinning returns the cluster-pinned-from of the primaries that own slots, or an error if they differ.
func (v *View) Pinning() (slots.Pinning, error) {
	owners := slices.DeleteFunc(v.Primaries(), func(n *Node) bool { return n.Slots.Empty() })
	if len(owners) == 0 {
		return 0, nil
	}
	for _, n := range owners {
		if first := owners[0]; n.Pinning != first.Pinning {
			return 0, fmt.Errorf("%s has cluster-pinned-from %d, but %s has %d: restart the nodes with the same value", n.Addr, n.Pinning, first.Addr, first.Pinning)
		}
	}
	return owners[0].Pinning, nil
}

// DatabaseMap has the target's database for each database of the source that a tool works on.
// If it is empty, the tool works on all databases that belong to no tenant, and they keep their numbers.
type DatabaseMap map[int]int

// Add takes pairs such as "0=1,2=3".
func (m *DatabaseMap) Add(text string) error {
	for pair := range strings.SplitSeq(text, ",") {
		left, right, _ := strings.Cut(pair, "=")
		source, errSource := strconv.ParseUint(left, 10, 30) // Higher numbers are those of tenants.
		target, errTarget := strconv.ParseUint(right, 10, 30)
		if errSource != nil || errTarget != nil {
			return fmt.Errorf("%q must be two database numbers, such as 0=1", pair)
		}
		if _, twice := (*m)[int(source)]; twice {
			return fmt.Errorf("database %d of the source is given twice", source)
		}
		if slices.Contains(slices.Collect(maps.Values(*m)), int(target)) {
			return fmt.Errorf("database %d of the target is given twice", target)
		}
		if *m == nil {
			*m = DatabaseMap{}
		}
		(*m)[int(source)] = int(target)
	}
	return nil
}

// Target returns the target's database for one of the source. ok is false if that is left out.
func (m DatabaseMap) Target(source int) (target int, ok bool) {
	if len(m) == 0 {
		return source, source < slots.FirstTenantDB
	}
	target, ok = m[source]
	return target, ok
}

// Source is the inverse of Target.
func (m DatabaseMap) Source(target int) (source int, ok bool) {
	for source, to := range m {
		if to == target {
			return source, true
		}
	}
	return target, len(m) == 0 && target < slots.FirstTenantDB
}
