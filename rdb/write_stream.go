package rdb

import (
	"encoding/binary"

	"clusternode/object"
)

// stream writes a stream as one of a kind, see read_stream.go.
func (w *Writer) stream(sp *object.Space, v Value, k kind) {
	s := object.StreamOf(sp, v.Bytes)
	// Redis 8.8 and earlier releases of this server refuse a pack whose entries are all deleted.
	packs := uint64(0)
	s.EachLiveNode(func(object.StreamID, []byte) bool {
		packs++
		return true
	})
	w.length(packs)
	s.EachLiveNode(func(id object.StreamID, listpack []byte) bool {
		w.length(idSize)
		w.rawID(id)
		w.string(listpack)
		return !w.full()
	})
	if w.failed() {
		return
	}
	w.length(s.Len())
	w.id(s.LastID())
	w.id(s.FirstID())
	w.id(s.MaxDeletedID())
	w.length(s.Added())
	w.length(uint64(s.Groups()))
	s.EachGroup(func(g *object.StreamGroup) bool {
		w.group(g, k)
		return !w.full()
	})
	switch {
	case w.failed():
	case k == kindStream5:
		w.idempotency(&s)
	case s.Extended():
		w.reduced++
	}
}

func (w *Writer) rawID(id object.StreamID) {
	w.Buf = binary.BigEndian.AppendUint64(w.Buf, id.MS)
	w.Buf = binary.BigEndian.AppendUint64(w.Buf, id.Seq)
}

func (w *Writer) id(id object.StreamID) {
	w.length(id.MS)
	w.length(id.Seq)
}

func (w *Writer) group(g *object.StreamGroup, k kind) {
	w.string(g.Name())
	w.id(g.LastID())
	w.length(uint64(g.Read()))
	w.length(uint64(g.Pending()))
	g.EachPending(object.StreamID{}, func(p object.StreamPending) bool {
		w.rawID(p.ID)
		w.millis(p.Time)
		w.length(p.Count)
		return !w.full()
	})
	if w.failed() {
		return
	}
	if k != kindStream5 && g.Nacked() > 0 {
		w.length(uint64(g.Consumers() + 1))
		if w.nackedAsConsumer(g, k); w.failed() {
			return
		}
	} else {
		w.length(uint64(g.Consumers()))
	}
	g.EachConsumer(func(c *object.StreamConsumer) bool {
		w.string(c.Name())
		w.millis(c.Seen())
		if k >= kindStream3 {
			w.millis(c.Active())
		}
		w.length(uint64(c.Pending()))
		c.EachPending(object.StreamID{}, func(id object.StreamID) bool {
			w.rawID(id)
			return !w.full()
		})
		return !w.full()
	})
	if k == kindStream5 && !w.failed() {
		w.nacked(g)
	}
}
