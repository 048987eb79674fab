package catalog

import (
	"cmp"
	"context"
	"io/fs"
	"slices"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// segment is a segment with its parts.
type segment struct {
	format.Name
	last    store.Object
	parts   []store.Object
	problem *ObjectError
}

// assembler turns the listing of one branch's stream into segments. A primary and its successor may both have uploaded
// the one at an offset. Their bytes are equal as far as both go, so the longest is chosen.
type assembler struct {
	excluded map[string]bool
	emit     func(*segment)
	copies   []*segment // at one offset
}

func (a *assembler) add(n format.Name, o store.Object) {
	if len(a.copies) > 0 && a.copies[0].Offset != n.Offset {
		a.flush()
	}
	if n.Kind == format.Segment {
		a.copies = append(a.copies, &segment{Name: n, last: o})
	} else if len(a.copies) == 0 { // its segment is still being uploaded
		return
	}
	s := a.copies[len(a.copies)-1]
	if next := int64(len(s.parts)); next < s.Parts() && n == s.Part(next) {
		s.parts = append(s.parts, o)
	}
	if a.excluded[o.Name] && n.ID == s.ID {
		s.problem = &ObjectError{o.Name, format.ErrDamaged}
	}
}

func (a *assembler) flush() {
	if len(a.copies) == 0 {
		return
	}
	for _, s := range a.copies {
		if have := int64(len(s.parts)); have < s.Parts() {
			s.problem = &ObjectError{s.Part(have).String(), fs.ErrNotExist}
		}
	}
	intact := func(s *segment) int {
		if s.problem == nil {
			return 1
		}
		return 0
	}
	best := slices.MaxFunc(a.copies, func(x, y *segment) int {
		return cmp.Or(cmp.Compare(x.To, y.To), intact(x)-intact(y), cmp.Compare(x.End, y.End))
	})
	a.copies = a.copies[:0]
	a.emit(best)
}

// segments lists the segments of a branch that have bytes after one offset and up to another.
func (c *Catalog) segments(ctx context.Context, b *branch, from, to int64) (found []*segment, err error) {
	start, err := c.startOf(ctx, b, from)
	if err != nil {
		return nil, err
	}
	a := assembler{excluded: c.excluded, emit: func(s *segment) {
		if s.To > from {
			found = append(found, s)
		}
	}}
	for o, err := range c.store.List(ctx, b.StreamPrefix(), b.StreamFrom(start)) {
		if err != nil {
			return nil, err
		}
		if n, ok := format.ParseName(o.Name); ok && n.Offset >= to {
			break
		} else if ok {
			a.add(n, o)
		}
	}
	a.flush()
	return found, nil
}
