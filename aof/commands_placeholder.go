package aof

import (
	"slices"

	"clusternode/object"
)

// XCLAIM and XNACK make an entry pending only while it exists. So a
// placeholder stands in for each deleted entry until the groups are written.

// deletedPending returns the IDs that need a placeholder, in ascending order. It leaves out
// those that XSETID has put beyond the stream's metadata, which a placeholder would change.
func deletedPending(s *object.Stream) (ids []object.StreamID) {
	s.EachGroup(func(g *object.StreamGroup) bool {
		g.EachPending(object.StreamID{}, func(p object.StreamPending) bool {
			removable := wasTrimmed(s, p.ID) || !s.MaxDeletedID().Less(p.ID)
			if removable && !p.ID.IsZero() && !s.LastID().Less(p.ID) && !s.Has(p.ID) {
				ids = append(ids, p.ID)
			}
			return true
		})
		return true
	})
	slices.SortFunc(ids, object.StreamID.Compare)
	return slices.Compact(ids)
}

func wasTrimmed(s *object.Stream, id object.StreamID) bool {
	return s.Len() == 0 || id.Less(s.FirstID())
}

// placeholders adds those of ids that are not above limit, and returns the others.
func (w *CommandWriter) placeholders(key []byte, ids []object.StreamID, limit object.StreamID) []object.StreamID {
	for ; len(ids) > 0 && !limit.Less(ids[0]) && w.err == nil; ids = ids[1:] {
		w.command(5, "XADD")
		w.arg(key)
		w.id(ids[0])
		w.words("", "")
	}
	return ids
}

// removePlaceholders trims where it can, because XDEL raises max-deleted-entry-id.
func (w *CommandWriter) removePlaceholders(key []byte, s *object.Stream, ids []object.StreamID) {
	for _, id := range ids {
		if !wasTrimmed(s, id) && w.err == nil {
			w.command(3, "XDEL")
			w.arg(key)
			w.id(id)
		}
	}
	w.command(4, "XTRIM")
	w.arg(key)
	w.words("MAXLEN")
	w.number(int64(s.Len()))
}
