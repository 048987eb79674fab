package object

// A group refers to an entry until it has both read and acknowledged it.

// Referenced reports whether some group has yet to read or acknowledge an ID.
func (s *Stream) Referenced(id StreamID) (found bool) {
	s.EachGroup(func(g *StreamGroup) bool {
		if found = g.LastID().Less(id); !found {
			_, found = g.FindPending(id)
		}
		return !found
	})
	return found
}

// TrimEntries is Trim one entry at a time, so Approx has no effect. With acked
// it skips the entries that are Referenced. It calls gone with each deleted ID,
// in ascending order; gone may change the groups.
//
// Like Redis 8.8, it ends with the first pack that Trim would not remove whole,
// even if skipped entries leave the stream longer than MaxLen. A replica of Redis
// must delete the same entries.
func (s *Stream) TrimEntries(o StreamTrim, acked bool, gone func(id StreamID)) (deleted int64, err error) {
	read := MaxStreamID // by all groups
	if acked {
		s.EachGroup(func(g *StreamGroup) bool {
			if g.LastID().Less(read) {
				read = g.LastID()
			}
			return true
		})
	}
	t := s.tree()
	var ids []StreamID
	var positions []int
	for from, more := (StreamID{}), true; more; {
		p, _ := t.find(from.key(), nil)
		if !p.valid() || !o.ByID && s.h.length <= o.MaxLen {
			break
		}
		lp, node := nodeOf(t.cell(&p)), idOf(t.key(&p))
		live, _ := nodeCounts(lp)
		if o.MaxWork > 0 && deleted+live > o.MaxWork {
			break
		}
		whole := s.trimsWhole(&o, lp, node, uint64(live))
		from, more = node.Next()
		more = more && whole
		ids, positions = ids[:0], positions[:0]
		fields, _ := nodeFields(lp)
		for pos := nodeBegin(lp); lp[pos] != listpackEnd; {
			id, next := entryAt(lp, pos, node, fields)
			if read.Less(id) || o.ByID && !id.Less(o.MinID) || !o.ByID && s.h.length-uint64(len(ids)) <= o.MaxLen {
				more = false
				break
			}
			if nodeInt(lp, pos)&entryDeleted == 0 && !(acked && s.Referenced(id)) {
				ids, positions = append(ids, id), append(positions, pos)
			}
			pos = next
		}
		if whole && int64(len(ids)) == live {
			err = t.removeAt(&p)
		} else {
			err = deleteInNode(&t, &p, positions)
		}
		if err != nil {
			break
		}
		deleted += int64(len(ids))
		s.h.length -= uint64(len(ids))
		for _, id := range ids {
			gone(id)
		}
	}
	if deleted > 0 {
		s.setFirst()
	}
	return deleted, err
}

// deleteInNode marks the live entries at some positions of the pack at p as deleted.
func deleteInNode(t *tree, p *position, positions []int) error {
	lp, n := nodeOf(t.cell(p)), int64(len(positions))
	if n == 0 {
		return nil
	}
	cell, err := growFor(t, p, countRoom(lp, n))
	if err != nil {
		return err
	}
	for _, pos := range positions {
		markDeleted(cell, pos)
	}
	countDeleted(cell, n)
	return nil
}
