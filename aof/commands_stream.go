package aof

import (
	"clusternode/internal/listpack"
	"clusternode/object"
	"clusternode/rdb"
)

// stream writes a stream: its entries one by one, what is known of deleted ones,
// and its consumer groups.
func (w *CommandWriter) stream(e *rdb.Entry) {
	s := object.StreamOf(e.Space, e.Value.Bytes)
	deleted := deletedPending(&s)
	if s.Len() == 0 && len(deleted) == 0 { // one comes and goes at once, so that there is the key
		w.command(7, "XADD")
		w.arg(e.Key)
		w.words("MAXLEN", "0", "0-1", "x", "y")
	}
	it := s.Iter(object.StreamID{}, object.MaxStreamID, false)
	rest := deleted
	for it.Next() && w.err == nil {
		rest = w.placeholders(e.Key, rest, it.ID)
		w.command(3+2*it.Fields(), "XADD")
		w.arg(e.Key)
		w.id(it.ID)
		for range it.Fields() {
			name, value := it.Field()
			w.packed(name)
			w.packed(value)
		}
	}
	w.placeholders(e.Key, rest, object.MaxStreamID)
	w.setID(e.Key, &s, max(s.Added(), s.Len()+uint64(len(deleted))))
	s.EachGroup(func(g *object.StreamGroup) bool {
		w.group(e.Key, g)
		w.nacked(e.Key, g)
		return w.err == nil
	})
	if len(deleted) > 0 {
		w.removePlaceholders(e.Key, &s, deleted)
		w.setID(e.Key, &s, s.Added())
	}
	w.idempotency(e.Key, &s)
}

func (w *CommandWriter) setID(key []byte, s *object.Stream, added uint64) {
	w.command(7, "XSETID")
	w.arg(key)
	w.id(s.LastID())
	w.words("ENTRIESADDED")
	w.number(int64(added))
	w.words("MAXDELETEDID")
	w.id(s.MaxDeletedID())
}

// nacked writes the pending entries that have no consumer, in their order.
func (w *CommandWriter) nacked(key []byte, g *object.StreamGroup) {
	g.EachNacked(func(p object.StreamPending) bool {
		w.command(10, "XNACK")
		w.arg(key)
		w.arg(g.Name())
		w.words("FAIL", "IDS", "1")
		w.id(p.ID)
		w.words("RETRYCOUNT")
		w.number(int64(p.Count))
		w.words("FORCE")
		return w.err == nil
	})
}

// idempotency writes the limits and the records of idempotent XADD.
func (w *CommandWriter) idempotency(key []byte, s *object.Stream) {
	limits, own := s.IdmpLimits()
	if !own || limits == object.DefaultIdmpLimits && s.Records() == 0 {
		return
	}
	w.command(6, "XCFGSET")
	w.arg(key)
	w.words("IDMP-DURATION")
	w.number(limits.Duration)
	w.words("IDMP-MAXSIZE")
	w.number(limits.MaxSize)
	s.EachProducer(func(p *object.StreamProducer) bool {
		p.EachRecord(func(iid []byte, id object.StreamID) bool {
			w.command(5, "XIDMPRECORD")
			w.arg(key)
			w.arg(p.Name())
			w.arg(iid)
			w.id(id)
			return w.err == nil
		})
		return w.err == nil
	})
}

// group writes a consumer group with its consumers, each with what it has
// pending.
func (w *CommandWriter) group(key []byte, g *object.StreamGroup) {
	w.command(7, "XGROUP", "CREATE")
	w.arg(key)
	w.arg(g.Name())
	w.id(g.LastID())
	w.words("ENTRIESREAD")
	w.number(g.Read())
	g.EachConsumer(func(c *object.StreamConsumer) bool {
		if c.Pending() == 0 {
			w.command(5, "XGROUP", "CREATECONSUMER")
			w.arg(key)
			w.arg(g.Name())
			w.arg(c.Name())
		}
		c.EachPending(object.StreamID{}, func(id object.StreamID) bool {
			p, _ := g.FindPending(id) // the group has all that its consumers have
			w.claim(key, g, c, p)
			return w.err == nil
		})
		return w.err == nil
	})
}

// claim writes an entry that a consumer has pending; the first one makes the
// consumer.
func (w *CommandWriter) claim(key []byte, g *object.StreamGroup, c *object.StreamConsumer, p object.StreamPending) {
	w.command(12, "XCLAIM")
	w.arg(key)
	w.arg(g.Name())
	w.arg(c.Name())
	w.words("0")
	w.id(p.ID)
	w.words("TIME")
	w.number(p.Time)
	w.words("RETRYCOUNT")
	w.number(int64(p.Count))
	w.words("JUSTID", "FORCE")
}

func (w *CommandWriter) id(id object.StreamID) {
	var text [41]byte
	w.w.Bulk(id.Append(text[:0]))
}

// packed writes a word as it lies in a listpack.
func (w *CommandWriter) packed(v listpack.Value) {
	if v.IsInt {
		w.number(v.N)
	} else {
		w.arg(v.S)
	}
}
