package resp

import (
	"slices"

	"clusternode/internal/sys/bufpool"
)

// Unlimited is the length up to which a Writer's buffer grows without asking its Limiter.
const Unlimited = 1 << 20

// Limiter bounds the buffer of a Writer.
type Limiter interface {
	// MaxOutput returns the greatest length that the buffer may have. If that is less than need,
	// the Writer drops what it was about to append.
	MaxOutput(need int) int
}

// recycler is a Limiter that reuses the buffers that its Writer has replaced by longer ones.
type recycler interface{ Outgrown(buf []byte) }

// framing is room for the type, the length and the line ends of any element.
const framing = 32

// room reports whether an element with n bytes of payload may be appended.
func (w *Writer) room(n int) bool { return cap(w.Buf)-len(w.Buf) >= n+framing || w.grow(n) }

func (w *Writer) grow(n int) bool {
	old, need := w.Buf, len(w.Buf)+n
	switch {
	case w.Limit != nil && need+framing > Unlimited:
		most := w.Limit.MaxOutput(need)
		if most < need {
			w.Dropped++
			return false
		}
		w.Buf = bufpool.Move(w.Buf, max(need, min(2*len(w.Buf), most))+2*framing)
	case need >= bufpool.LongSize: // append would grow it by a quarter at a time
		w.Buf = bufpool.Grow(w.Buf, n+framing)
	default:
		return true
	}
	if owner, ok := w.Limit.(recycler); ok {
		owner.Outgrown(old)
	}
	return true
}

// Raw appends bytes that are already encoded.
func (w *Writer) Raw(b []byte) {
	if w.room(len(b)) {
		w.Buf = append(w.Buf, b...)
	}
}

// Insert puts encoded bytes before offset at of Buf. It serves replies whose length is known last.
func (w *Writer) Insert(at int, b []byte) {
	if w.room(len(b)) {
		w.Buf = slices.Insert(w.Buf, at, b...)
	}
}

// admit applies the limit to bytes that were appended directly to Buf, from offset at on. It
// reports whether they are still there.
func (w *Writer) admit(at int) bool {
	if w.Limit == nil || len(w.Buf) <= Unlimited || len(w.Buf) <= w.Limit.MaxOutput(len(w.Buf)) {
		return true
	}
	w.Buf = w.Buf[:at]
	w.Dropped++
	return false
}
