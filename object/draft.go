package object

import "sync"

// A command that changes many elements of a packed value would move its entry to another block for most of them.
// Between BeginEdits and EndEdits, the changes go to a draft in Go memory instead, and the entry is resized once.

// draft is a host that stands in for another.
type draft struct {
	buffer
	of Host
}

var drafts = sync.Pool{New: func() any { return new(draft) }}

const (
	draftFrom    = 4        // edits
	longestDraft = 64 << 10 // bytes at its start
)

// editing is the fields that Hash, Set and ZSet have in common.
type editing struct {
	h   *Host
	enc *Encoding
	v   *[]byte
}

func (e editing) begin(edits int) {
	if edits < draftFrom || len(*e.v) > longestDraft || *e.enc == EncHashtable || *e.enc == EncSkiplist {
		return
	}
	d := drafts.Get().(*draft)
	d.of, d.buffer = *e.h, buffer{(*e.h).Space(), *e.enc, append(d.v[:0], *e.v...)}
	*e.h, *e.v = d, d.v
}

func (e editing) end(t Type) error {
	d, ok := (*e.h).(*draft)
	if !ok {
		return nil
	}
	h := d.of
	v, err := h.Resize(len(d.v))
	if err == nil {
		copy(v, d.v)
		h.SetEncoding(d.enc)
	} else {
		Detach(d.sp, t, d.enc, d.v).Free(maxInt)
	}
	*e.h, *e.enc, *e.v = h, h.Encoding(), h.Value()
	d.of, d.sp = nil, nil
	if cap(d.v) <= 2*longestDraft {
		drafts.Put(d)
	}
	return err
}

// BeginEdits announces so many changes. Nothing else may use the entry before EndEdits.
func (h *Hash) BeginEdits(n int) { editing{&h.h, &h.enc, &h.v}.begin(n) }

// EndEdits stores the changes since BeginEdits. If it fails, they are all undone. It cannot fail after only deletions.
func (h *Hash) EndEdits() error { return editing{&h.h, &h.enc, &h.v}.end(TypeHash) }

// BeginEdits is like Hash.BeginEdits.
func (s *Set) BeginEdits(n int) { editing{&s.h, &s.enc, &s.v}.begin(n) }

// EndEdits is like Hash.EndEdits.
func (s *Set) EndEdits() error { return editing{&s.h, &s.enc, &s.v}.end(TypeSet) }

// BeginEdits is like Hash.BeginEdits.
func (z *ZSet) BeginEdits(n int) { editing{&z.h, &z.enc, &z.v}.begin(n) }

// EndEdits is like Hash.EndEdits.
func (z *ZSet) EndEdits() error { return editing{&z.h, &z.enc, &z.v}.end(TypeZSet) }
