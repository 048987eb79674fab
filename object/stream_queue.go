package object

import "math"

// A group's queue orders pending entries for XREADGROUP CLAIM: NACKed entries
// first, in the order of their release, then the others by delivery time and ID.
// The others are only in it after IndexPending, so a group that never uses CLAIM
// does not pay for it.
//
// The key is the time in the pending entry's cell. A NACKed entry has a sequence
// number there, counted from the lowest time. A removal that runs out of memory
// leaves its cell behind, so readers check each cell against the pending entry.
var queueShape = shape{keySize: 8, cell: -1, name: wholeCell}

// noConsumer is the consumer number of a NACKed entry.
const noConsumer = math.MaxUint32

// Nacked reports whether the entry was released by XNACK. Such an entry has no
// consumer, and its delivery time is 0.
func (p *StreamPending) Nacked() bool { return p.Consumer == noConsumer }

// Nacked is the number of NACKed entries in all groups.
func (s *Stream) Nacked() int { return int(s.x.nacked) }

// Nacked is the number of pending entries that have no consumer.
func (g *StreamGroup) Nacked() int { return int(g.h.nacked) }

// Indexed reports whether IndexPending has succeeded for the group.
func (g *StreamGroup) Indexed() bool { return g.h.indexed }

func (g *StreamGroup) queue() tree { return tree{g.sp, &queueShape, &g.h.queue} }

func queueKey(time int64) key { return key{hi: uint64(time) ^ 1<<63} }

// enqueue adds a pending entry, given as it is stored, if it belongs in the queue.
func (g *StreamGroup) enqueue(p *StreamPending) error {
	if !g.h.indexed && !p.Nacked() {
		return nil
	}
	var b [16]byte
	t, name := g.queue(), p.ID.appendBytes(b[:0])
	at, found := t.find(queueKey(p.Time), name)
	if found {
		return nil
	}
	return t.insertAt(&at, queueKey(p.Time), name)
}

// dequeue undoes enqueue.
func (g *StreamGroup) dequeue(p *StreamPending) {
	if g.h.queue.n == 0 {
		return
	}
	var b [16]byte
	t := g.queue()
	if at, found := t.find(queueKey(p.Time), p.ID.appendBytes(b[:0])); found {
		_ = t.removeAt(&at) // readers skip a stale cell
	}
}

func (g *StreamGroup) countNacked(n int) {
	g.h.nacked += uint64(n)
	g.stream.nacked += uint64(n)
}

// IndexPending adds all pending entries to the queue, now and in the future.
func (g *StreamGroup) IndexPending() error {
	if g.h.indexed {
		return nil
	}
	g.h.indexed = true
	t := g.pending()
	for at := t.first(); at.valid(); t.next(&at) {
		p := storedPending(idOf(t.key(&at)), t.cell(&at))
		if err := g.enqueue(&p); err != nil {
			g.h.indexed = false
			return err
		}
	}
	return nil
}

// EachQueued calls f with the entries of the queue in order, until it returns false.
func (g *StreamGroup) EachQueued(f func(p StreamPending) bool) {
	t, all := g.queue(), g.pending()
	for at := t.first(); at.valid(); t.next(&at) {
		id := idFromBytes(t.cell(&at))
		q, ok := all.find(id.key(), nil)
		if ok && queueKey(storedPending(id, all.cell(&q)).Time) == t.key(&at) && !f(pendingOf(id, all.cell(&q))) {
			return
		}
	}
}

// EachNacked calls f with the NACKed entries in the order of their release,
// until it returns false.
func (g *StreamGroup) EachNacked(f func(p StreamPending) bool) {
	left := g.Nacked()
	g.EachQueued(func(p StreamPending) bool {
		if !p.Nacked() {
			return left > 0
		}
		left--
		return f(p)
	})
}

// Nack makes an entry pending without a consumer, behind the other NACKed
// entries, with a delivery count. After an error nothing is changed.
func (g *StreamGroup) Nack(id StreamID, count uint64) error {
	p := StreamPending{ID: id, Time: math.MinInt64 + g.h.releases, Count: count, Consumer: noConsumer}
	g.h.releases++
	if err := g.enqueue(&p); err != nil {
		return err
	}
	if err := g.release(&p); err != nil {
		g.dequeue(&p)
		return err
	}
	return nil
}

func (g *StreamGroup) release(p *StreamPending) error {
	all := g.pending()
	at, found := all.find(p.ID.key(), nil)
	if !found {
		var cell [pendingSize]byte
		p.put(cell[:])
		err := all.insertAt(&at, p.ID.key(), cell[:])
		if err == nil {
			g.countNacked(1)
		}
		return err
	}
	if err := all.own(&at); err != nil {
		return err
	}
	old := storedPending(p.ID, all.cell(&at))
	if !old.Nacked() {
		c, err := g.openNumber(old.Consumer)
		if err != nil {
			return err
		}
		own := c.pending()
		if q, ok := own.find(p.ID.key(), nil); ok {
			if err := own.removeAt(&q); err != nil {
				return err
			}
		}
		g.countNacked(1)
	}
	p.put(all.cell(&at))
	g.dequeue(&old)
	return nil
}
