package index

import (
	"cmp"
	"slices"

	"clusternode/internal/search/index/segment"
)

const (
	// A buffer is sealed at maxBufferBytes. An idle index seals it from minBufferBytes on, if it has more
	// than a sixteenth of the memory, because a buffer is several times larger than a sealed segment.
	minBufferBytes = 32 << 10
	maxBufferBytes = 16 << 20

	// maxMergedBytes bounds the additional memory during a merge.
	maxMergedBytes = 256 << 20
	// maxMerges lets small merges overtake a large one.
	maxMerges = 3
	// mergePace is how much merging Put does for each unit of work that it adds, while merges are pending.
	mergePace = 8
)

// A mergePolicy weighs the cost of merges against that of queries and memory.
type mergePolicy struct {
	growth   float64 // segments merge if the result is this many times larger than each of them
	maxWaste float64 // beyond it, a segment is rewritten without its deleted documents
}

// tolerates reports whether a part needs no rewriting. Amendments count twice, because they also slow queries down.
func (policy mergePolicy) tolerates(part *segment.Part) bool {
	return part.Waste()+2*float64(part.AmendmentBytes())/float64(part.Bytes()) <= policy.maxWaste
}

var (
	whileBusy = mergePolicy{growth: 8, maxWaste: 0.3}
	whileIdle = mergePolicy{growth: 1.4, maxWaste: 0.125}
)

type merging struct {
	running   []*segment.Merge // the smallest first
	maxBuffer int64
	debt      int  // the work that Put owes
	busy      bool // documents have changed since the last Maintain
	stalled   bool // a merge got no memory; none starts until the next buffer is full
	finished  int64
}

func liveBytes(parts ...*segment.Part) (sum float64) {
	for _, part := range parts {
		sum += float64(part.Bytes()) * (1 - part.Waste())
	}
	return sum
}

// choose returns the sources of the next merge, or nil. It overwrites parts.
func (policy mergePolicy) choose(parts []*segment.Part) []*segment.Part {
	slices.SortFunc(parts, func(a, b *segment.Part) int { return cmp.Compare(liveBytes(a), liveBytes(b)) })
	small := fitting(parts)
	growth := policy.growth
	if len(small) < len(parts) && liveBytes(small...) >= liveBytes(parts[len(small)]) {
		growth = min(growth, 2) // the result is near the limits, so waiting for more segments gains nothing
	}
	for n := len(small); n > 1; n-- {
		if liveBytes(small[:n]...) >= growth*liveBytes(small[n-1]) {
			return small[:n]
		}
	}
	return fitting(slices.DeleteFunc(parts, policy.tolerates))
}

// fitting returns the first parts, as many as fit into one segment.
func fitting(parts []*segment.Part) []*segment.Part {
	docs, size := 0, 0.0
	for i, part := range parts {
		docs += part.Live()
		size += liveBytes(part)
		if i > 0 && (docs > segment.MaxDocs || size > maxMergedBytes) {
			return parts[:i]
		}
	}
	return parts
}

// keepPace makes writes pay for merges, so that those keep up however rarely Maintain is called.
func (ix *Index) keepPace(work int) {
	m := &ix.merging
	if ix.buffer != nil && ix.bufferBytes() >= m.maxBuffer {
		ix.buffer, m.stalled = nil, false
		ix.startMerges(whileBusy)
	}
	for m.debt += work * mergePace; m.debt >= segment.StepWork && len(m.running) > 0; m.debt -= segment.StepWork {
		if ix.stepMerge() {
			ix.startMerges(whileBusy)
		}
	}
	m.debt %= segment.StepWork
}

func (ix *Index) maintainSegments() (more bool) {
	m := &ix.merging
	policy := whileBusy
	if !m.busy && len(m.running) == 0 {
		if ix.bufferIsCostly() {
			ix.buffer = nil
		} else {
			policy = whileIdle
		}
	}
	changed := ix.startMerges(policy)
	if len(m.running) > 0 {
		changed = ix.stepMerge() || changed
	}
	if changed && !ix.unpublished {
		ix.publish()
	}
	more = changed || m.busy || len(m.running) > 0
	m.busy = false
	return more
}

func (ix *Index) bufferBytes() int64 { return ix.buffer.Bytes() + ix.buffer.AmendmentBytes() }

func (ix *Index) bufferIsCostly() bool {
	b := ix.buffer
	if b == nil || ix.merging.stalled {
		return false
	}
	return b.Live() == 0 || float64(ix.bufferBytes()) > max(minBufferBytes, liveBytes(ix.parts...)/16)
}

// startMerges also drops the segments without live documents, and reports whether there were any.
func (ix *Index) startMerges(policy mergePolicy) (dropped bool) {
	m := &ix.merging
	var sealed, empty []*segment.Part
	for _, part := range ix.parts {
		isMerging := slices.ContainsFunc(m.running, func(merge *segment.Merge) bool { return slices.Contains(merge.Sources, part) })
		switch {
		case isMerging || ix.buffer != nil && part == &ix.buffer.Part:
		case ix.loaded.docs[part] != nil:
		case part.Live() == 0:
			empty = append(empty, part)
		case part.Sealed():
			sealed = append(sealed, part)
		default:
			ix.startMerge([]*segment.Part{part})
		}
	}
	if len(m.running) < maxMerges {
		ix.startMerge(policy.choose(sealed))
	}
	ix.dropParts(empty)
	return len(empty) > 0
}

func (ix *Index) startMerge(sources []*segment.Part) {
	m := &ix.merging
	if len(sources) == 0 || m.stalled {
		return
	}
	m.running = append(m.running, segment.NewMerge(ix.def, ix.allocator, sources))
	slices.SortFunc(m.running, func(a, b *segment.Merge) int { return cmp.Compare(liveBytes(a.Sources...), liveBytes(b.Sources...)) })
}

// stepMerge continues the smallest merge, and reports whether it has ended.
func (ix *Index) stepMerge() (ended bool) {
	m := &ix.merging
	merge := m.running[0]
	result, err := merge.Step()
	switch {
	case err != nil:
		m.stalled = true // the sources still have all documents
	case result != nil:
		ix.dropParts(merge.Sources)
		ix.parts = append(ix.parts, result)
		// A query that starts with the largest segment can skip the most.
		slices.SortFunc(ix.parts, func(a, b *segment.Part) int { return b.Docs - a.Docs })
		m.finished++
	default:
		return false
	}
	m.running = slices.Delete(m.running, 0, 1)
	return true
}

func (ix *Index) dropParts(parts []*segment.Part) {
	ix.parts = slices.DeleteFunc(ix.parts, func(part *segment.Part) bool { return slices.Contains(parts, part) })
	for _, part := range parts {
		part.Release()
	}
}
