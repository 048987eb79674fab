package backup

import (
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/glob"
	"clusternode/slots"
)

// Selection limits a restore to the keys that meet all of its conditions. The zero value selects every key.
type Selection struct {
	Slots     *slots.Set // in the target
	Databases []int      // of the source: those of the chosen tenant, or else those of no tenant
	Patterns  [][]byte   // as for KEYS; a key must match one

	only    *topology.TenantRef // the chosen tenant of the source; nil for all
	skipped map[slots.Tenant]bool
}

func (s *Selection) all() bool { return s.Slots == nil && s.Databases == nil && s.Patterns == nil }

func (s *Selection) selects(slot slots.Slot) bool { return s.Slots == nil || s.Slots.Has(slot) }

func (s *Selection) hasDatabase(db int) bool {
	switch t := slots.TenantOf(db); {
	case s.skipped[t], s.only != nil && s.only.Number != t:
		return false
	case s.only != nil:
		db = slots.ShownDB(db)
	}
	return s.Databases == nil || slices.Contains(s.Databases, db)
}

// matches applies the conditions that do not depend on the target.
func (s *Selection) matches(db int, key []byte) bool {
	return s.hasDatabase(db) && s.matchesName(key)
}

func (s *Selection) matchesName(key []byte) bool {
	return s.Patterns == nil || slices.ContainsFunc(s.Patterns, func(p []byte) bool { return glob.Match(p, key) })
}

// sourceSlots returns the slots in which a source may have selected keys.
func (s *Selection) sourceSlots(source, target slots.Pinning) *slots.Set {
	if s.Databases == nil {
		if s.Slots == nil || source != target {
			return slots.Full()
		}
		return s.Slots
	}
	needed := new(slots.Set)
	for _, db := range s.Databases {
		switch {
		case source.Pins(db):
			needed.Add(slots.OfDatabase(db))
		case target.Pins(db) || s.Slots == nil:
			return slots.Full()
		default:
			needed.Union(s.Slots)
		}
	}
	return needed
}
