package slots

const pageSize = 128

// owners maps slots to nodes. A reshard builds several tables for each slot that it moves, so a page of slots that
// has one owner takes no array. The zero value assigns no slot.
type owners struct {
	whole [Count / pageSize]NodeIndex            // the owner of each page that is not mixed
	mixed [Count / pageSize]*[pageSize]NodeIndex // nil for the others
}

func (o *owners) of(s Slot) NodeIndex {
	if page := o.mixed[s/pageSize]; page != nil {
		return page[s%pageSize]
	}
	return o.whole[s/pageSize]
}

func (o *owners) set(r Range, node NodeIndex) {
	for s, end := int(r.First), int(r.Last)+1; s < end; {
		p := s / pageSize
		next := min((p+1)*pageSize, end)
		if next-s == pageSize {
			o.whole[p], o.mixed[p], s = node, nil, next
			continue
		}
		if o.mixed[p] == nil {
			o.mixed[p] = new([pageSize]NodeIndex)
			for i := range pageSize {
				o.mixed[p][i] = o.whole[p]
			}
		}
		for ; s < next; s++ {
			o.mixed[p][s%pageSize] = node
		}
	}
}

// endOfRun returns the first slot after s that has another owner, or Count.
func (o *owners) endOfRun(s int) int {
	for owner := o.of(Slot(s)); s < Count && o.of(Slot(s)) == owner; s++ {
		if o.mixed[s/pageSize] == nil {
			s |= pageSize - 1
		}
	}
	return s
}
