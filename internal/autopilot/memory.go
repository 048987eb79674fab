package autopilot

import "clusternode/slots"

const (
	// memoryLimit is the percentage of maxmemory that a target stays below, unless it is a cache.
	memoryLimit = 80
	// cacheImport is the percentage of maxmemory that a full cache imports at once. It evicts its own keys for them,
	// because imported keys cannot be evicted before the migration has ended.
	cacheImport = 25
)

// fitMemory changes a move so that it fits into its target. It returns what the move waits for, or "".
func (l *layout) fitMemory(m *move) string {
	from, to := m.from.primary, m.to.primary
	switch {
	case to.UsagePending:
		return label(to) + " to report its memory usage"
	case to.MaxMemory == 0:
		return ""
	case from.SizesPending:
		return label(from) + " to report the memory of its slots"
	}
	limit := to.MaxMemory / 100 * memoryLimit
	room := limit - to.UsedMemory
	if to.Cache {
		room = max(room, to.MaxMemory/100*cacheImport)
	}
	growth := growth(from, to)
	candidates := m.slots
	if m.anySlots {
		candidates = from.Slots
	}
	m.slots = l.fitting(from, &candidates, m.slots.Len(), int64(float64(room)/growth))
	if m.slots.Empty() && to.Cache { // a large slot moves alone
		m.slots = l.fitting(from, &candidates, 1, int64(float64(limit)/growth))
	}
	if m.slots.Empty() {
		return "more memory on " + label(to) + ", which would pass 80% of its maxmemory with more slots. Raise maxmemory on the nodes of its shard"
	}
	return ""
}

// growth is the factor by which slots take more memory on a target than on their owner. Compressed values become plain
// on a target that does not compress. It assumes that all slots of the owner are compressed equally well.
func growth(owner, target *Node) float64 {
	if target.Compresses || owner.UsedMemory <= 0 {
		return 1
	}
	return 1 + float64(owner.Saved)/float64(owner.UsedMemory)
}

// fitting returns at most count of the candidates, which together have at most room bytes.
func (s *State) fitting(owner *Node, candidates *slots.Set, count int, room int64) (fit slots.Set) {
	for slot := range candidates.All() {
		if count == 0 {
			break
		}
		if size := s.bytes(owner, slot); size <= room {
			fit.Add(slot)
			room -= size
			count--
		}
	}
	return fit
}

// bytes is the memory of a slot. Without a measurement, it assumes that the owner's slots are equal.
func (s *State) bytes(owner *Node, slot slots.Slot) int64 {
	if owner.Measured {
		return int64(s.Sizes[slot])
	}
	return owner.UsedMemory / int64(owner.Slots.Len())
}
